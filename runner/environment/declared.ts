/** What follows from the declarations of an environment's keys. Nothing here knows a key by its name. */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { isMapping, pathText, type Path } from "../../scenarios/yaml-tree.ts";
import { masked, type Mask } from "../core/index.ts";
import { commandDigest } from "./command-settings.ts";
import { environmentSchema, type Environment } from "./environment.ts";
import { childOf, keyTree, leavesOf, type Declaration, type Key, type ProxyUse } from "./keys.ts";

type Section = Readonly<Record<string, unknown>>;

let tree: Key | undefined;

export function environmentKeys(): Key {
  return (tree ??= keyTree(environmentSchema));
}

/** The key at this path, or the last known one on the way there. */
export function keyAt(path: Path, key = environmentKeys()): Key {
  const [name, ...rest] = path.filter((step) => typeof step === "string");
  const child = name === undefined ? undefined : childOf(key, name);
  return child ? keyAt(rest, child) : key;
}

export interface Setting {
  /** Such as `notify.slack.team.url`. */
  readonly name: string;
  readonly path: Path;
  readonly value: unknown;
  readonly declared: Declaration;
  /** The mapping that it is in. */
  readonly section: Section;
  isDefault(): boolean;
}

/** The values that an environment sets, in the schema's order. A list or a group of commands is one value. */
export function settingsIn(environment: Environment): Setting[] {
  const below = (value: unknown, key: Key | undefined, path: Path, section: Section): Setting[] => {
    if (value === undefined || !key) return [];
    const { declared, children } = key;
    if (children.size > 0 && declared.is !== "command-group") {
      if (Array.isArray(value)) return value.flatMap((item, index) => below(item, key, [...path, index], section));
      if (isMapping(value))
        return Object.entries(value).flatMap(([name, one]) => [
          ...addressNamed(name, key, path),
          ...below(one, childOf(key, name), [...path, name], value),
        ]);
    }
    return [{ name: pathText(path), path, value, declared, section, isDefault: () => isDefault(value, key) }];
  };
  return below(environment, environmentKeys(), [], {});
}

/** A record's name that stands for a server counts as an address in the section below it. */
function addressNamed(name: string, key: Key, path: Path): Setting[] {
  const value = key.children.has("*") ? key.declared.addressOf?.(name) : undefined;
  if (value === undefined) return [];
  const declared = { is: "address", proxy: "never" } as const;
  return [
    {
      name: pathText([...path, name]),
      path: [...path, name, "url"],
      value,
      declared,
      section: {},
      isDefault: () => false,
    },
  ];
}

function isDefault(value: unknown, { schema }: Key): boolean {
  return isDeepStrictEqual(value, z.safeParse(schema, undefined).data);
}

/** The values that name the platform, and that this mask would make unreadable. */
export function maskedNames(environment: Environment, mask: Mask): Setting[] {
  return settingsIn(environment).filter(({ declared, value }) => declared.identifies && mask.data(value) !== value);
}

export function isUrl(text: string): boolean {
  return /^[a-z][\w+.-]*:\/\//i.test(text);
}

export interface NamedAddress extends Setting {
  readonly value: string;
  /** Without what may be a credential. */
  readonly shown: string;
}

/** The servers that an environment names, one by one. URLs come first: stored trust depends on the order. */
export function addressesIn(environment: Environment): NamedAddress[] {
  return settingsIn(environment)
    .filter(
      ({ declared, value }) =>
        declared.is === "address" || (declared.is === "path" && declared.orUrl && isUrl(String(value))),
    )
    .flatMap((one) =>
      [one.value as string | string[]].flat().map((value) => ({ ...one, value, shown: shownAs(value, one.declared) })),
    )
    .sort((one, other) => Number(isUrl(other.value)) - Number(isUrl(one.value)));
}

/** A value as journals and messages may have it. */
export function shownAs(value: string, declared: Declaration): string {
  if (declared.is === "secret" || "orSecret" in declared) return masked;
  if (declared.is !== "address" || !declared.secretPath) return value;
  const { origin, href } = new URL(value);
  return href === `${origin}/` ? value : `${origin}/${masked}`;
}

/**
 * @param name an address's key, such as `notify.slack.*.url`
 * @throws if it isn't declared as an address
 */
export function proxyUseOf(name: string): ProxyUse {
  const { declared } = keyAt(name.split("."));
  if (declared.is !== "address") throw new Error(`${name} is not declared as an address`);
  return declared.proxy;
}

const descend = Symbol("descend");

/** @param change returns a key's new value, undefined to leave it out, or `descend` to decide for each key below it */
function project(value: unknown, key: Key, change: (value: unknown, key: Key) => unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => project(item, key, change));
  if (!isMapping(value)) return value;
  const entries = Object.entries(value).flatMap(([name, one]) => {
    const child = childOf(key, name) ?? keyTree(z.unknown());
    const changed = one === undefined ? undefined : change(one, child);
    return changed === undefined ? [] : [[name, changed === descend ? project(one, child, change) : changed]];
  });
  return Object.fromEntries(entries);
}

/** Whether it stands for code on this machine, which `commandDigest` identifies. */
export function isLocalCode({ is }: Declaration): boolean {
  return is === "command" || is === "command-group" || is === "modules";
}

const literals = new WeakMap<object, Section>();

/** Notes which values of the `orSecret` records were written in the file, as only those count for approvals. */
export function rememberLiterals(environment: Environment, isLiteral: (path: Path) => boolean): void {
  for (const { declared, path, section, value } of settingsIn(environment))
    if ("orSecret" in declared)
      literals.set(section, { ...literals.get(section), ...(isLiteral(path) && { [path.at(-1)!]: value }) });
}

/** The environment without what is personal, and with digests for its code: the same for everyone in a team. */
export function sharedSettings(environment: Environment): Section {
  return project(environment, environmentKeys(), (value, { declared, children }) => {
    const { is, personal } = declared;
    if (personal || is === "secret" || is === "username" || is === "path") return undefined;
    if ("orSecret" in declared) return literals.get(value as object) ?? value;
    return isLocalCode(declared) && !children.has("*") ? commandDigest(value as object) : descend;
  }) as Section;
}

/** What undoing needs of an environment, written as in a file, so that `environmentSchema` reads it back. */
export function undoSettings(environment: Environment): Section {
  return project(environment, environmentKeys(), (value, key) => {
    if (!leavesOf(key).some(([, { undo }]) => undo)) return undefined;
    if (key.children.size > 0) return descend;
    // The reader may be another version, whose default list has other entries.
    return Array.isArray(value) && isDefault(value, key) ? undefined : z.encode(key.schema, value);
  }) as Section;
}
