// Commands run the scripts of their snapshot. A script runs in place while it is unchanged. Scripts often find other
// files by their own location, so the recorded version of one that has changed is put beside it while it runs.
import { hash, randomUUID } from "node:crypto";
import { accessSync, constants, existsSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, extname, join, relative, resolve } from "node:path";
import type { ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import { readWhole } from "../../scenarios/read-file.ts";
import { writtenIn } from "../../scenarios/schema.ts";
import { hashOf } from "../core/index.ts";
import { isScriptName, type CommandSettings } from "./command-settings.ts";
import type { Environment } from "./environment.ts";
import { recordedPath, snapshotOf, unlessRefused } from "./recorded-files.ts";

interface Invocation {
  readonly words: readonly string[];
  readonly folder: string;
}

/** To these programs a script is only data, and may be the very file that a fault changes or removes. */
const fileTools =
  /^(?:cat|chmod|chown|cmp|cp|diff|git|[ef]?grep|install|ln|ls|mv|patch|rm|rsync|sed|stat|test|touch|truncate|\[)$/;

/** The recorded scripts that a command executes, by their position among its words. */
function scriptsRunBy({ words, folder }: Invocation, snapshot: ConfigSnapshot): Map<number, string> {
  const scripts = new Map<number, string>();
  for (const [index, word] of words.entries()) {
    const path = resolve(folder, word);
    const bytes = snapshot.get(path);
    if (!bytes && fileTools.test(basename(word))) break;
    const isRun = index === 0 ? word.includes("/") : isScriptName(word) || bytes?.toString("latin1", 0, 2) === "#!";
    if (bytes && isRun) scripts.set(index, path);
  }
  return scripts;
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

/** Where the recorded version of a script can run. If a neighbour has changed, only the snapshot's folder has both. */
async function placeFor(script: string, snapshot: ConfigSnapshot): Promise<"original" | "beside" | "snapshot"> {
  const isUnchanged = async (path: string): Promise<boolean> => {
    const recorded = snapshot.get(path)!;
    return (await unlessRefused(readWhole(path, recorded.length)))?.equals(recorded) ?? false;
  };
  for (const neighbour of neighboursUsedBy(script, snapshot)) if (!(await isUnchanged(neighbour))) return "snapshot";
  if (await isUnchanged(script)) return "original";
  return isWritable(dirname(script)) ? "beside" : "snapshot";
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    // It is gone, read-only or somebody else's.
    return false;
  }
}

/** Calls `run` with the command's words, in which each script that has changed is replaced by its recorded version. */
export async function withRecordedScripts<T>(
  command: Invocation,
  { snapshot, variables }: { readonly snapshot?: ConfigSnapshot | undefined; readonly variables: NodeJS.ProcessEnv },
  run: (words: readonly string[]) => Promise<T>,
): Promise<T> {
  if (!snapshot) return run(command.words);
  const words = [...command.words];
  const temporary: string[] = [];
  try {
    for (const [index, script] of scriptsRunBy(command, snapshot)) {
      const place = await placeFor(script, snapshot);
      if (place === "snapshot") words[index] = recordedPath(script, snapshot, variables);
      if (place !== "beside") continue;
      const copy = join(dirname(script), `.firedrill-${randomUUID().slice(0, 8)}-${basename(script)}`);
      temporary.push(copy);
      writeFileSync(copy, snapshot.get(script)!, { flag: "wx", mode: 0o700 });
      words[index] = copy;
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
  for (const script of scriptsRunBy(command, snapshot).values()) {
    const usesLocation = existsSync(script) && ownLocation.test(String(snapshot.get(script)));
    if (usesLocation && (await placeFor(script, snapshot)) === "snapshot") return script;
  }
  return undefined;
}

/**
 * Identifies what undoes a command and verifies that: the words, the folder, and the scripts that they execute or may
 * load. It is the same in every checkout. Undefined without an undo, or if the environment wasn't read from a file.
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
      const script = scripts.get(index);
      if (script === undefined) return index === 0 ? basename(word) : word;
      return [script, ...neighboursUsedBy(script, snapshot).sort()].map((path) => hash("sha256", snapshot.get(path)!));
    });
  });
  return hashOf([parts, relative(dirname(file), folder)]).slice(0, 16);
}
