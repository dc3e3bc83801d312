import { parse } from "yaml";
import { z } from "zod";
import { ExpectedError, masked, workOfCommand, type Group } from "../../runner/core/index.ts";
import { shownSetting, requireRealSecrets, type Environment } from "../../runner/environment/index.ts";
import { withDefaults, type Kinds } from "../../runner/kinds/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { observersNeed } from "../../scenarios/observers.ts";
import { loadScenario, valueOf } from "../../scenarios/load.ts";
import { meant } from "../../scenarios/nearest.ts";
import { ScenarioError } from "../../scenarios/problem.ts";
import { kindNamed, type Scenario, type Slo } from "../../scenarios/schema.ts";
import { formDefinitions, sloForms } from "../../scenarios/slo-forms.ts";
import { parseService, serviceSchema } from "../../scenarios/service.ts";
import { longestMs } from "./followed-command.ts";
import { rateForEach } from "./services.ts";
import { isMapping } from "../../scenarios/yaml-tree.ts";
import { shownUrl } from "../../scenarios/passwords.ts";

export type Work = { readonly command: string } | { readonly forMs: number };

/** What the default probes depend on. */
export interface Discovered {
  readonly groups?: readonly Pick<Group, "roles">[];
  /** Nodes can't be read. */
  readonly isNamespaced?: boolean;
  readonly defaultServices?: readonly string[];
}

type Probes = Record<string, { kind: string; optional?: boolean }>;

interface Watched extends Discovered {
  readonly work: Work;
  /** Derived from the work by default. */
  readonly name?: string | undefined;
  /** A kind, the value of its first required key if it has one, and any `key=value` or `key.field=value`. */
  readonly probes: readonly string[];
  /** `longestOutage: 5s` */
  readonly objectives: readonly string[];
  /** `shop/web:8080/health` */
  readonly services?: readonly string[];
  /** `shop`, `shop/deployment/web` */
  readonly podStarts?: readonly string[];
}

const keyAndValue = /^([a-z]\w*)(?:\.([\w-]+))?=(.*)$/i;
const longest = "10m";
const baselineAndRecoveryMs = 15 * 60_000;

/**
 * A drill that breaks nothing, and measures what others do.
 * @param kinds including the command's own
 */
export function scenarioFor(
  { work, name, probes, objectives, services = [], podStarts = [], defaultServices = [], ...found }: Watched,
  environment: Environment,
  kinds: Kinds,
): Scenario {
  for (const text of probes) {
    const hint = /^\s*https?:\/\//.test(text)
      ? `put its kind first: 'http ${shownProbe(text, kinds).trim()}'`
      : meant(text.trim().split(/\s/)[0]!, Object.keys(kinds.probes));
    if (hint) throw new ExpectedError(`--probe is "${shownProbe(text, kinds)}"; ${hint}`);
  }
  const watched: Probes =
    probes.length === 0
      ? usualProbes(environment, found, kinds)
      : Object.fromEntries(probes.map((text, index) => asProbe(text, index, kinds)));
  const takesMs = ("command" in work ? longestMs : work.forMs) + baselineAndRecoveryMs;
  const rate = rateForEach(services.length + defaultServices.length, environment, takesMs);
  for (const text of services) addService(watched, text, { rate });
  for (const text of defaultServices) addService(watched, text, { rate, optional: true });
  const atEnd = Object.fromEntries(podStarts.map(asPodStart));
  const names = Object.keys(watched);
  if (names.length === 0)
    throw new ExpectedError(
      `environment ${environment.name} has nothing to watch (etcd, kubernetes, Auto Scaling Groups, traffic.urls): specify something with --probe 'http https://…' or --drill <file>`,
    );
  // SLOs apply to what clients see, not to each machine that is replaced meanwhile.
  const seen = names.filter((probe) => kinds.probes[watched[probe]!.kind]?.isClient);
  // Optional probes may be left out, and an objective must not go with them.
  const judged = seen.some((probe) => !watched[probe]!.optional) ? seen : names;
  // Their names contain no figure, so runs with different limits can be compared.
  const asked = objectives.flatMap((text) => {
    const objective = objectiveIn(text);
    return judged.map((probe) => ({
      name: `${probe}: ${defaultName(objective)}`,
      probe,
      ...objective,
    }));
  });
  const others = names
    .map((probe) => ({ name: `${probe}: ${defaultName({ longestOutage: 0 })}`, probe, longestOutage: longest }))
    .filter((one) => !asked.some((other) => other.name === one.name));
  const drill = {
    name: name ?? usualName(work),
    title: "command" in work ? `While running: ${work.command}` : "While others worked",
    // Not about a run: a drill.
    why: "Changes ship every day, and each has a cost. This shows what was down, and for how long.",
    probes: { ...watched, ...atEnd },
    // Short, so as not to hold up a command. Other people don't wait for it at all.
    baseline: "command" in work ? { for: "5s", within: "2m" } : { for: "1s", within: "30s" },
    ...("command" in work
      ? { faults: [{ ...workOfCommand, at: "0s" }] }
      : { faults: [], observe: formatDuration(work.forMs) }),
    slos: [
      ...asked,
      ...others,
      ...Object.keys(atEnd).map((probe) => ({ name: `${probe}: starts`, probe, always: true })),
    ],
    recovery: { timeout: longest, stableFor: "5s" },
  };
  const scenario = withDefaults(loadGenerated(drill, kinds), kinds);
  requireRealSecrets(scenario);
  return scenario;
}

/** The value of a `--probe` without its private values. Words that follow one are hidden too, as they may be its rest. */
export function shownProbe(text: string, kinds: Kinds): string {
  const { schema } = kindNamed(kinds.probes, text.trim().split(/\s/)[0]) ?? {};
  let isPrivate = false;
  return text.replaceAll(/\S+/g, (word) => {
    const [, key, field, value = ""] = keyAndValue.exec(word) ?? [];
    if (key === undefined) return isPrivate && !word.includes("://") ? masked : shownUrl(word);
    const path = field === undefined ? [key] : [key, field];
    // A mistyped key is no reason to show its value.
    const shown = shownSetting(path, value, schema && key in schema.shape ? schema : undefined);
    isPrivate = shown === masked;
    return `${path.join(".")}=${String(shown)}`;
  });
}

/** Its problems have no line and column: the user gave options, and no file. */
function loadGenerated(drill: object, kinds: Kinds): Scenario {
  try {
    return loadScenario(JSON.stringify(drill), { file: "firedrill during", vocabulary: kinds });
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    const problems = error.problems.map(({ text }) => ({ at: null, text }));
    throw new ScenarioError(error.file, problems, { cause: error });
  }
}

/** Responses go too: they change the platform, and `during` asks for no confirmation. */
export function inPlaceOfFaults(
  { observe: _observe, respond: _respond, ...drill }: Scenario,
  work: Work,
  name = usualName(work),
): Scenario {
  // Other people's work isn't meant to set off an alert.
  const slos = drill.slos.filter(({ firesWithin }) => firesWithin === undefined);
  if (slos.length === 0)
    throw new ExpectedError(
      `drill ${drill.name} has only firesWithin SLOs, which need its faults; use firedrill run, or another drill`,
    );
  const named = { ...drill, name, slos: slos.map(countedFromNoFault) };
  if ("command" in work)
    return { ...named, title: `${drill.title}, while running: ${work.command}`, faults: [{ ...workOfCommand, at: 0 }] };
  // Not about a run: the title of a drill.
  return { ...named, title: `${drill.title}, while others worked`, faults: [], observe: work.forMs };
}

/**
 * Checking `optIn` and `deny` takes rights that mere watching doesn't, so they are kept only for the probes that they
 * restrict: those that run on machines, or start pods.
 */
export function environmentFor({ probes }: Scenario, environment: Environment, kinds: Kinds): Environment {
  const all = Object.values(probes);
  if (observersNeed(all).machines || all.some(({ kind }) => kinds.probes[kind]?.startsPods)) return environment;
  const { optIn: _optIn, deny: _deny, ...unrestricted } = environment;
  return unrestricted;
}

/** A recovery limit becomes a limit on the longest outage: other people's work has no injection to count from. */
function countedFromNoFault({ from: _from, during: _during, recoversWithin, ...slo }: Slo): Slo {
  return recoversWithin === undefined ? slo : { ...slo, longestOutage: recoversWithin };
}

function usualProbes(
  { etcd, kubernetes, roles, traffic }: Environment,
  { groups = [], isNamespaced }: Discovered,
  kinds: Kinds,
): Record<string, { kind: string }> {
  const namespaces = kubernetes?.namespaces ?? [];
  const workloads = namespaces.map((namespace) => [
    `workloads-in-${namespace}`,
    { kind: "workload-available", select: { namespace } },
  ]);
  return {
    ...Object.fromEntries((traffic?.urls ?? []).map((url, index) => asProbe(`http ${url}`, index, kinds))),
    ...(etcd && {
      writes: { kind: "etcd-write", every: "20ms", timeout: "1s" },
      members: { kind: "etcd-members", every: "500ms" },
    }),
    ...groupProbes(Object.keys(roles), groups),
    ...(kubernetes && {
      ...(!isNamespaced && { nodes: { kind: "nodes-ready" } }),
      ...(namespaces.length === 0 ? { workloads: { kind: "workload-available" } } : Object.fromEntries(workloads)),
    }),
  };
}

/** If the environment defines roles, groups without one belong to other people. */
function groupProbes(
  roles: readonly string[],
  groups: readonly Pick<Group, "roles">[],
): Record<string, { kind: string }> {
  if (groups.length > 0 && roles.length === 0) return { groups: { kind: "asg-capacity" } };
  const meant = roles.filter((role) => groups.some((group) => group.roles.includes(role)));
  return Object.fromEntries(
    meant.map((role, index) => [
      /^[a-z][a-z0-9-]*$/.test(role) ? `groups-of-${role}` : `groups-${index + 1}`,
      { kind: "asg-capacity", select: { role } },
    ]),
  );
}

function addService(probes: Probes, text: string, settings: object): void {
  const [, service = "", path] = /^([^/]*\/[^/]*)(\/.*)?$/.exec(text) ?? [];
  if (!serviceSchema.safeParse(service).success)
    throw new ExpectedError(`--service is "${text}"; give namespace/name, such as shop/web or shop/web:8080/health`);
  const { namespace, name = "" } = parseService(service);
  const plain = `${/^\d/.test(name) ? "service-" : ""}${name}-in-${namespace}`;
  const probe = { kind: "http", service, path, ...settings };
  probes[plain in probes ? `${plain}-${Object.keys(probes).length + 1}` : plain] = probe;
}

function asPodStart(text: string, index: number): [string, object] {
  const [, namespace, owner] = /^([a-z\d-]+)(?:\/(.+))?$/.exec(text) ?? [];
  if (namespace === undefined)
    throw new ExpectedError(`--pod-starts is "${text}"; give a namespace, such as shop, or shop/deployment/web`);
  const probe = { kind: "pod-starts", once: "after-recovery", select: { namespace, owner } };
  return [`new-pod-in-${namespace}${index === 0 ? "" : `-${index + 1}`}`, probe];
}

function asProbe(text: string, index: number, kinds: Kinds): [string, { kind: string }] {
  const [kind = "", ...words] = text.trim().split(/\s+/);
  const shape: Record<string, z.ZodType> = kindNamed(kinds.probes, kind)?.schema.shape ?? {};
  const main =
    kinds.probes[kind]?.service?.key ??
    Object.keys(shape).find((key) => !z.object({ [key]: shape[key]! }).safeParse({}).success);
  const [value, ...more] = words.filter((word) => !keyAndValue.test(word));
  const settings: Record<string, unknown> = {};
  for (const word of words) {
    const [, key = main ?? "", field, written = word] = keyAndValue.exec(word) ?? [];
    const placed = (one: unknown): unknown =>
      field === undefined ? one : { ...(settings[key] as object | undefined), [field]: one };
    const typed = placed(valueOf(written));
    // `expect=220` is text, and `tls=true` is not.
    settings[key] = shape[key]?.safeParse(typed).success === false ? placed(written) : typed;
  }
  if (more.length > 0 || (main === undefined ? value !== undefined : !(main in settings || "service" in settings)))
    throw new ExpectedError(
      `--probe is "${shownProbe(text, kinds)}"; give '${main === undefined ? "http <url>" : `${kind} <${main}>`}', or a kind such as etcd-write (firedrill list probes)`,
    );
  const host =
    URL.parse(value?.includes("://") ? value : `http://${value ?? kind}`)
      ?.hostname.toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, "-")
      .replaceAll(/^-|-$/g, "") || kind;
  // Names begin with a letter, and addresses don't.
  const name = /^[a-z]/.test(host) ? host : `${kind}-${host}`;
  return [index === 0 ? name : `${name}-${index + 1}`, { kind, ...settings }];
}

function objectiveIn(text: string): object {
  const [, key, limit] = /^(\w+)[= ]+([^:= ][^:]*)$/.exec(text) ?? [];
  if (limit) throw new ExpectedError(`--objective is "${text}"; write it with a colon: '${key}: ${limit}'`);
  const value: unknown = parse(text.includes(":") ? text : `${text}: true`);
  const hint = isMapping(value)
    ? !sloForms.some((form) => form in value) && meant(Object.keys(value)[0]?.split(" ")[0] ?? "", sloForms)
    : "give an SLO form and its limit, such as 'longestOutage: 5s'";
  if (hint) throw new ExpectedError(`--objective is "${text}"; ${hint}`);
  return value as object;
}

function defaultName(objective: object): string {
  const form = sloForms.find((one) => one in objective);
  const words = (form ?? Object.keys(objective).join(" ")).replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return (form && formDefinitions[form].defaultName) ?? words;
}

/** Not the name of the drill whose probes it borrows: that drill was not run. */
function usualName(work: Work): string {
  return "command" in work ? `during-${nameOf(work.command)}` : "observe";
}

/** For the run's folder: the program and its first argument that isn't a flag. */
function nameOf(command: string): string {
  const [program = "command", ...words] = command.split(/\s+/);
  const first = words.find((word) => /^[a-z]/i.test(word)) ?? "";
  const name = `${program.replace(/^.*\//, "")}-${first}`
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replaceAll(/^-+|-+$/g, "");
  return name.slice(0, 40).replace(/-+$/, "") || "command";
}
