import { howToSet } from "../../scenarios/given-by.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import {
  entryProbesOf,
  hideDrillSecrets,
  hidePrivateParameters,
  requireRealSecrets,
  type Environment,
} from "../../runner/environment/index.ts";
import { withDefaults, type Kinds } from "../../runner/kinds/index.ts";
import { commonParameters } from "../../scenarios/common-parameters.ts";
import { findDrill, variants, type DrillFile, type DrillVariant } from "../../scenarios/find.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { isMapping, readYaml } from "../../scenarios/yaml-tree.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { quoted } from "../../scenarios/shell.ts";
import { givenDuration, type NamedPlatform } from "../terminal/arguments.ts";
import { mask } from "../terminal/output.ts";
import { declarationsOf, missingParameters, underCurrentNames, type Declarations } from "../../scenarios/parameters.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { kindOf } from "./file-kind.ts";

interface ChosenDrill {
  readonly scenario: Scenario;
  readonly source: string;
  readonly read: DrillFile;
}

export interface DrillOptions {
  /** `name=value`. */
  readonly set?: readonly string[];
  readonly recoveryTimeout?: string | undefined;
  readonly undoTimeout?: string | undefined;
  /** Skips the drill's responses, to measure what they gain. */
  readonly withoutResponses?: boolean | undefined;
  /** `false` overrides the drill's key; `true` leaves it to the drill. */
  readonly undoEarly?: boolean | undefined;
  /** Picks the variant for this environment, for callers that don't have the parameters looked up there. */
  readonly variantFor?: Environment | undefined;
  /** Whether the drill's `inLab` applies. By default it does if the environment is a lab's. */
  readonly isInLab?: boolean | undefined;
}

/** A drill about etcd goes by where etcd runs, and any other by where the machines come from. */
function variantOf({ text }: DrillFile, { etcd, aws, kubernetes, machines }: Environment): DrillVariant | undefined {
  const { tags } = readYaml(text, { quiet: true }).value as { tags: readonly string[] };
  if (!etcd || !tags.includes("etcd")) return !aws && machines?.length ? "hosts" : undefined;
  const runsOn = etcd.runsOn ?? (aws ? "ec2" : kubernetes && !machines?.length ? "pods" : "hosts");
  return runsOn === "ec2" ? undefined : runsOn;
}

/** A drill's file for an environment. Without one, as in `validate`, the first variant that has the given parameters. */
export async function findVariant(source: string, { set = [], variantFor }: DrillOptions): Promise<DrillFile> {
  const read = await findDrill(source);
  if (read.catalogueName === undefined) return read;
  if (variantFor) return findDrill(source, variantOf(read, variantFor));
  const takesAll = (one: DrillFile): boolean => {
    const declared = declaredIn(one);
    return Object.keys(underCurrentNames(declared, parameters(set))).every((name) => takes(declared, name));
  };
  if (set.length === 0 || takesAll(read)) return read;
  return (await Promise.all(variants.map((variant) => findDrill(source, variant)))).find(takesAll) ?? read;
}

/**
 * Loads a drill by catalogue name or path, and masks its secrets from now on.
 *
 * @param environment where the workload that it names is looked up; without one, the drill must not be run
 */
export async function chooseDrill(
  source: string,
  kinds: Kinds,
  options: DrillOptions,
  environment?: Environment,
): Promise<ChosenDrill> {
  const read = await findVariant(source, { variantFor: environment, ...options });
  const kind = await kindOf(read.text);
  if (kind === "suite" || kind === "game day")
    throw new ExpectedError(
      `${read.file} is a ${kind}; name one of its drills, or use firedrill ${kind === "suite" ? "gate" : "gameday"}`,
    );
  const chosen = await drillFor(read, source, kinds, options, environment);
  hideDrillSecrets(chosen.scenario, kinds, mask);
  return chosen;
}

/**
 * For a drill that a suite or game day names. A pull request can make those name any file on the runner, and the loader
 * quotes what it rejects, so it only gets files with a drill's keys. Its secrets are masked by its own run, and
 * here only in commands, so that it can't hide words from the campaign's output.
 */
export async function chooseListedDrill(
  source: string,
  kinds: Kinds,
  options: DrillOptions,
  environment?: Environment,
): Promise<ChosenDrill> {
  const read = await findVariant(source, { variantFor: environment, ...options });
  const { value } = readYaml(read.text, { quiet: true });
  const has = (key: string): boolean =>
    new RegExp(`^${key}:`, "m").test(read.text) || (isMapping(value) && key in value);
  if (has("why") && ["faults", "probes", "slos"].some(has)) return drillFor(read, source, kinds, options, environment);
  throw new ExpectedError(
    `${read.file} is not a drill; to see what it lacks, run: firedrill validate ${quoted(source)}`,
  );
}

async function drillFor(
  read: DrillFile,
  source: string,
  kinds: Kinds,
  options: DrillOptions,
  environment: Environment | undefined,
): Promise<ChosenDrill> {
  const set = await completeSet(read, options.set ?? [], environment);
  const chosen = drillIn(read, source, kinds, { variantFor: environment, ...options, set });
  hidePrivateParameters(chosen.scenario, kinds, mask);
  return chosen;
}

/** The values of the parameters with `defaultFrom`, as `--set` takes them. */
function defaultsFrom(read: DrillFile, environment: Environment | undefined): string[] {
  if (!environment?.events) return [];
  const { topics, kafka, nats } = environment.events;
  const values = {
    topic:
      topics?.find((one) => !one.includes("*")) ??
      Object.values(environment.roleLookups ?? {}).find((one) => one.topic)?.topic,
    "broker-port": /\d+$/.exec((kafka?.brokers ?? nats!.servers)[0]!)?.[0],
  };
  return [...declaredIn(read)].flatMap(([name, { defaultFrom }]) =>
    defaultFrom && values[defaultFrom] ? [`${name}=${values[defaultFrom]}`] : [],
  );
}

export function declaredIn({ text }: DrillFile): Declarations {
  return declarationsOf(readYaml(text, { quiet: true }).value);
}

function takes(declared: Declarations, name: string): boolean {
  return declared.has(name) || Object.hasOwn(commonParameters, name);
}

/** @throws ExpectedError if the drill would run on the example of a parameter */
export function requireParameters(read: DrillFile, set: readonly string[]): void {
  const declared = declaredIn(read);
  const given = underCurrentNames(declared, parameters(set));
  const missing = missingParameters(declared, given);
  // The loader reports a mistyped parameter.
  if (missing.length === 0 || Object.keys(given).some((name) => !takes(declared, name))) return;
  const hints = missing.map((name) => {
    const { description, example, alternatives } = declared.get(name)!;
    return `\n  ${name}: ${description}, such as ${example}${alternatives ? `; or set ${alternatives.join(" or ")}` : ""}`;
  });
  throw new ExpectedError(`the drill needs ${missing.map((name) => howToSet(name)).join(" ")}${hints.join("")}`);
}

/** The values of `--set`, with all that follows from the workload that they name. */
export async function completeSet(
  read: DrillFile,
  set: readonly string[],
  environment: Environment | undefined,
): Promise<readonly string[]> {
  if (environment) requireParameters(read, set);
  if (!environment?.kubernetes) return set;
  const declared = declaredIn(read);
  const given = underCurrentNames(declared, parameters(set));
  // The loader reports a mistyped parameter.
  const isMistyped = Object.keys(given).some((name) => !takes(declared, name));
  if (isMistyped || ![...declared.values()].some(({ names }) => names)) return set;
  const { resolveParameters } = await import("./parameters.ts");
  const values = await resolveParameters(declared, given, environment).catch(async (error: unknown) =>
    (await import("../platform/granting.ts")).withHowToGrant(error, environment),
  );
  return settingTexts(values);
}

/** Gives the kinds for a drill, by its name or path. */
export type KindsFor = (source: string) => Promise<Kinds>;

/** Loads plugins only for a drill with a kind that isn't built in: other drills need neither environment nor trust. */
export function pluginsOnDemand(builtIn: Kinds, platform: NamedPlatform, by?: string): KindsFor {
  let all: Promise<Kinds> | undefined;
  return async (source) =>
    unknownKinds((await findDrill(source)).text, builtIn).length > 0
      ? (all ??= import("./known-kinds.ts").then(({ kindsIn }) => kindsIn(platform, by)))
      : builtIn;
}

/** The kinds in a drill that aren't among these, each with the known kinds that it could stand for. */
export function unknownKinds(text: string, kinds: Kinds): { name: string; known: string[] }[] {
  const { value } = readYaml(text, { quiet: true });
  return (["probes", "faults"] as const).flatMap((section) => {
    const known = Object.keys(kinds[section]);
    return Object.values((isMapping(value) && value[section]) || {}).flatMap((spec) =>
      isMapping(spec) && typeof spec["kind"] === "string" && !known.includes(spec["kind"])
        ? { name: spec["kind"], known }
        : [],
    );
  });
}

export function drillIn(read: DrillFile, source: string, kinds: Kinds, options: DrillOptions): ChosenDrill {
  const { set = [], variantFor, isInLab = variantFor?.enter !== undefined } = options;
  const { recoveryTimeout, undoTimeout, withoutResponses = false, undoEarly = true } = options;
  const { text, file, catalogueName } = read;
  const scenario = withDefaults(
    loadScenario(text, {
      file,
      set: { ...parameters(defaultsFrom(read, variantFor)), ...parameters(set) },
      vocabulary: kinds,
      isInLab,
      catalogueName,
      entryProbes: variantFor && ((names) => entryProbesOf(names, variantFor)),
    }),
    kinds,
  );
  requireRealSecrets(scenario);
  const recovery = {
    ...scenario.recovery,
    ...(recoveryTimeout !== undefined && { timeout: givenDuration("--recovery-timeout", recoveryTimeout) }),
    ...(undoTimeout !== undefined && { undoTimeout: givenDuration("--undo-timeout", undoTimeout) }),
  };
  if (withoutResponses && scenario.respond === undefined)
    throw new ExpectedError(
      `--without-responses is for drills that have responses, and ${scenario.name} has none (respond); leave it out`,
    );
  const overrides = { recovery, ...(withoutResponses && { respond: [] }), ...(!undoEarly && { undoEarly }) };
  return { scenario: { ...scenario, ...overrides }, source, read };
}

export function parameters(set: readonly string[], example = "zone=eu-west-1a"): Record<string, string> {
  return Object.fromEntries(
    set.map((text) => {
      const equals = text.indexOf("=");
      if (equals < 1) throw new ExpectedError(`--set is "${text}"; give name=value, such as ${example}`);
      return [text.slice(0, equals), text.slice(equals + 1)];
    }),
  );
}
