import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { unescape } from "node:querystring";
import { isSecretHeader, keysIn } from "../../scenarios/headers.ts";
import { isSecretName, shownUrl } from "../../scenarios/passwords.ts";
import { shownCommand, shownText } from "../../scenarios/private-values.ts";
import { FileRefused, readText } from "../../scenarios/read-file.ts";
import { isMapping, pathText, type Path, type Report } from "../../scenarios/yaml-tree.ts";
import { hideQuery, masked, whyNotMaskable, type Mask } from "../core/index.ts";
import { environmentKeys, keyAt, shownAs } from "./declared.ts";
import { inCluster, type Environment } from "./environment.ts";
import { leavesOf, takesAnyText, type Declaration } from "./keys.ts";

export interface ValueSources {
  /** The environment's variables, which only the command line reads. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly mask: Mask;
  /** Called for each secret or identity taken from a variable or a file, with its key and the reference as written. */
  readonly onReference?: (key: string, reference: string) => void;
  /** Called when a value's variable or file is missing: whether the command can do without it. */
  readonly mayLack?: ((key: string, why: string) => boolean) | undefined;
  /** For stopping and undoing: plugins are then not read, and need no trust. */
  readonly withoutPlugins?: boolean;
  /** For `validate`: mistakes that only refuse drills, and leave the file usable for an undo, are errors too. */
  readonly isStrict?: boolean;
}

/** Stands in for such a value, and passes every schema of a secret. */
export const lacking = "this-value-is-missing";

type Lacks = (why: string) => { value: string; from: string } | undefined;

const reference = /^\$\{(env|file):([^{}]*)\}$/;
/** A secret is one line; anything larger than this is the wrong file. */
const secretLimitBytes = 64 * 1024;

function isCredential(declared: Declaration): boolean {
  return declared.is === "secret" || declared.is === "username" || "orSecret" in declared;
}

/** @param source `env` or `file` */
function mayComeFrom(source: string, declared: Declaration): boolean {
  return isCredential(declared) || (source === "env" && declared.is === "path" && !declared.literal);
}

/** Whether the value at this place may come from a variable or a file. `*` stands for a name chosen in the file. */
export function takesReference(place: string): boolean {
  const { declared, children } = keyAt(place.split("."));
  return children.size === 0 && isCredential(declared);
}

export function isSecret(path: Path): boolean {
  const { declared } = keyAt(path);
  const name = String(path.at(-1));
  return declared.is === "secret" && (!declared.byName || isSecretName(name) || /auth|key|session|jwt/i.test(name));
}

/**
 * Whether the value at or below this path may be a secret and must never be shown, even if it is one level off or its
 * key is mistyped.
 */
export function isSecretPlace(path: Path): boolean {
  const key = keyAt(path);
  const leaves = leavesOf(key).map(([, declared]) => declared);
  return (
    (leaves.every(isCredential) && leaves.some(({ is }) => is === "secret")) ||
    "secretPath" in key.declared ||
    "connectionString" in key.declared ||
    path.includes("headers") ||
    /pass|secret|token|ap[ip][\w-]*key/i.test(pathText(path))
  );
}

/**
 * Substitutes `${env:NAME}` and `${file:path}`, and masks their values along with any literal secrets. A leading `$${`
 * stands for a literal `${`. Messages never contain the value itself.
 *
 * @param file the environment file: paths are relative to its folder
 * @returns the environment with all values, null where one could not be resolved; paths absolute
 */
export async function resolveValues(
  environment: unknown,
  file: string,
  { variables, mask, onReference, mayLack }: ValueSources,
  report: Report,
): Promise<unknown> {
  const resolveValue = async (value: unknown, path: Path): Promise<unknown> => {
    if (Array.isArray(value)) return Promise.all(value.map((item, index) => resolveValue(item, [...path, index])));
    if (isMapping(value)) {
      const children = Object.entries(withLoginKeys(value, path, report)).map(
        async ([key, child]) => [key, await resolveValue(child, [...path, key])] as const,
      );
      return Object.fromEntries(await Promise.all(children));
    }
    if (typeof value !== "string") return value;
    const found: { value: string; from?: string } | undefined = value.startsWith("${")
      ? await valueOf(value, path)
      : { value: value.startsWith("$${") ? value.slice(1) : value };
    if (found === undefined) return null;
    if (found.value === lacking) return lacking;
    hide(found.value, path, found.from);
    return withAbsolutePath(found.value, path, file);
  };

  const valueOf = async (text: string, path: Path): Promise<{ value: string; from: string } | undefined> => {
    const where = pathText(path);
    const [, source, name = ""] = reference.exec(text) ?? [];
    const fail = (why: string): undefined => void report(path, "value", `${where} ${why}`);
    const { declared, children } = keyAt(path);
    if (source === undefined || name === "") {
      return fail(
        `begins with \${; give \${env:NAME} or \${file:path} as the whole value, or begin the text with $\${ if you mean it literally`,
      );
    }
    if (!mayComeFrom(source, declared)) {
      // This is probably a secret under the wrong key, so nobody should be told to write it out.
      if (children.size > 0 && declared.is !== "command-group")
        return fail(`is ${text}, but no setting there takes a reference; check the key's name and its indentation`);
      const what = leavesOf(environmentKeys()).flatMap(([key, other]) => (mayComeFrom(source, other) ? [key] : []));
      const near = what.filter((key) => key.startsWith(`${String(path[0])}.`));
      const sections = [...new Set(what.map((key) => key.split(".")[0]))];
      const uses =
        near.length > 0
          ? `${near.join(", ")}, and the like`
          : `secrets${source === "env" ? " and paths" : ""} under ${sections.join(", ")}`;
      return fail(
        `is ${text}; give a literal value: the identity of the platform must not depend on the shell or a file (\${${source}:…} is for ${uses})`,
      );
    }
    if (isCredential(declared)) onReference?.(where, text);
    const lacks: Lacks = (why) => (mayLack?.(where, why) ? { value: lacking, from: text } : fail(why));
    if (source === "file") return fromFile(name, lacks, text);
    const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
    if (value === undefined)
      return lacks(`is ${text}, but the variable ${name} is not set; set it, or name another variable`);
    if (value.trim() === "") return lacks(`is ${text}, but the variable ${name} is empty`);
    return { value, from: text };
  };

  const fromFile = async (
    name: string,
    fail: Lacks,
    text: string,
  ): Promise<{ value: string; from: string } | undefined> => {
    try {
      const value = (await readText(absolute(name, file), secretLimitBytes)).replace(/\r?\n$/, "");
      return value.trim() === "" ? fail(`is ${text}, but that file is empty`) : { value, from: text };
    } catch (error) {
      if (error instanceof FileRefused) return fail(`is ${text}, but that file ${error.message}`);
      throw error;
    }
  };

  const hide = (value: string, path: Path, from: string | undefined): void => {
    hideKeysOfHeader(value, path, mask, from);
    if (from === undefined && !isSecret(path) && !isLink(path)) hideQuery(value, mask);
    if (from === undefined && !isSecret(path)) return;
    const why = value.trim() === "" ? undefined : whyNotMaskable(value);
    if (why !== undefined) report(path, "value", `${pathText(path)} ${why}`);
    else mask.add(value, { of: pathText(path), ...(from === undefined ? {} : { shownAs: from }) });
  };
  return resolveValue(environment, []);
}

/** Moves the login of a connection string to keys of its own, where it is masked and trusted like any other. */
function withLoginKeys(section: Record<string, unknown>, path: Path, report: Report): Record<string, unknown> {
  const moved = { ...section };
  for (const [key, url] of Object.entries(section)) {
    if (typeof url !== "string" || !("connectionString" in keyAt([...path, key]).declared)) continue;
    const [, scheme, username, password, rest] = /^(\w+:\/\/)(\$\{[^}]*\}|[^:/]*)(?::(.*))?@([^@]*)$/s.exec(url) ?? [];
    if (scheme === undefined) continue;
    moved[key] = scheme + rest;
    for (const [name, text] of Object.entries({ username, password })) {
      if (text && name in section)
        report([...path, name], "key", `${pathText([...path, name])} is also in the URL; give only one of them`);
      else if (text) moved[name] = unescape(text);
    }
  }
  return moved;
}

/** Any value that is not a path stays as it is. */
function withAbsolutePath(value: string, path: Path, file: string): string {
  const { declared } = keyAt(path);
  if (declared.is === "path") {
    if (declared.format === "kubeconfig") return value === inCluster ? value : allAbsolute(value, file);
    return declared.orUrl ? value : absolute(value, file);
  }
  const isProgramPath = declared.is === "command" && path.at(-1) === 0 && value.includes("/");
  // As a path, a URL would lose the form by which its password is recognised.
  return isProgramPath || (declared.is === "modules" && !value.includes("://")) ? absolute(value, file) : value;
}

/**
 * Resolves a path in an environment file: `~/` is the home folder, and other paths are relative to that file's folder.
 */
function absolute(path: string, file: string): string {
  return path.startsWith("~/") ? join(homedir(), path.slice(2)) : resolve(dirname(file), path);
}

/** The same for several, as `KUBECONFIG` lists them; a single file may have a colon in its name. */
function allAbsolute(list: string, file: string): string {
  const whole = absolute(list, file);
  const parts = list.split(delimiter).filter((part) => part !== "");
  return parts.length < 2 || existsSync(whole) ? whole : parts.map((part) => absolute(part, file)).join(delimiter);
}

/** Whether this is a header of a login or of an entry URL, with a value that records must not have. */
function isSecretHeaderAt(path: Path, value: string): boolean {
  const isHeader = /^(?:credentials\..+|survey\.entryUrls\.[^.]+)\.headers$/.test(pathText(path.slice(0, -1)));
  return isHeader && isSecretHeader(String(path.at(-1)), value);
}

/** A value from a reference is masked as a whole, and shown as that reference. */
function hideKeysOfHeader(value: string, path: Path, mask: Mask, from?: string): void {
  if (from !== undefined || !isSecretHeaderAt(path, value)) return;
  for (const key of keysIn(value)) if (whyNotMaskable(key) === undefined) mask.add(key, { of: pathText(path) });
}

/** `reportUrl` is there to be sent, with whatever its query has. */
const isLink = (path: Path): boolean => pathText(path) === "reportUrl";

/** The environment as journals have it: without its secrets, and without other values that aren't known to be harmless. */
export function maskSecrets(environment: Environment): Environment {
  return eachValue(environment, (value, path) => {
    if (typeof value !== "string" || isLink(path)) return value;
    if (isSecretHeaderAt(path, value)) return masked;
    const key = keyAt(path);
    const { declared } = key;
    if (declared.is === "command" && typeof path.at(-1) === "number") {
      const words = partAt(environment, path.slice(0, -1)) as string[];
      return shownCommand(words)[Number(path.at(-1))];
    }
    const isFreeText = declared.is === "plain" && !declared.orSecret && !declared.identifies && takesAnyText(key);
    return isFreeText ? shownText(keyNames(path), value) : shownUrl(shownAs(value, declared));
  }) as Environment;
}

/** A path with `*` for each name that the user chose for a section, which must not pass for a key. */
function keyNames(path: Path): Path {
  return path.map((step, index) =>
    index < path.length - 1 && keyAt(path.slice(0, index)).children.has("*") ? "*" : step,
  );
}

/** Masks the secrets of an environment that wasn't read from its file, from now on. */
export function hideSecrets(environment: Environment, mask: Mask): void {
  eachValue(environment, (value, path) => {
    if (typeof value === "string" && isSecret(path) && whyNotMaskable(value) === undefined)
      mask.add(value, { of: pathText(path) });
  });
}

/** A copy of the data with `change` applied to every value that is neither a list nor a mapping. */
export function eachValue(data: unknown, change: (value: unknown, path: Path) => unknown, path: Path = []): unknown {
  if (Array.isArray(data)) return data.map((item, index) => eachValue(item, change, [...path, index]));
  if (isMapping(data))
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, eachValue(value, change, [...path, key])]),
    );
  return change(data, path);
}

/** The list, mapping or value at a path that the data is known to have. */
export function partAt(data: unknown, path: Path): unknown {
  return path.reduce((part, step) => (part as Record<PropertyKey, unknown>)[step], data);
}
