// Commands run the scripts of their snapshot. A script runs in place while it is unchanged. Scripts often find other
// files by their own location, so the recorded version of one that has changed is put beside it while it runs.
import { hash, randomUUID } from "node:crypto";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, extname, join, relative, resolve } from "node:path";
import type { ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import { readWhole, textOf } from "../../scenarios/read-file.ts";
import { writtenIn } from "../../scenarios/schema.ts";
import { quoted } from "../../scenarios/shell.ts";
import { hashOf, isWritable, privateScript } from "../core/index.ts";
import {
  contentInGit,
  isKubeconfig,
  isRecordedScript,
  maxInputBytes,
  namedByCommand,
  recordedInputs,
  scriptsRunBy,
  type Invocation,
} from "./command-inputs.ts";
import { isScriptName, type CommandSettings } from "./command-settings.ts";
import type { Environment } from "./environment.ts";
import { reachedScriptDigests } from "./reached-files.ts";
import { recordedKubeconfig, recordedPath, snapshotOf, unlessRefused } from "./recorded-files.ts";

/**
 * Whether a recorded data file now has other settings. A fault may change a file too, and its undo then needs that very
 * file. So only two changes count: a checkout, after which the file equals git's index, and an edited kubeconfig.
 */
async function isReplaced(path: string, snapshot: ConfigSnapshot): Promise<boolean> {
  const recorded = snapshot.get(path)!;
  if (isRecordedScript(path, snapshot)) return false;
  const current = await unlessRefused(readWhole(path, maxInputBytes));
  if (!current || current.equals(recorded)) return false;
  if (isKubeconfig(recorded)) return (await recordedKubeconfig(path, maxInputBytes, snapshot)) !== textOf(current);
  return (await contentInGit(path))?.equals(current) ?? false;
}

/** The data files that a command or its scripts name, and that have been replaced since the snapshot was taken. */
export async function replacedInputs(command: Invocation, snapshot: ConfigSnapshot | undefined): Promise<string[]> {
  if (!snapshot) return [];
  const replaced: string[] = [];
  for (const path of recordedInputs(namedByCommand(command), command.folder, snapshot))
    if (await isReplaced(path, snapshot)) replaced.push(path);
  return replaced;
}

/** The recorded scripts beside this one that it mentions, directly or through another, and so may load. */
function neighboursUsedBy(script: string, snapshot: ConfigSnapshot): string[] {
  const neighbours = snapshot.filesIn(dirname(script)).filter(isScriptName);
  // The set grows while it is walked.
  const used = new Set([script]);
  for (const path of used)
    for (const neighbour of neighbours)
      if (snapshot.get(path)!.includes(basename(neighbour, extname(neighbour)))) used.add(neighbour);
  return [...used].slice(1);
}

/** Where the recorded version of a script can run. If a file that it uses has changed, only the snapshot's folder has both. */
async function placeFor(
  script: string,
  folder: string,
  snapshot: ConfigSnapshot,
): Promise<"original" | "beside" | "snapshot"> {
  const isUnchanged = async (path: string): Promise<boolean> => {
    const recorded = snapshot.get(path)!;
    return (await unlessRefused(readWhole(path, recorded.length)))?.equals(recorded) ?? false;
  };
  for (const neighbour of neighboursUsedBy(script, snapshot)) if (!(await isUnchanged(neighbour))) return "snapshot";
  for (const input of recordedInputs([script], folder, snapshot).slice(1))
    if (isRecordedScript(input, snapshot) ? !(await isUnchanged(input)) : await isReplaced(input, snapshot))
      return "snapshot";
  if (await isUnchanged(script)) return "original";
  return isWritable(dirname(script)) ? "beside" : "snapshot";
}

/** Calls `run` with the command's words, in which each script or input that has changed is replaced by its recorded version. */
export async function withRecordedScripts<T>(
  command: Invocation,
  { snapshot, variables }: { readonly snapshot?: ConfigSnapshot | undefined; readonly variables: NodeJS.ProcessEnv },
  run: (words: readonly string[]) => Promise<T>,
): Promise<T> {
  if (!snapshot) return run(command.words);
  const words = [...command.words];
  const temporary: string[] = [];
  try {
    for (const path of await replacedInputs(command, snapshot))
      for (const [index, word] of words.entries()) {
        const name = word.replace(/^-[\w-]+=/, "");
        if (resolve(command.folder, name) === path)
          words[index] = word.slice(0, -name.length) + recordedPath(path, snapshot, variables);
      }
    // From the end, so that a replacement doesn't move the names that are still to come.
    for (const { path: script, index, range, isInShellCode } of scriptsRunBy(command, snapshot).toReversed()) {
      const runFrom = (path: string): void => {
        const word = words[index]!;
        words[index] = word.slice(0, range[0]) + (isInShellCode ? quoted(path) : path) + word.slice(range[1]);
      };
      const place = await placeFor(script, command.folder, snapshot);
      if (place === "snapshot") runFrom(recordedPath(script, snapshot, variables));
      if (place !== "beside") continue;
      const copy = join(dirname(script), `.firedrill-${randomUUID().slice(0, 8)}-${basename(script)}`);
      temporary.push(copy);
      writeFileSync(copy, snapshot.get(script)!, { flag: "wx", ...privateScript });
      runFrom(copy);
    }
    return await run(words);
  } finally {
    for (const copy of temporary) rmSync(copy, { force: true });
  }
}

const ownLocation = /\$\{?0|BASH_SOURCE|__file__|__dir|__FILE__|import\.meta|argv\[[01]\]|FindBin/;

/** A script of this command that uses its own location, and now runs elsewhere although that location still exists. */
export async function displacedScript(
  command: Invocation,
  snapshot: ConfigSnapshot | undefined,
): Promise<string | undefined> {
  if (!snapshot) return undefined;
  for (const { path: script } of scriptsRunBy(command, snapshot)) {
    const usesLocation = existsSync(script) && ownLocation.test(String(snapshot.get(script)));
    if (usesLocation && (await placeFor(script, command.folder, snapshot)) === "snapshot") return script;
  }
  return undefined;
}

/**
 * Identifies what undoes a command and verifies that: the words, the folder, and the scripts that they execute or may
 * load. It is the same in every checkout. Undefined without an undo, or if the environment wasn't read from a file.
 *
 * It has two parts, joined by a hyphen. Earlier versions recorded only the first, so compare with `startsWith`.
 */
export function undoDigest(
  { undo, inForce = [], folder = "." }: CommandSettings,
  environment: Environment,
): string | undefined {
  const [snapshot, file] = [snapshotOf(environment), writtenIn(environment.limits)];
  if (!undo || !snapshot || file === undefined) return undefined;
  const parts = [undo, inForce].map((words) => {
    const scripts = scriptsRunBy({ words, folder }, snapshot);
    return words.map((word, index) => {
      const script = scripts.find((one) => one.index === index && !one.isInShellCode)?.path;
      if (script === undefined) return index === 0 ? basename(word) : word;
      return [script, ...neighboursUsedBy(script, snapshot).sort()].map((path) => hash("sha256", snapshot.get(path)!));
    });
  });
  // This part adds the scripts behind `sh -c`, and those in other folders.
  const reached = [undo, inForce].map((words) => reachedScriptDigests({ words, folder }, snapshot));
  return [[parts, relative(dirname(file), folder)], reached].map((part) => hashOf(part).slice(0, 16)).join("-");
}
