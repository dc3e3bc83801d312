// A lock that is kept elsewhere is held twice. Its places keep other machines out; its counterpart on this machine
// lets `stop`, the watchdog and `recover` work here while they are down.
import { ignoreError, messageOf, Refused, time, withDeadline, type Clock } from "../../core/index.ts";
import type { AcquireInput } from "./acquire.ts";
import { takeCampaignLock as takeOneForCampaign, type CampaignLock } from "./campaign.ts";
import { Stopped } from "./heartbeat.ts";
import { isAlive, isBetweenRuns, released } from "./holder.ts";
import { freeDeadLock as freeOne, takeLock as takeOne, type Lock, type LockInput } from "./lock.ts";
import { whyNot } from "./obstacle.ts";
import { allPlacesOf, briefly, type EnvironmentLock } from "./places.ts";
import { endsAt, lastsMs, NoSuchPlace, type LockStore } from "./record.ts";
import { asOneLock, handOverMs, releaseInOrder, takeInOrder, takeOverAll } from "./take-places.ts";

/** Longer than a call that hangs, so that one more is made if the store is back. */
const releaseTimeoutMs = 18_000;
/** Leaves time to undo before others may take the lock. */
const maxUnrenewedMs = lastsMs - 15_000;

/** Whether a held lock can be changed without delay. A store that is full or read-only still answers reads. */
export async function isResponsive(store: LockStore, clock: Clock): Promise<boolean> {
  const rewrite = store.change((held) => held && { ...held });
  return (await briefly(rewrite, clock)) === undefined;
}

/** Takes an environment's lock, wherever it is kept: see {@link takeOne}. */
export async function takeLock(input: LockInput): Promise<Lock> {
  const { local } = input.store;
  if (!local) return input.restoring ? takeOverAll(input) : asOneLock(await takeInOrder(input, takeOne), input);
  if (input.undoing) return takeToUndo(input, local);
  if (input.restoring) return takeToSweep(input, local);
  const [shared, here] = await takeBoth(input, local, takeUntilExpiry, takeOne);
  const lock = asOneLock(shared, input);
  const failedToUndo = (): void => [lock, here].forEach((one) => one.failedToUndo());
  return {
    ...asOne(Promise.resolve(lock), here, input),
    ended: AbortSignal.any([lock.ended, here.ended]),
    failedToUndo,
  };
}

/** Takes it for a series of runs: see {@link takeOneForCampaign}. */
export async function takeCampaignLock(input: Parameters<typeof takeOneForCampaign>[0]): Promise<CampaignLock> {
  const { local } = input.store;
  const [shared, here] = local
    ? await takeBoth(input, local, takeOneForCampaign)
    : [await takeInOrder(input, takeOneForCampaign)];
  return {
    ended: AbortSignal.any([...shared, ...(here ? [here] : [])].map(({ ended }) => ended)),
    release(isUndone) {
      const inPlaces = releaseInOrder(shared, (one) => one.release(isUndone), input);
      return here ? releaseBoth(inPlaces, () => here.release(isUndone), input) : inPlaces;
    },
  };
}

/** Releases the lock that a run died holding. Does nothing if another run holds it, or this one is still alive. */
export async function freeDeadLock(lock: EnvironmentLock, run: string, clock: Clock): Promise<void> {
  if (lock.local) await freeOne(lock.local, run, clock);
  const results = await Promise.allSettled(
    allPlacesOf(lock).map((place) => ignoreError((error) => error instanceof NoSuchPlace, freeOne(place, run, clock))),
  );
  const failure = results.find((one) => one.status === "rejected");
  if (failure) throw failure.reason;
}

async function takeBoth<Input extends AcquireInput, Held extends CampaignLock>(
  input: Input,
  local: LockStore,
  take: (input: Input) => Promise<Held>,
  takeHere = take,
): Promise<[shared: Held[], here: Held]> {
  const shared = await takeInOrder(input, take);
  try {
    // The places have decided that no dead run is in the way: it may have been swept from another machine.
    await forgetDead(local, input.clock);
    // The previous holder releases this one last.
    return [shared, await takeHere({ ...input, store: local, timeoutMs: handOverMs, onWait: () => {} })];
  } catch (error) {
    await releaseInOrder(shared, (one) => one.release(), input);
    throw error;
  }
}

async function forgetDead(local: LockStore, clock: Clock): Promise<void> {
  await local.change((held) =>
    held && !held.vacant && !isAlive(held, clock) ? released({ ...held, displaced: undefined }, clock) : held,
  );
}

/** A run that is alive on this machine may be the very reason why its places don't answer. */
async function takeToSweep(input: LockInput, local: LockStore): Promise<Lock> {
  const { clock, words } = input;
  const here = await local.read();
  if (here && !isBetweenRuns(here) && isAlive(here, clock))
    throw new Refused([words.obstacle(whyNot(here, input.store, clock))]);
  const lock = await takeOverAll(input);
  return {
    ...lock,
    async release(isAllUndone) {
      await lock.release(isAllUndone);
      if (isAllUndone)
        await forgetDead(local, clock).catch((error: unknown) => noteStays({ ...input, store: local }, error));
    },
  };
}

/** The local lock shows that the run is dead, and keeps a second recovery out. */
async function takeToUndo(input: LockInput, local: LockStore): Promise<Lock> {
  const { store, run, clock } = input;
  const last = await local.read();
  // Until its lock expires, no other run can have started. After that, a store that answers may still object.
  const isExclusive = last?.run === run && clock.wall() < endsAt(last);
  const withoutIt = (error: unknown): undefined =>
    void input.note?.({ code: "lock-unreadable", where: store.where, why: messageOf(error) });
  const early = isExclusive ? undefined : takeOverAll(input);
  const objection = early && (await briefly(early, clock));
  if (objection instanceof Refused) throw objection;
  const shared = early?.catch(withoutIt);
  try {
    const here = await takeOne({ ...input, store: local });
    return asOne(shared ?? takeOverAll(input).catch(withoutIt), here, input);
  } catch (error) {
    if (shared)
      await briefly(
        shared.then((lock) => lock?.leave()),
        clock,
      );
    throw error;
  }
}

/** @param shared may be slow to come; undefined if it could not be taken */
function asOne(shared: Promise<Lock | undefined>, here: Lock, input: LockInput): Lock {
  const { store, run, clock } = input;
  return {
    ended: here.ended,
    async renew(signal, hasInjected) {
      const taken = await shared;
      await Promise.all([taken?.renew(signal, hasInjected), here.renew(signal)]);
    },
    async mayBreak(untagged) {
      await (await shared)?.mayBreak(untagged);
      await here.mayBreak(untagged);
    },
    failedToUndo: () => here.failedToUndo(),
    release(isAllUndone) {
      // The undo may have brought the store back.
      const inStore = shared.then((lock) => (lock ? lock.release(isAllUndone) : freeDeadLock(store, run, clock)));
      return releaseBoth(inStore, () => here.release(isAllUndone), input);
    },
    async leave() {
      // The next attempt to undo is waiting, and a lock that is never left keeps others out just as well.
      await briefly(
        shared.then((lock) => lock?.leave()),
        clock,
      );
      await here.leave();
    },
  };
}

/** The store's goes first if it can, so that a run may start as soon as `stop` has returned. */
async function releaseBoth(inStore: Promise<void>, here: () => Promise<void>, input: AcquireInput): Promise<void> {
  await briefly(inStore, input.clock);
  await here();
  await withDeadline(input.clock, releaseTimeoutMs, "the store", () => inStore).catch((error: unknown) =>
    noteStays(input, error),
  );
}

function noteStays({ store, note }: AcquireInput, error: unknown): void {
  note?.({ code: "lock-stays", where: store.where, why: messageOf(error), withinMs: lastsMs });
}

/** A place on the platform may be down because of the run's own fault, so losing touch with it ends no run. */
async function takeUntilExpiry(input: LockInput): Promise<Lock> {
  if (input.store.isOnPlatform) return takeOne(input);
  const expiry = watchRenewals(input);
  try {
    const lock = await takeOne({ ...input, store: expiry.store });
    return {
      ...lock,
      ended: AbortSignal.any([lock.ended, expiry.signal]),
      release: (isAllUndone) => (expiry.stop(), lock.release(isAllUndone)),
      leave: () => (expiry.stop(), lock.leave()),
    };
  } catch (error) {
    expiry.stop();
    throw error;
  }
}

/**
 * Ends a run that can't renew its lock. Others may still reach the store: they would take the run for dead, and start
 * their own or sweep its faults away, and their `stop` wouldn't be heard.
 */
function watchRenewals({ store, run, clock }: LockInput) {
  const expired = new AbortController();
  const expire = (): void =>
    expired.abort(
      // Not about a run: its lock.
      new Stopped(`${store.where} could not be renewed for ${time(maxUnrenewedMs)}, and is about to expire`),
    );
  let cancel = (): void => {};
  let renewed: string | undefined;
  let isStopped = false;
  const change: LockStore["change"] = async (decide) => {
    const startMs = clock.now();
    const held = await store.change(decide);
    if (!isStopped && held?.run === run && held.renewed !== renewed) {
      renewed = held.renewed;
      cancel();
      cancel = clock.schedule(startMs + maxUnrenewedMs, expire);
    }
    return held;
  };
  const stop = (): void => {
    isStopped = true;
    cancel();
  };
  return { store: { ...store, change }, signal: expired.signal, stop };
}
