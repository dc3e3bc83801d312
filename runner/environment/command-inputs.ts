// A command depends on more than the scripts that it names: those import modules and read settings. Such files are
// found by their names in the command and in its scripts.
import { execFile } from "node:child_process";
import { basename, dirname, extname, resolve } from "node:path";
import type { ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import { isScriptName } from "./command-settings.ts";

export interface Invocation {
  readonly words: readonly string[];
  readonly folder: string;
}

/** Larger files are bundles or data, and would make each snapshot slow. */
export const maxInputBytes = 1024 * 1024;

/** To these programs a file is only data, and may be the very file that a fault changes or removes. */
const fileTools =
  /^(?:cat|chmod|chown|cmp|cp|diff|git|[ef]?grep|install|ln|ls|mv|patch|rm|rsync|sed|stat|test|touch|truncate|\[)$/;

/** A snapshot, or another source of files by path. */
export type Files = Pick<ConfigSnapshot, "get">;

export function isRecordedScript(path: string, snapshot: Files): boolean {
  const bytes = snapshot.get(path);
  return bytes !== undefined && (isScriptName(path) || bytes.toString("latin1", 0, 2) === "#!");
}

export function isKubeconfig(bytes: Buffer): boolean {
  return /^\s*"?current-context"?\s*:/m.test(bytes.toString());
}

/** The names in a text that may be paths. A leading slash is dropped, as it often follows a variable: `$dir/lib.sh`. */
function pathsIn(text: string): string[] {
  const code = text.replaceAll(/^\s*(?:#|\/\/).*/gm, "").replaceAll(/\$\w+/g, " ");
  return [...new Set(code.match(/[\w.][\w./@+-]{0,200}/g))];
}

/** The files that a command's own words may name, also within a word, as in `--config=a.yaml` or after `sh -c`. */
export function namedByCommand({ words, folder }: Invocation): string[] {
  if (fileTools.test(basename(words[0] ?? ""))) return [];
  const named = words.flatMap((word) => [word.replace(/^-[\w-]+=/, ""), ...pathsIn(word)]);
  return named.map((path) => resolve(folder, path));
}

/** The files that a script may load or read, relative to itself or to the folder in which it runs. */
export function namedByScript(script: string, folder: string, snapshot: Files): string[] {
  const extension = extname(script);
  const bytes = snapshot.get(script)!;
  const text = bytes.length > maxInputBytes ? "" : String(bytes);
  const names = pathsIn(text).flatMap((name) => {
    if (!isScriptName(script) || extension.endsWith("sh")) return name;
    const module = extension === ".py" ? name.replace(/^\.+/, "").replaceAll(".", "/") : name;
    return [name, module + extension, `${module}/${extension === ".py" ? "__init__" : "index"}${extension}`];
  });
  if (extension === ".py")
    for (const [, from, imported] of text.matchAll(/^[ \t]*from \.*([\w.]+) import (.*)/gm))
      names.push(...pathsIn(imported!).map((name) => `${from!.replaceAll(".", "/")}/${name}.py`));
  return [...new Set([dirname(script), folder])].flatMap((base) => names.map((name) => resolve(base, name)));
}

/** A file as one of a command's words names it. */
interface Mention {
  readonly path: string;
  readonly index: number;
  /** Where its name begins and ends in the word. */
  readonly range: readonly [number, number];
  readonly isInShellCode?: true;
}

/** The program of each command in a line of shell code, or the script that an interpreter gets. */
const shellProgram =
  /(?<=(?:^|[;&|(\n])\s*(?:(?:exec|\.|source|(?:ba|z)?sh|python3?|node|ruby|perl)\s+)?)[\w./@+-]+(?=$|[\s;&|)])/g;

/** The recorded scripts that a command executes. */
export function scriptsRunBy({ words, folder }: Invocation, snapshot: Files): Mention[] {
  const scripts: Mention[] = [];
  for (const [index, word] of words.entries()) {
    const path = resolve(folder, word);
    const bytes = snapshot.get(path);
    if (!bytes && fileTools.test(basename(word))) break;
    if (index === 0 ? bytes && word.includes("/") : isRecordedScript(path, snapshot))
      scripts.push({ path, index, range: [0, word.length] });
    else if (index > 0 && /^(?:ba|da|z)?sh$/.test(basename(words[0]!)) && /^-[a-z]*c$/.test(words[index - 1]!))
      for (const { 0: name, index: at } of word.matchAll(shellProgram))
        if (/[./]/.test(name) && isRecordedScript(resolve(folder, name), snapshot))
          scripts.push({ path: resolve(folder, name), index, range: [at, at + name.length], isInShellCode: true });
  }
  return scripts;
}

/** For each snapshot, what its scripts name. A probe's command may run many times a second. */
const scanned = new WeakMap<ConfigSnapshot, Map<string, string[]>>();

/** The recorded files among these, and those that their scripts name, directly or through other scripts. */
export function recordedInputs(paths: readonly string[], folder: string, snapshot: ConfigSnapshot): string[] {
  const isRecorded = (path: string): boolean => snapshot.get(path) !== undefined;
  // The set grows while it is walked.
  const inputs = new Set(paths.filter(isRecorded));
  const known = scanned.get(snapshot) ?? new Map<string, string[]>();
  scanned.set(snapshot, known);
  for (const path of inputs) {
    if (!isRecordedScript(path, snapshot)) continue;
    const key = `${folder}\0${path}`;
    if (!known.has(key)) known.set(key, namedByScript(path, folder, snapshot).filter(isRecorded));
    for (const named of known.get(key)!) inputs.add(named);
  }
  return [...inputs];
}

/** The content of a file in git's index. Undefined if it isn't tracked, or if there is no repository or no git. */
export function contentInGit(path: string): Promise<Buffer | undefined> {
  // A repository's settings can name programs.
  const settings = ["-c", "core.fsmonitor=false", "-c", "safe.bareRepository=explicit"];
  const args = ["-C", dirname(path), ...settings, "cat-file", "blob", `:./${basename(path)}`];
  return new Promise((done) =>
    execFile("git", args, { encoding: "buffer", maxBuffer: maxInputBytes, timeout: 10_000 }, (error, content) =>
      done(error ? undefined : content),
    ),
  );
}
