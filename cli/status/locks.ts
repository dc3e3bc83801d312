import { recoveryWords } from "../../reports/words/left-runs.ts";
import { lockWords, type LockState } from "../../reports/words/status.ts";
import { advice, exitCodes, ExpectedError, realClock } from "../../runner/core/index.ts";
import {
  allPlacesOf,
  breakLock,
  endsAt,
  holdText,
  isLocal,
  isOver,
  type LockRecord,
  type LockStore,
} from "../../runner/recovery/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { heldLocks, lives, locksAndHolds, withStores } from "../platform/locks.ts";
import type { OptionsOf } from "../options.ts";
import type { status } from "./command.ts";
import { onlyHereText, shownHolds } from "./holds.ts";
import { requireNoneInForce } from "./still-in-force.ts";
import { print, printJson, warn } from "../terminal/output.ts";

/**
 * Shows who holds an environment's lock, or breaks it.
 * @throws Refused if the holder is alive, or a fault that only its lock records is still in force
 */
export async function locksCommand(options: OptionsOf<typeof status>): Promise<number> {
  const { breakLock: run } = options;
  if (run !== undefined) return withStores(options, (stores) => breakLockOf(run, stores, options));
  const { locks: held, holds, unread } = await locksAndHolds(options);
  for (const why of unread) warn(`warning: ${why}`);
  if (options.json)
    printJson(held.map(({ store, record }) => ({ ...record, where: store.where, state: stateOf(record) })));
  else if (held.length === 0) print(lockWords.none);
  else
    for (const { store, record } of held) print(lockWords.held(record, store.where, stateOf(record), endsAt(record)));
  for (const hold of shownHolds(holds)) {
    if (hold.isOnlyHere) (options.json ? warn : print)(`on hold: ${onlyHereText(hold)}`);
    else if (!options.json) print(`on hold: ${holdText(hold)}`);
  }
  return holds.some(({ onlyHere }) => onlyHere) ? exitCodes.inconclusive : exitCodes.held;
}

async function breakLockOf(
  run: string,
  stores: readonly LockStore[],
  options: OptionsOf<typeof status>,
): Promise<number> {
  const held = await heldLocks(stores);
  const one = held.find(({ record }) => record.run === run);
  if (!one) {
    const hint =
      meant(
        run,
        held.map(({ record }) => record.run),
      ) ?? `${advice("status --locks")} lists the current locks`;
    throw new ExpectedError(`run ${run} holds no lock here; ${hint}`);
  }
  const { where } = one.store;
  // `breakLock` refuses a live run with better advice.
  if (!isLocal(one.record) || !lives(one.record)) await requireNoneInForce(one.record, options);
  await breakLock(one.store, run, realClock, recoveryWords);
  for (const place of stores.flatMap(allPlacesOf).filter((other) => other !== one.store))
    if ((await place.read())?.run === run) await breakLock(place, run, realClock, recoveryWords);
  print(lockWords.broken(one.record, where));
  return exitCodes.held;
}

function stateOf(record: LockRecord): LockState {
  if (lives(record)) return "under way";
  return isOver(record, realClock) ? "over" : "died";
}
