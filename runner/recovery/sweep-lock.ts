import { ExpectedError, messageOf, Refused, type Clock } from "../core/index.ts";
import { isOver, seemsAlive } from "./lock/holder.ts";
import type { Lock, LockInput } from "./lock/lock.ts";
import { whyNot } from "./lock/obstacle.ts";
import { briefly, placesOf } from "./lock/places.ts";
import { takeLock } from "./lock/shared-lock.ts";
import { brokenBy, untaggedBy, type LockRecord, type LockStore } from "./lock/record.ts";
import { previewSweep, type SweepInput, type SweepScope, type Swept } from "./sweep.ts";

/** A sweep is not a run, but holds the lock like one, under a name that starts with this. */
export const sweepPrefix = "sweep-";

interface SweepLock extends Pick<Lock, "release"> {
  /** Faults of the dead runs behind the lock that no search finds. */
  readonly untagged: ReturnType<typeof untaggedBy>;
  readonly died: ReturnType<typeof brokenBy>;
}

type SweepLockInput = SweepScope & Pick<SweepInput, "note"> & Pick<LockInput, "store" | "run" | "folder" | "words">;

/**
 * Takes the lock for a sweep. A sweep of expired faults runs from a timer, so it stays out of the way of runs: it only
 * takes the lock if a fault or the lock itself has expired, and does without one whose store is down.
 *
 * @returns the result instead, if there is nothing to do
 * @throws Refused while the holder is alive: it must restore what it broke itself
 */
export async function lockForSweep(input: SweepLockInput): Promise<SweepLock | { readonly idle: Swept }> {
  const { store, clock, note } = input;
  if (!input.expiredOnly) return takeOverEvenIfDown(input);
  const { found, ...rest } = await previewSweep(input);
  const idle = { ...rest, undone: [] };
  const retrying = {
    ...input,
    store: {
      ...withRetries(store, clock),
      places: placesOf(store).map((place) => withRetries(place, clock)),
      formerPlaces: (store.formerPlaces ?? []).map((place) => withRetries(place, clock)),
    },
  };
  let held: LockRecord | undefined;
  try {
    held = await retrying.store.read();
    if (found.length > 0) return await takeOver(retrying, held);
    if (held === undefined) return { idle };
    // A live run's fault may be the very reason why part of the platform can't be searched.
    if (!isOver(held, clock))
      return { idle: { ...idle, forHuman: idle.forHuman.filter(({ code }) => code !== "not-searched") } };
    return idle.notDue?.length ? { idle } : await takeOver(retrying, held);
  } catch (error) {
    if (held && seemsAlive(held, clock) && !(error instanceof Refused))
      throw new Refused([input.words.obstacle(whyNot(held, store, clock))]);
    if (!(error instanceof Refused)) note({ code: "no-lock", where: store.where, why: messageOf(error) });
    if (found.length === 0) return { idle };
    if (error instanceof Refused) throw error;
    return { untagged: [], died: [], release: async () => {} };
  }
}

/** The fault that is to be swept away may have taken down the platform that keeps the lock. */
async function takeOverEvenIfDown(input: SweepLockInput): Promise<SweepLock> {
  const { store, clock } = input;
  let held: LockRecord | undefined;
  try {
    held = await store.read();
  } catch (error) {
    if (!(error instanceof ExpectedError) || !placesOf(store).some(({ isOnPlatform }) => isOnPlatform)) throw error;
    const lock = await takeOver(input, await store.local?.read());
    // If the platform has come back meanwhile, the lock was taken from a run that this machine may not know.
    await briefly(
      store.read().then((now) => (held = now)),
      clock,
    );
    return held ? { ...lock, ...behind(held) } : lock;
  }
  return takeOver(input, held);
}

const maxReads = 5;
const retryForMs = 10_000;

/** One lost answer is no outage, and only the lock protects a live run from a timer whose clock is ahead. */
function withRetries(store: LockStore, clock: Clock): LockStore {
  return { ...store, read: () => readWithRetries(store, clock) };
}

async function readWithRetries(store: LockStore, clock: Clock): Promise<LockRecord | undefined> {
  const untilMs = clock.now() + retryForMs;
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await store.read();
    } catch (error) {
      if (attempt === maxReads || clock.now() > untilMs) throw error;
    }
  }
}

async function takeOver(
  { world: { environment }, store, run, folder, clock, words }: SweepLockInput,
  held: LockRecord | undefined,
): Promise<SweepLock> {
  const others = store.others?.();
  if (others?.isAtWork) throw new Refused([others.says]);
  const lock = await takeLock({ environment, store, run, folder, clock, words, restoring: true });
  return { release: (isAllUndone) => lock.release(isAllUndone), ...behind(held) };
}

/** The dead runs that a sweep would take the lock from. Changes nothing. */
export async function deadHolders(store: LockStore, clock: Clock): Promise<SweepLock["died"]> {
  return behind(await store.read()).died.filter((record) => !seemsAlive(record, clock));
}

function behind(held: LockRecord | undefined): Omit<SweepLock, "release"> {
  return {
    untagged: held ? untaggedBy(held) : [],
    died: held ? brokenBy(held).filter(({ run: dead }) => !dead.startsWith(sweepPrefix)) : [],
  };
}
