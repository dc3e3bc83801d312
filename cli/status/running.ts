import { stat } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { realClock } from "../../runner/core/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import { isAlive, isOver, NotBegun, readLeftRun, type LockRecord } from "../../runner/recovery/index.ts";
import { recordsIn, withStores } from "../platform/lock-stores.ts";
import { userName } from "../run/who-runs.ts";

/** Probe results are written every second or so: if a run is silent for this long, it or its machine is dead. */
const silentMs = 15_000;

/** Whether the holder of a lock is alive. One on another machine is only known by its renewals. */
export function lives(record: LockRecord): boolean {
  return isAlive(record, realClock) || (record.host !== hostname() && !isOver(record, realClock));
}

/** Whether the lock is held by a live run, as opposed to a process that undoes what the run left. */
export function isUnderWay(record: LockRecord): boolean {
  return lives(record) && !record.undoing && !record.left;
}

/**
 * Tells whether a run whose journal has no end is still going on: by its lock; where that isn't on this machine, or is
 * another user's, by its journal, which grows.
 *
 * @param more locks known in addition to those of this machine
 */
export async function runningNow(
  more: readonly LockRecord[] = [],
): Promise<(folder: string, run: string) => Promise<boolean>> {
  const records = [...more, ...(await withStores({}, recordsIn)).map(({ record }) => record)];
  return async (folder, run) => {
    const record = records.find((one) => one.run === run);
    if (record) return isUnderWay(record);
    const { mtimeMs } = await stat(join(folder, journalFileName));
    return Math.abs(realClock.wall() - mtimeMs) < silentMs && !(await wouldHoldLockHere(folder));
  };
}

async function wouldHoldLockHere(folder: string): Promise<boolean> {
  try {
    const { environment, by } = (await readLeftRun(folder)).started;
    return (
      environment.lock === undefined &&
      (by === undefined || (by.host === hostname() && by.user === userName(environment)))
    );
  } catch (error) {
    if (error instanceof NotBegun) return false;
    throw error;
  }
}
