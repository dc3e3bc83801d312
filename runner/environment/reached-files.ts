// A command's scripts call others and read settings, also outside the workspace, where the snapshot keeps no copies.
// Consent and undos have to notice when those change.
import { hash } from "node:crypto";
import { globSync, readFileSync, statSync, type Stats } from "node:fs";
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import type { ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import {
  isRecordedScript,
  maxInputBytes,
  namedByCommand,
  namedByScript,
  scriptsRunBy,
  type Files,
  type Invocation,
} from "./command-inputs.ts";

/** What belongs to the machine or to a package manager, and differs between machines. */
const installed =
  /^\/(?:(?:usr\/(?:local\/)?)?(?:s?bin|lib\w*|share)|dev|nix|proc|snap|sys|opt\/homebrew)\/|\/node_modules\//;

/** Most words of a script are not paths at all. */
function ifThere<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch (error) {
    if (error instanceof Error && "code" in error) return undefined;
    throw error;
  }
}

function fileAt(path: string): Stats | undefined {
  const found = ifThere(() => statSync(path, { throwIfNoEntry: false }));
  return found?.isFile() ? found : undefined;
}

function smallFile(path: string): Buffer | undefined {
  return (fileAt(path)?.size ?? Infinity) <= maxInputBytes ? ifThere(() => readFileSync(path)) : undefined;
}

/** The paths in a text that begin at the root or in the home folder. */
function absolutePathsIn(text: string): string[] {
  const expanded = text.replaceAll(/^\s*(?:#|\/\/).*/gm, "").replaceAll(/(?:~|\$\{?HOME\}?"?)(?=\/)/g, homedir());
  return expanded.match(/(?<=^|[\s"'=(;&|<])\/[\w./@+-]{1,200}/gm) ?? [];
}

/** The files that a name with a variable may stand for, such as `$STAGE.env`. */
function computedPathsIn(text: string, folders: readonly string[]): string[] {
  const names = text.match(/(?<![\w./-])[\w./-]{0,100}\$\{?\w+\}?[\w-]{0,100}\.\w+/g) ?? [];
  const patterns = names.filter((name) => !name.startsWith("/")).map((name) => name.replace(/\$\{?\w+\}?/, "*"));
  return folders.flatMap((cwd) => globSync(patterns, { cwd }).map((path) => resolve(cwd, path)));
}

/** The scripts that a command runs, directly or through others, and every other path that it or they name. */
function reachedBy(command: Invocation, snapshot: ConfigSnapshot | undefined) {
  const files: Files = { get: (path) => snapshot?.get(path) ?? (installed.test(path) ? undefined : smallFile(path)) };
  const line = command.words.join(" ");
  const named = new Set([
    ...namedByCommand(command),
    ...absolutePathsIn(line),
    ...computedPathsIn(line, [command.folder]),
  ]);
  // The map grows while it is walked.
  const scripts = new Map(scriptsRunBy(command, files).map(({ path }) => [path, files.get(path)!]));
  for (const [script, bytes] of scripts) {
    if (installed.test(script) || !isRecordedScript(script, files)) continue;
    const text = bytes.length > maxInputBytes ? "" : String(bytes);
    for (const path of computedPathsIn(text, [dirname(script), command.folder])) named.add(path);
    for (const path of [...namedByScript(script, command.folder, files), ...absolutePathsIn(text)]) {
      named.add(path);
      if (!scripts.has(path) && isRecordedScript(path, files)) scripts.set(path, files.get(path)!);
    }
  }
  return { scripts, others: [...named].filter((path) => !scripts.has(path) && !installed.test(path)) };
}

const digests = new WeakMap<readonly string[], string[]>();

/** The SHA-256 of each script that a command may run, as it was at the first call for these words. Paths don't count. */
export function reachedScriptDigests(command: Invocation, snapshot: ConfigSnapshot | undefined): string[] {
  return digests.getOrInsertComputed(command.words, () =>
    [...reachedBy(command, snapshot).scripts.values()].map((bytes) => hash("sha256", bytes)).sort(),
  );
}

/** Stamps that change with a file's content, by path. */
export type FileStamps = Readonly<Record<string, string>>;

function stampOf(path: string): string | undefined {
  const [bytes, found] = [smallFile(path), fileAt(path)];
  // A stamp goes into the journal, so it is too short to confirm a guessed password.
  return bytes ? hash("sha256", bytes).slice(0, 5) : found && `${found.size} ${found.mtimeMs}`;
}

/** The data files that both `run` and one of the others name, and which may therefore say what the target is. */
export function stampSharedInputs(
  run: Invocation,
  others: readonly Invocation[],
  snapshot: ConfigSnapshot | undefined,
): FileStamps {
  const shared = new Set(others.flatMap((one) => reachedBy(one, snapshot).others));
  const paths = reachedBy(run, snapshot).others.filter((path) => shared.has(path));
  return Object.fromEntries(paths.map((path) => [path, stampOf(path)]).filter(([, stamp]) => stamp !== undefined));
}

/** The files among these that are as they were stamped, and those that have other content now. */
export function compareStamps(stamps: FileStamps): { readonly same: FileStamps; readonly edited: readonly string[] } {
  const found = Object.entries(stamps).map(([path, stamp]) => ({ path, stamp, now: stampOf(path) }));
  return {
    same: Object.fromEntries(found.filter(({ stamp, now }) => now === stamp).map(({ path, stamp }) => [path, stamp])),
    edited: found.filter(({ stamp, now }) => now !== undefined && now !== stamp).map(({ path }) => path),
  };
}
