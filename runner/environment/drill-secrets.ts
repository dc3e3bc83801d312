/**
 * A drill's secrets: its header values, a plugin's passwords, and the parameters that flow into them. They are removed
 * from records by their place. Replacing their text would also hit a zone or a figure that happens to read the same.
 */
import { isSecretHeader, keysIn, maskHeaderList } from "../../scenarios/headers.ts";
import { reference } from "../../scenarios/parameters.ts";
import { isSecretName } from "../../scenarios/passwords.ts";
import type { Parameter, Scenario } from "../../scenarios/schema.ts";
import { quoted } from "../../scenarios/shell.ts";
import { isMapping, pathText, type Path } from "../../scenarios/yaml-tree.ts";
import { ExpectedError, masked, whyNotMaskable, type Mask } from "../core/index.ts";
import { maskedNames } from "./declared.ts";
import { eachValue } from "./environment-values.ts";
import type { Environment } from "./environment.ts";

/** Only plugins have such settings. The end of the name decides, as `tokenUrl` and `secretName` hold no secret. */
const secretKey = /(?:pass(?:word|wd|phrase)|secret|token|(?:api|access|private|secret)[_-]?key)$/i;
/** These maps are keyed by the platform's names. Masking a label's value would hide targets from their undo. */
const namesOfPlatform = /(?:^|\.)(?:labels|tags|subnets|dimensions|expect\.json)\./;
const inPart = /^(?:(?:margin\.)?probes\.[^.]+|load\.[^.]+\.endpoints\.[^.]+|(?:faults|respond)\[\d+\])\.(.+)/;

/** The setting of a probe, load endpoint, fault or response at this place in a drill: `headers.x-tenant`. */
function settingAt(place: string): string {
  const setting = inPart.exec(place)?.[1] ?? "";
  return namesOfPlatform.test(setting) ? "" : setting;
}

/** The name of the header that a setting belongs to. It is empty for a plugin's headers that are not a mapping. */
function headerOf(setting: string): string | undefined {
  const found = /(?:^|[._])headers(?:\.(.+)|\[.+)?$/.exec(setting);
  return found ? (found[1] ?? "") : undefined;
}

function isSecretSetting(setting: string, value: unknown): boolean {
  if (typeof value !== "string" && typeof value !== "number") return false;
  const header = headerOf(setting);
  return header === undefined ? secretKey.test(setting) : isSecretHeader(header, String(value));
}

/** Whether the value at this path in a plugin's settings or state is a secret. */
export function isSecretKey(path: Path, value: unknown): boolean {
  return isSecretSetting(pathText(path), value);
}

/** @param change returns a secret's replacement, or undefined to keep it */
function mapSecrets<T>(drill: T, change: (value: string, setting: string, place: string) => unknown): T {
  return eachValue(drill, (value, path) => {
    const place = pathText(path);
    return isSecretSetting(settingAt(place), value) ? (change(String(value), settingAt(place), place) ?? value) : value;
  }) as T;
}

/** A parameter's value as records may have it. Its uses decide, as they include the probes of `margin`. */
function shownValue(name: string, { value, usedAt }: Parameter): Parameter["value"] {
  if (usedAt.some((place) => isSecretSetting(settingAt(place), value))) return masked;
  return name === "http-headers" ? maskHeaderList(String(value)) : value;
}

/** The names of the parameters that have a secret. */
export function secretParameters({ parameters }: Pick<Scenario, "parameters">): string[] {
  return Object.entries(parameters).flatMap(([name, one]) => (shownValue(name, one) === one.value ? [] : [name]));
}

/** The drill without its secrets. It also takes a recorded drill, of any version. */
export function maskDrillSecrets(scenario: Scenario): Scenario {
  const parameters = Object.entries(scenario.parameters ?? {}).map(([name, one]) => [
    name,
    { ...one, value: shownValue(name, one) },
  ]);
  return { ...mapSecrets(scenario, () => masked), parameters: Object.fromEntries(parameters) };
}

/** Whether version 0.4 left this secret setting readable, as it only knew some secret headers, by their names. */
export function wasReadable(setting: string): boolean {
  const header = headerOf(setting);
  return header !== undefined && !isSecretName(header) && !secretKey.test(setting);
}

/** The drill as version 0.4 masked it, which is what its baselines hold a fingerprint of. Never record it. */
export function maskedAsBefore(scenario: Scenario): Scenario {
  return mapSecrets(scenario, (_value, setting) => (wasReadable(setting) ? undefined : masked));
}

/**
 * For a drill that firedrill writes among its records: each secret header becomes a parameter without a default.
 *
 * @param drill as it is written in a file
 * @returns as `set`, the values of the new parameters
 */
export function withSecretsAsParameters<T extends object>(drill: T): { drill: T; set: Record<string, string> } {
  const declared = "parameters" in drill && isMapping(drill.parameters) ? { ...drill.parameters } : {};
  const set: Record<string, string> = {};
  const rest = mapSecrets(drill, (value, setting, place) => {
    if (!headerOf(setting) || reference.test(value)) return undefined;
    let number = 1;
    while (Object.hasOwn(declared, `secret-${number}`)) number += 1;
    declared[`secret-${number}`] = { description: `The value of ${place}` };
    set[`secret-${number}`] = value.replace(/^\$\$/, "$");
    return `$secret-${number}`;
  });
  return { drill: Object.keys(set).length === 0 ? drill : { ...rest, parameters: declared }, set };
}

/** Masks the secret parameters in commands that repeat the drill. With `--set` before it, even `1` is unmistakable. */
export function hideSecretParameters({ parameters }: Scenario, mask: Mask): void {
  for (const name of secretParameters({ parameters })) {
    const { value, formerly = name } = parameters[name]!;
    for (const key of new Set([name, formerly])) {
      const [given, shownAs] = [`--set ${quoted(`${key}=${value}`)}`, `--set ${quoted(`${key}=${masked}`)}`];
      if (value !== "" && whyNotMaskable(given) === undefined) mask.add(given, { of: key, shownAs });
    }
  }
}

/** Masks the secret parameters, and in all texts those secrets that can't be mistaken for anything else. */
export function hideDrillSecrets(scenario: Scenario, mask: Mask): void {
  hideSecretParameters(scenario, mask);
  mapSecrets(scenario, (value, setting, place) => {
    for (const text of searchable(value, setting))
      if (whyNotMaskable(text) === undefined) mask.add(text, { of: place });
  });
}

/** Masking a word such as `staging` everywhere would ruin journals and undo records. */
function searchable(value: string, setting: string): string[] {
  if (headerOf(setting) !== undefined) return keysIn(value);
  return [value, value.replace(/^\w+ +/, "")].filter((text) => text.length >= (/^[a-z-]+$/.test(text) ? 20 : 10));
}

/** The secrets among a probe's settings, by setting. */
export function secretsOfProbe(settings: object): Record<string, string> {
  const found: Record<string, string> = {};
  mapSecrets({ probes: { settings } }, (value, setting) => (found[setting] = value));
  return found;
}

/** Whether a probe's settings have a key or a login, as opposed to a header that only might be one. */
export function hasCredentials(settings: object): boolean {
  return Object.entries(secretsOfProbe(settings)).some(
    ([setting, value]) => !wasReadable(setting) || keysIn(value).length > 0,
  );
}

/** @throws ExpectedError if a command was copied from a record, and would send the asterisks in place of a secret */
export function requireRealSecrets(scenario: Scenario): void {
  mapSecrets(scenario, (value, _setting, place) => {
    if (value === masked)
      throw new ExpectedError(`${place} is ${masked}, which is how records show a secret; give its real value`);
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
