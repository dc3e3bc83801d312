/**
 * A drill's private values, and the parameters that flow into them. They are removed from records by their place.
 * Replacing their text would also hit a zone or a figure that happens to read the same.
 */
import { z } from "zod";
import { isSecretHeader, keysIn, maskHeaderList } from "../../scenarios/headers.ts";
import { reference } from "../../scenarios/parameters.ts";
import { isSecretName, shownUrl } from "../../scenarios/passwords.ts";
import { hasPrivateArguments, headerOf, partsOf, shownText } from "../../scenarios/private-values.ts";
import { kindNamed, type Parameter, type Scenario, type Vocabulary } from "../../scenarios/schema.ts";
import { quoted } from "../../scenarios/shell.ts";
import { requestSchema } from "../../scenarios/traffic.ts";
import { isMapping, pathText, type Path } from "../../scenarios/yaml-tree.ts";
import { ExpectedError, hideQuery, masked, slowHashOf, whyNotMaskable, type Mask } from "../core/index.ts";
import { keyAt, maskedNames } from "./declared.ts";
import { eachValue, partAt } from "./environment-values.ts";
import type { Environment } from "./environment.ts";
import { keyTree, takesAnyText, type Key } from "./keys.ts";
import { invocationsOf } from "./recorded-files.ts";

/** Only plugins have such settings. The end of the name decides, as `tokenUrl` and `secretName` hold no secret. */
const secretKey = /(?:pass(?:word|wd|phrase)|secret|token|(?:api|access|private|secret)[_-]?key)$/i;
/** These maps are keyed by the platform's names, which may end like that too. */
const namesOfPlatform = /(?:^|\.)(?:labels|tags|subnets|dimensions|expect\.json)\./;

/**
 * Whether the value at this path in settings or a plugin's state is a header or a password. Unlike other private
 * values, those are rotated, so a change to one doesn't make it another drill.
 */
export function isCredential(setting: Path, value: unknown): boolean {
  if (typeof value !== "string" && typeof value !== "number") return false;
  if (namesOfPlatform.test(pathText(setting))) return false;
  const header = headerOf(setting);
  return header === undefined ? secretKey.test(pathText(setting)) : isSecretHeader(header, String(value));
}

interface Offered {
  /** The values that the schema lists, which say nothing that it doesn't. */
  readonly words: ReadonlySet<unknown>;
  readonly keys: Key;
}

const offers = new WeakMap<z.ZodType, Offered>();

function offeredBy(schema: z.ZodType): Offered {
  return offers.getOrInsertComputed(schema, () => {
    const words = new Set<unknown>();
    eachValue(z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }), (value, path) => {
      if (path.at(-2) === "enum" || path.at(-1) === "const" || path.at(-1) === "default") words.add(value);
    });
    return { words, keys: keyTree(schema) };
  });
}

function isFreeText(setting: Path, value: string, { words, keys }: Offered): boolean {
  if (words.has(value) || !keys.children.has(String(setting[0]))) return false;
  const key = keyAt(setting, keys);
  // A plugin's schema is only known as JSON, so each of its settings is one key that takes anything.
  return key.declared.is !== "plain" && (key.children.size > 0 || takesAnyText(key));
}

/**
 * A value among the settings of a probe or a fault, as records may have it.
 *
 * @param schema that of its kind. Keys outside of it, such as `id` and `select`, are firedrill's own
 */
export function shownSetting(setting: Path, value: unknown, schema: z.ZodType | undefined): unknown {
  if (isCredential(setting, value)) return masked;
  if (typeof value !== "string") return value;
  if (schema && !isFreeText(setting, value, offeredBy(schema))) return shownUrl(value);
  return setting[0] === "kind" ? value : shownText(setting, value);
}

/** How many steps of a path lead to a probe, a load's endpoint or shadow, a fault or a response; 0 if it is in none. */
function partDepth([section, , below]: Path): number {
  if (section === "load") return below === "endpoints" ? 4 : below === "shadow" ? 3 : 0;
  return section === "probes" || section === "faults" || section === "respond" ? 2 : 0;
}

interface Found {
  readonly value: string;
  readonly shown: string;
  readonly setting: Path;
  readonly path: Path;
}

/**
 * @param kinds without them, only credentials are found, as in a drill that is already recorded
 * @param change returns a private value's replacement, or undefined to keep it
 */
function mapPrivate<T>(drill: T, kinds: Vocabulary | undefined, change: (found: Found) => unknown): T {
  return eachValue(drill, (value, path) => {
    const own = path[0] === "margin" ? path.slice(1) : path;
    const depth = partDepth(own);
    if (depth === 0) return value;
    const setting = own.slice(depth);
    const part = partAt(drill, path.slice(0, path.length - setting.length)) as { kind?: unknown } | undefined;
    const schema =
      own[0] === "load"
        ? own[2] === "endpoints"
          ? requestSchema
          : undefined
        : kinds && kindNamed(own[0] === "probes" ? kinds.probes : kinds.faults, part?.kind)?.schema;
    const shown = kinds ? shownSetting(setting, value, schema) : isCredential(setting, value) ? masked : value;
    if (shown === value && value !== masked) return value;
    return change({ value: String(value), shown: String(shown), setting, path }) ?? value;
  }) as T;
}

/** A parameter is as private as the places that it is put into. */
function shownParameters(scenario: Scenario, kinds: Vocabulary | undefined): Record<string, Parameter> {
  const shownAt = new Map<string, string>();
  mapPrivate(scenario, kinds, ({ path, shown }) => void shownAt.set(pathText(path), shown));
  const shownValue = (name: string, { value, usedAt }: Parameter): Parameter["value"] => {
    if (name === "http-headers") return maskHeaderList(String(value));
    for (const place of usedAt) {
      // The place may be gone, as are the probes of `margin` and those that a parameter leaves out.
      const setting = /^(?:(?:margin\.)?probes\.[^.]+|load\.[^.]+\.endpoints\.[^.]+|(?:faults|respond)\[\d+\])\.(.+)/
        .exec(place)?.[1]
        ?.split(".");
      const isGone = setting && !hasPart(scenario, place);
      const shown = isGone && kinds ? shownSetting(setting, value, requestSchema) : shownAt.get(place);
      if (shown === masked || (setting && isCredential(setting, value))) return masked;
    }
    return kinds && typeof value === "string" ? shownUrl(value) : value;
  };
  return Object.fromEntries(
    Object.entries(scenario.parameters ?? {}).map(([name, one]) => [name, { ...one, value: shownValue(name, one) }]),
  );
}

function hasPart({ probes }: Scenario, place: string): boolean {
  const [section, name = ""] = place.split(".");
  return section !== "margin" && (section !== "probes" || Object.hasOwn(probes, name));
}

/** The names of the parameters that have a private value. */
export function privateParameters(scenario: Scenario, kinds: Vocabulary): string[] {
  const shown = shownParameters(scenario, kinds);
  return Object.entries(scenario.parameters).flatMap(([name, { value }]) => (shown[name]!.value === value ? [] : name));
}

/**
 * The drill as journals have it. Each probe, endpoint or fault with private values gets a `privateDigest` of them, so
 * that histories and baselines still notice a change.
 */
export function recordedDrill(scenario: Scenario, kinds: Vocabulary): Scenario {
  const found: Found[] = [];
  const recorded = mapPrivate(scenario, kinds, (one) => (found.push(one), one.shown));
  const counted = found.filter(({ setting, value }) => !isCredential(setting, value));
  for (const own of Map.groupBy(counted, ({ path }) => pathText(path.slice(0, partDepth(path)))).values()) {
    const { path } = own[0]!;
    const part = partAt(recorded, path.slice(0, partDepth(path))) as { privateDigest?: string };
    const values = Object.fromEntries(own.map(({ setting, value }) => [pathText(setting), value]));
    // Eight digits tell two values apart, and fit too many to confirm a guess among billions.
    part.privateDigest = slowHashOf(values).slice(0, 8);
  }
  return { ...recorded, parameters: shownParameters(scenario, kinds) };
}

/** The drill without its headers and passwords. It also takes a recorded drill, of any version. */
export function withoutCredentials(scenario: Scenario): Scenario {
  return { ...mapPrivate(scenario, undefined, () => masked), parameters: shownParameters(scenario, undefined) };
}

/** Whether version 0.4 left this credential readable, as it only knew some secret headers, by their names. */
function wasReadable(setting: Path): boolean {
  const header = headerOf(setting);
  return header !== undefined && !isSecretName(header) && !secretKey.test(pathText(setting));
}

/** The drill as version 0.4 masked it, which is what its baselines hold a fingerprint of. Never record it. */
export function maskedAsBefore(scenario: Scenario): Scenario {
  return mapPrivate(scenario, undefined, ({ setting }) => (wasReadable(setting) ? undefined : masked));
}

/**
 * For a drill that firedrill writes: each private value becomes a parameter without a default.
 *
 * @param drill as it is written in a file
 * @param mayStay whether the value of this setting stays in the drill all the same
 * @returns as `set`, the values of the new parameters
 */
export function withSecretsAsParameters<T extends object>(
  drill: T,
  kinds: Vocabulary,
  mayStay: (setting: Path) => boolean = () => false,
): { drill: T; set: Record<string, string> } {
  const declared = "parameters" in drill && isMapping(drill.parameters) ? { ...drill.parameters } : {};
  const set: Record<string, string> = {};
  const rest = mapPrivate(drill, kinds, ({ value, setting, path }) => {
    if (reference.test(value) || mayStay(setting)) return undefined;
    let number = 1;
    while (Object.hasOwn(declared, `secret-${number}`)) number += 1;
    declared[`secret-${number}`] = { description: `The value of ${pathText(path)}` };
    set[`secret-${number}`] = value.replace(/^\$\$/, "$");
    return `$secret-${number}`;
  });
  return { drill: Object.keys(set).length === 0 ? drill : { ...rest, parameters: declared }, set };
}

/** Masks the private parameters in commands that repeat the drill. With `--set` before it, even `1` is unmistakable. */
export function hidePrivateParameters(scenario: Scenario, kinds: Vocabulary, mask: Mask): void {
  for (const [name, shown] of Object.entries(shownParameters(scenario, kinds))) {
    const { value, formerly = name } = scenario.parameters[name]!;
    if (value === "" || shown.value === value) continue;
    for (const key of new Set([name, formerly])) {
      const given = `--set ${quoted(`${key}=${value}`)}`;
      const shownAs = `--set ${quoted(`${key}=${name === "http-headers" ? masked : shown.value}`)}`;
      if (whyNotMaskable(given) === undefined) mask.add(given, { of: key, shownAs });
    }
  }
  mapPrivate(scenario, kinds, ({ value }) => hideQuery(value, mask));
}

/** Masks the private parameters, and in all texts those secrets that can't be mistaken for anything else. */
export function hideDrillSecrets(scenario: Scenario, kinds: Vocabulary, mask: Mask): void {
  hidePrivateParameters(scenario, kinds, mask);
  mapPrivate(scenario, undefined, ({ value, setting, path }) => {
    for (const text of searchable(value, setting))
      if (whyNotMaskable(text) === undefined) mask.add(text, { of: pathText(path) });
  });
}

/** Masking a word such as `staging` everywhere would ruin journals and undo records. */
function searchable(value: string, setting: Path): string[] {
  if (headerOf(setting) !== undefined) return keysIn(value);
  return [value, value.replace(/^\w+ +/, "")].filter((text) => text.length >= (/^[a-z-]+$/.test(text) ? 20 : 10));
}

/** The private values among a probe's settings, and their parts: what its server or its plugin may echo. */
export function privateValuesOf(settings: object, schema: z.ZodType): string[] {
  const found: string[] = [];
  eachValue(settings, (value, path) => {
    const shown = shownSetting(path, value, schema);
    if (shown !== value) found.push(...(shown === masked ? [String(value)] : []), ...partsOf(String(value)));
  });
  return found;
}

/** Whether a drill or its environment may hold a private value, as far as that shows without the schemas of its kinds. */
export function mayHavePrivateValues(scenario: Scenario, environment: Environment): boolean {
  let may =
    environment.plugins !== undefined || invocationsOf(environment).some(({ words }) => hasPrivateArguments(words));
  eachValue(scenario, (value, path) => {
    if (partDepth(path) === 0 || typeof value !== "string") return;
    const setting = path.slice(partDepth(path));
    const isContent = setting.some((key) => /^(?:body|expect|headers|send|spec|text)$/.test(String(key)));
    may ||= (isContent ? shownText(setting, value) : shownUrl(value)) !== value;
  });
  return may;
}

/** Whether a probe's settings have a key or a login, as opposed to a header that only might be one. */
export function hasCredentials(settings: object): boolean {
  let has = false;
  mapPrivate({ probes: { settings } }, undefined, ({ setting, value }) => {
    has ||= !wasReadable(setting) || keysIn(value).length > 0;
  });
  return has;
}

/** @throws ExpectedError if a command was copied from a record, and would send the asterisks in place of a value */
export function requireRealSecrets(scenario: Scenario): void {
  eachValue(scenario, (value, path) => {
    if (partDepth(path) > 0 && typeof value === "string" && /^\*{3}$|^\S*[?&](?:[^&=]*=)?\*{3}(?:&|$)/.test(value))
      throw new ExpectedError(
        `${pathText(path)} ${value === masked ? "is" : "has"} ${masked}, which is how records show a private value; give its real value`,
      );
  });
}

/** @throws ExpectedError if a drill's secret would hide from `recover` which platform the run was on */
export function requireReadableNames(environment: Environment, mask: Mask): void {
  const [first] = maskedNames(environment, mask);
  if (first)
    throw new ExpectedError(
      `the environment's ${first.name} contains a secret, such as a header of this drill, so neither can be masked; change one of the two`,
    );
}
