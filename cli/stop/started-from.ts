// An environment file says where its lock is now. A run keeps the lock that it began with, so after the file has been
// edited or deleted, only this machine's records lead to it.
import { basename, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import {
  idsOf,
  isLocal,
  lockIdentities,
  locksOfMachine,
  savedSnapshots,
  type LockRecord,
  type LockStore,
} from "../../runner/recovery/index.ts";
import {
  chooseEnvironment,
  isBadEnvironment,
  type ChosenEnvironment,
  type EnvironmentSource,
} from "../platform/environment-file.ts";
import { withLockOf } from "../platform/locks.ts";
import { warn } from "../terminal/output.ts";

/** The named environment, or the error that makes its file unusable. Both are missing if none was named. */
export async function tryEnvironment(named: EnvironmentSource): Promise<{ chosen?: ChosenEnvironment; error?: Error }> {
  try {
    return { chosen: await chooseEnvironment(named, "lock") };
  } catch (error) {
    if (!isBadEnvironment(error) || named.env === undefined || named.lab !== undefined) throw error;
    return { error };
  }
}

export interface EarlierLock {
  /** Whether this holder is the one that led to the lock. Its run may have died long ago, and another taken over. */
  isOwnHolder(record: LockRecord): boolean;
  /** @param work gets the environment that the run began with, unless only this machine's part of the lock is known */
  withStore<T>(work: (store: LockStore, environment?: Environment) => Promise<T>): Promise<T>;
}

interface Search {
  readonly file: string;
  /** What the file says now, if it can be read. Its lock is left out. */
  readonly current?: Environment | undefined;
  /** Without a readable file, a run that is named counts whichever file it was started from. */
  readonly run?: string | undefined;
}

/** The locks that runs and campaigns on this machine took when they were started from a file. Uses no network. */
export async function earlierLocks({ file, current, run }: Search): Promise<EarlierLock[]> {
  const path = resolve(file);
  const isNamed = (ids: readonly string[]): boolean => !current && run !== undefined && ids.includes(run);
  const known = current ? [current] : [];
  const locks: EarlierLock[] = [];
  for (const { environmentFile: env, folder, load } of savedSnapshots(process.env)) {
    if (env !== path && !isNamed([basename(folder)])) continue;
    const { chosen } = await tryEnvironment({ env, snapshot: load() });
    // A lab's own lock is among this machine's.
    if (!chosen || chosen.environment.enter || known.some((one) => isSameLock(one, chosen.environment))) continue;
    known.push(chosen.environment);
    locks.push({
      isOwnHolder: (record) => idsOf(record).includes(basename(folder)) || (isLocal(record) && record.file === env),
      withStore: (work) => withLockOf(chosen, ([store], environment) => work(store!, environment)),
    });
  }
  // A campaign between two runs has no run's snapshot, and neither has a run that is still planning.
  const runs = new Set<string>();
  for (const store of locksOfMachine(process.env, realClock)) {
    if (known.flatMap(lockIdentities).some((name) => store.where.endsWith(name))) continue;
    const record = await readOrWarn(store);
    if (!record || runs.has(record.run) || (record.file !== path && !isNamed(idsOf(record)))) continue;
    runs.add(record.run);
    locks.push({ isOwnHolder: () => true, withStore: (work) => work(store) });
  }
  return locks;
}

function isSameLock(one: Environment, other: Environment): boolean {
  return isDeepStrictEqual(lockIdentities(one), lockIdentities(other));
}

/** Another environment's damaged lock must not keep this one from being stopped. */
async function readOrWarn(store: LockStore): Promise<LockRecord | undefined> {
  try {
    return await store.read();
  } catch (error) {
    if (!isBadEnvironment(error)) throw error;
    return void warn(`warning: ${error.message}`);
  }
}
