import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { relative } from "node:path";
import { ExpectedError } from "../../runner/core/index.ts";
import { platformKey } from "../../runner/environment/index.ts";
import { lockName, type LockRecord, type LockStore } from "../../runner/recovery/index.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { usualEnvironmentFile } from "../options.ts";

export interface Held {
  readonly store: Pick<LockStore, "where">;
  readonly record: Pick<LockRecord, "folder" | "host">;
}

/**
 * Tells whether a run belongs to this working directory: its records are kept below it, or it is on the platform of its
 * environment file.
 *
 * @param folders further folders where runs are kept
 */
export async function ownRuns(...folders: readonly string[]): Promise<(held: Held) => boolean> {
  const lock = await lockHere();
  return ({ store, record }) =>
    isBelow(record, process.cwd(), ...folders) || (lock !== undefined && store.where.endsWith(lock));
}

/** Whether its records are below one of these folders of this machine. */
export function isBelow({ folder, host }: Held["record"], ...folders: readonly string[]): boolean {
  return host === hostname() && folders.some((one) => !relative(one, folder).startsWith(".."));
}

async function lockHere(): Promise<string | undefined> {
  if (!existsSync(usualEnvironmentFile)) return undefined;
  try {
    const chosen = await chooseEnvironment({ env: usualEnvironmentFile });
    return chosen && lockName(platformKey(chosen.environment));
  } catch (error) {
    // A mistake in the file must not keep anybody from stopping a run.
    if (error instanceof ExpectedError) return undefined;
    throw error;
  }
}
