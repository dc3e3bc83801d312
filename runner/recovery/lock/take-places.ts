// Taking all places of a lock, as if they were one.
import { ExpectedError, ignoreError, messageOf, Refused } from "../../core/index.ts";
import type { AcquireInput } from "./acquire.ts";
import type { CampaignLock } from "./campaign.ts";
import { released } from "./holder.ts";
import { freeDeadLock, takeLock, type Lock, type LockInput } from "./lock.ts";
import { allPlacesOf, briefly, isRemnant, placesOf, type EnvironmentLock } from "./places.ts";
import { NoSuchPlace, type LockStore } from "./record.ts";

/** How long the previous holder of the first place may take to release the others. */
export const handOverMs = 18_000;

/**
 * Takes the places one after the other. Everybody uses the same order, so two who wait can't block each other.
 *
 * @throws what `take` throws; no place is held then
 */
export async function takeInOrder<Input extends AcquireInput, Held extends CampaignLock>(
  input: Input,
  take: (input: Input) => Promise<Held>,
): Promise<Held[]> {
  const { store: lock, clock, timeoutMs = 0, interrupt } = input;
  const untilMs = clock.now() + timeoutMs;
  const [first, ...further] = placesOf(lock);
  const own = { ...input, firstPlace: lock.key };
  const held = [await take({ ...own, store: first! })];
  const takeFurther = async (store: LockStore): Promise<void> => {
    const seen = await store.change((now) =>
      now && isRemnant(now, lock, clock) ? released({ ...now, displaced: undefined }, clock) : now,
    );
    const isHandedOver = seen !== undefined && seen.firstPlace === lock.key;
    const signals = [...(interrupt ? [interrupt] : []), ...held.map(({ ended }) => ended)];
    const leftMs = Math.max(Math.round(untilMs - clock.now()), isHandedOver ? handOverMs : 0);
    // A campaign holds neither a former place, nor one whose namespace was created after it began.
    const campaign = further.includes(store) && seen?.campaign ? input.campaign : undefined;
    held.push(await take({ ...own, store, campaign, timeoutMs: leftMs, interrupt: AbortSignal.any(signals) }));
  };
  try {
    for (const store of further) await ignoreError((error) => error instanceof NoSuchPlace, takeFurther(store));
    for (const store of await occupiedFormerPlaces(lock)) {
      await takeFurther(store);
      await held.pop()!.release();
    }
    return held;
  } catch (error) {
    await releaseInOrder(held, (one) => one.release(), input);
    throw error;
  }
}

async function occupiedFormerPlaces({ formerPlaces = [] }: EnvironmentLock): Promise<LockStore[]> {
  const records = await Promise.all(formerPlaces.map((place) => place.read()));
  return formerPlaces.filter((_, index) => records[index] !== undefined);
}

/**
 * Takes the places over from a dead run. A place on the platform that can't be reached is left out, as the fault that
 * is to be undone may be the reason.
 *
 * @throws Refused if a place has a live holder; no place is held then
 */
export async function takeOverAll(input: LockInput): Promise<Lock> {
  const { store: lock, run, clock, note } = input;
  const unreached: LockStore[] = [];
  const takeOver = async (store: LockStore): Promise<Lock | undefined> => {
    try {
      if (lock.formerPlaces?.includes(store) && !(await store.read())) return undefined;
      return await takeLock({ ...input, store, firstPlace: lock.key });
    } catch (error) {
      if (error instanceof NoSuchPlace) return undefined;
      if (!store.isOnPlatform || error instanceof Refused || !(error instanceof ExpectedError)) throw error;
      note?.({ code: "lock-unreadable", where: store.where, why: messageOf(error) });
      unreached.push(store);
      return undefined;
    }
  };
  const [first, ...others] = allPlacesOf(lock);
  const ofFirst = takeOver(first!);
  // A sweep doesn't know that the run is dead until the first place has shown it. An undo must not wait for that.
  if (!input.undoing) await ofFirst;
  const results = await Promise.allSettled([ofFirst, ...others.map(takeOver)]);
  const taken = asOneLock(
    results.flatMap((one) => (one.status === "fulfilled" && one.value ? [one.value] : [])),
    input,
  );
  const failure = results.find((one) => one.status === "rejected");
  if (failure) {
    // Nothing has been undone, so the places that were taken must go on naming the dead run.
    await (input.undoing ? taken.leave() : taken.release());
    throw failure.reason;
  }
  const free = (store: LockStore): Promise<void> =>
    freeDeadLock(store, run, clock).catch((error: unknown) =>
      note?.({ code: "lock-unreadable", where: store.where, why: messageOf(error) }),
    );
  return {
    ...taken,
    // The undo may have brought the platform back.
    release: async (isAllUndone) =>
      void (await Promise.all([taken.release(isAllUndone), ...(input.undoing ? unreached.map(free) : [])])),
  };
}

export function asOneLock(locks: readonly Lock[], input: Pick<AcquireInput, "clock">): Lock {
  const all = async (call: (lock: Lock) => Promise<void>): Promise<void> => void (await Promise.all(locks.map(call)));
  return {
    ended: AbortSignal.any(locks.map(({ ended }) => ended)),
    renew: (signal, hasInjected) => all((lock) => lock.renew(signal, hasInjected)),
    mayBreak: (untagged) => all((lock) => lock.mayBreak(untagged)),
    failedToUndo: () => locks.forEach((lock) => lock.failedToUndo()),
    release: (isAllUndone) => releaseInOrder(locks, (lock) => lock.release(isAllUndone), input),
    leave: () => all((lock) => lock.leave()),
  };
}

/** The first place goes last if the others answer, so that all are free once `stop` has returned. */
export async function releaseInOrder<Held>(
  [first, ...further]: readonly Held[],
  release: (held: Held) => Promise<void>,
  { clock }: Pick<AcquireInput, "clock">,
): Promise<void> {
  const others = Promise.all(further.map(release));
  if (further.length > 0) await briefly(others, clock);
  await Promise.all([others, first && release(first)]);
}
