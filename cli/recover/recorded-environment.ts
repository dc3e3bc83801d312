// Undoing uses the environment from a run's snapshot, as the file may have been edited or deleted since.
import { basename, resolve } from "node:path";
import type { Environment } from "../../runner/environment/index.ts";
import { savedSnapshots, snapshotOfRun } from "../../runner/recovery/index.ts";
import { chooseEnvironment, isBadEnvironment, type EnvironmentSource } from "../platform/environment-file.ts";
import { ignoreError } from "../../runner/core/index.ts";

/** The environment that a run began with, or undefined if this machine has no snapshot of it. */
export function recordedEnvironment(folder: string): EnvironmentSource | undefined {
  const saved = snapshotOfRun(folder, process.env);
  return saved && { env: saved.environmentFile, snapshot: saved.load() };
}

/** If `--env` names a file that is invalid or gone, the snapshot of the newest unfinished run that used it stands in. */
export async function withRecordedEnvironment<T extends EnvironmentSource>(options: T): Promise<T> {
  const { env } = options;
  const saved = env && savedSnapshots(process.env).find(({ environmentFile }) => environmentFile === resolve(env));
  if (!saved) return options;
  const current = await ignoreError(isBadEnvironment, chooseEnvironment(options, "name"));
  return current ? options : { ...options, snapshot: saved.load() };
}

/** The environment that a run began with, by the run's name. It is only for comparing, so it may lack its secrets. */
export async function environmentOfRun(run: string): Promise<Environment | undefined> {
  const saved = savedSnapshots(process.env).find(({ folder }) => basename(folder) === run);
  if (!saved) return undefined;
  try {
    return (await chooseEnvironment({ env: saved.environmentFile, snapshot: saved.load() }, "name"))!.environment;
  } catch (error) {
    // A snapshot that has become invalid must not keep a sweep from undoing.
    if (!isBadEnvironment(error)) throw error;
    return undefined;
  }
}
