// The files that an environment names are part of its snapshot.
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { delimiter, dirname, join, resolve, sep } from "node:path";
import { pathInSnapshot, type ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import { FileRefused, readText, textOf } from "../../scenarios/read-file.ts";
import { copiesFolder, privateFolder } from "../core/index.ts";
import { isScript, isScriptName } from "./command-settings.ts";
import { settingsIn } from "./declared.ts";
import type { Environment } from "./environment.ts";

type Variables = NodeJS.ProcessEnv;

export const maxRecordedBytes = 64 * 1024 * 1024;

/** Keyed by `limits`, which survives shallow copies of an environment. */
const snapshots = new WeakMap<object, ConfigSnapshot>();

/** The snapshot that an environment was read through. One that a program has built has none. */
export function snapshotOf({ limits }: Pick<Environment, "limits">): ConfigSnapshot | undefined {
  return snapshots.get(limits);
}

/** Whether a file is where a checkout or a CI job may replace it. */
export function isInWorkspace(path: string, environmentFile: string): boolean {
  const isBelow = (folder: string): boolean => resolve(path).startsWith(resolve(folder) + sep);
  return [".", dirname(environmentFile)].some(isBelow);
}

/**
 * Adds the files that decide what a run does and where: the scripts of commands, the scripts beside those, and the
 * kubeconfig and ssh configuration. Keys, certificates and tokens are left out, because they are renewed.
 */
export async function recordFiles(environment: Environment, file: string, snapshot: ConfigSnapshot): Promise<void> {
  snapshots.set(environment.limits, snapshot);
  const paths = new Set<string>();
  const addScripts = async (words: readonly string[], folder: string): Promise<void> => {
    for (const [index, word] of words.entries()) {
      const path = resolve(folder, word);
      if (index === 0 && !word.includes("/")) continue;
      const isOwn = isInWorkspace(path, file);
      if ((index === 0 && isOwn) || (await isScript(path))) paths.add(path);
      if (isOwn && paths.has(path)) for (const neighbour of scriptsIn(dirname(path))) paths.add(neighbour);
    }
  };
  const isOwnLogin = (path: string): boolean =>
    [".kube", ".ssh"].some((folder) => path.startsWith(join(homedir(), folder) + sep));
  for (const { declared, value } of settingsIn(environment)) {
    if (declared.is === "command") await addScripts(value as string[], dirname(file));
    if (declared.is !== "path" || !declared.format) continue;
    for (const path of String(value).split(delimiter))
      if (isInWorkspace(path, file) && !isOwnLogin(path)) paths.add(path);
  }
  for (const { run, undo = [], inForce = [], folder = "." } of Object.values(environment.commands ?? {}))
    for (const words of [run, undo, inForce]) await addScripts(words, folder);
  // Whoever needs a file that can't be read will report it.
  for (const path of paths) await unlessRefused(snapshot.read(path, maxRecordedBytes));
}

function scriptsIn(folder: string): string[] {
  try {
    return readdirSync(folder).flatMap((name) => (isScriptName(name) ? join(folder, name) : []));
  } catch (error) {
    // The folder is gone, or may be entered but not listed.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return [];
  }
}

export async function unlessRefused<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof FileRefused) return undefined;
    throw error;
  }
}

const savedFolders = new WeakMap<ConfigSnapshot, string>();

/** A folder that has all of the snapshot's files. One that is created here is removed when this process exits. */
export function savedSnapshot(snapshot: ConfigSnapshot, variables: Variables): string {
  let folder = savedFolders.get(snapshot);
  if (folder === undefined) {
    // Beside the copies of runs, which are cleaned up after a month if their process was killed.
    const parent = copiesFolder(variables) ?? tmpdir();
    mkdirSync(parent, privateFolder);
    savedFolders.set(snapshot, (folder = mkdtempSync(join(parent, "snapshot-"))));
    if (toRemove.size === 0) process.once("exit", removeSavedSnapshots);
    toRemove.add(folder);
  }
  snapshot.save(folder);
  return folder;
}

const toRemove = new Set<string>();

/** For a process that takes one snapshot after another, such as a scheduler. */
export function removeSavedSnapshots(): void {
  for (const folder of toRemove) rmSync(folder, { recursive: true, force: true });
  toRemove.clear();
  process.off("exit", removeSavedSnapshots);
}

/** The path of a file's recorded copy, for a program that reads it again and again, as ssh does its configuration. */
export function recordedPath(path: string, snapshot: ConfigSnapshot | undefined, variables: Variables): string {
  return snapshot?.get(path) ? pathInSnapshot(savedSnapshot(snapshot, variables), path) : path;
}

const login = /((?:token|client-certificate-data|client-key-data|expiry|expires-on|password)["']?\s*:\s*)\S+/g;

/**
 * The recorded text of a kubeconfig, or its current text if only the logins in it have been renewed.
 * @throws FileRefused
 */
export async function recordedKubeconfig(
  path: string,
  limitBytes: number,
  snapshot: ConfigSnapshot | undefined,
): Promise<string> {
  const bytes = snapshot?.get(path);
  if (!bytes) return readText(path, limitBytes);
  const [recorded, current] = [textOf(bytes), await unlessRefused(readText(path, limitBytes))];
  return current?.replaceAll(login, "$1") === recorded.replaceAll(login, "$1") ? current : recorded;
}
