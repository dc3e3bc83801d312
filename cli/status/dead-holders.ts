import { statusWords } from "../../reports/words/status.ts";
import type { Broken } from "../../runner/campaigns/index.ts";
import { advice, realClock } from "../../runner/core/index.ts";
import { isOver, leftBy, type LockRecord, type LockStore } from "../../runner/recovery/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { lives } from "../platform/locks.ts";
import { wasStartedHere } from "../recover/vet-journal.ts";
import { hasEndedLab } from "./platform-check.ts";

/**
 * The dead holders of these locks, each with a command that works for this user. Once a lock has expired, it only
 * counts if its run's journal shows an open fault.
 *
 * @param hasPlatform there is an environment file to sweep with
 */
export async function diedWithLocks(
  locks: readonly { readonly store: LockStore; readonly record: LockRecord }[],
  hasPlatform: boolean,
): Promise<Broken[]> {
  const found: Broken[] = [];
  for (const { record, store } of locks.filter((one) => !lives(one.record))) {
    if (isOver(record, realClock) && !(hasPlatform && (await hasOpenFault(record, store)))) continue;
    const { run, folder } = record;
    // Somebody else's journal comes without its configuration.
    const isForeign = hasPlatform && !(await wasStartedHere({ folder, started: { run } }));
    found.push({
      what: statusWords.diedWithLock(record, store.where),
      todo: isForeign ? advice("recover --sweep") : `firedrill recover ${quoted(folder)}`,
    });
  }
  return found;
}

async function hasOpenFault(record: LockRecord, store: LockStore): Promise<boolean> {
  return (await leftBy(record, store)).some(
    (one) => one.code === "not-undone" && one.run.started.run === record.run && !hasEndedLab(one.run),
  );
}
