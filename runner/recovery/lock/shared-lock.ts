// A lock in a store is held twice. The store's keeps other machines out; the one on this machine lets `stop`, the
// watchdog and `recover` work here while the store is down.
import { messageOf, Refused, time, withDeadline, type Clock } from "../../core/index.ts";
import type { AcquireInput } from "./acquire.ts";
import { takeCampaignLock as takeOneForCampaign, type CampaignLock } from "./campaign.ts";
import { Stopped } from "./heartbeat.ts";
import { isAlive, released } from "./holder.ts";
import { freeDeadLock as freeOne, takeLock as takeOne, type Lock, type LockInput } from "./lock.ts";
import { endsAt, lastsMs, type LockStore } from "./record.ts";

export interface SharedLockStore extends LockStore {
  readonly local: LockStore;
}

/** The longest that anything urgent waits for a store. */
const graceMs = 2_000;
/** Longer than a call that hangs, so that one more is made if the store is back. */
const releaseTimeoutMs = 18_000;
/** Leaves time to undo before others may take the lock. */
const maxUnrenewedMs = lastsMs - 15_000;

/** Its counterpart on this machine, if it is a lock in a store. */
export function localLockOf(store: LockStore | SharedLockStore): LockStore | undefined {
  return "local" in store ? store.local : undefined;
}

/** Whether a held lock can be changed without delay. A store that is full or read-only still answers reads. */
export async function isResponsive(store: LockStore, clock: Clock): Promise<boolean> {
  const rewrite = store.change((held) => held && { ...held });
  return (await briefly(rewrite, clock)) === undefined;
}

/** Takes an environment's lock, wherever it is kept: see {@link takeOne}. */
export async function takeLock(input: LockInput): Promise<Lock> {
  const local = localLockOf(input.store);
  if (!local) return takeOne(input);
  if (input.undoing) return takeToUndo(input, local);
  if (input.restoring) {
    const lock = await takeOne(input);
    return { ...lock, release: (isAllUndone) => releaseAfterSweep(lock, local, isAllUndone, input) };
  }
  const expiry = watchRenewals(input);
  try {
    const [shared, here] = await takeBoth({ ...input, store: expiry.store }, local, takeOne);
    const ended = AbortSignal.any([shared.ended, here.ended, expiry.signal]);
    const failedToUndo = (): void => [shared, here].forEach((lock) => lock.failedToUndo());
    return { ...asOne(Promise.resolve(shared), here, input, expiry.stop), ended, failedToUndo };
  } catch (error) {
    expiry.stop();
    throw error;
  }
}

/** Takes it for a series of runs: see {@link takeOneForCampaign}. */
export async function takeCampaignLock(input: Parameters<typeof takeOneForCampaign>[0]): Promise<CampaignLock> {
  const local = localLockOf(input.store);
  if (!local) return takeOneForCampaign(input);
  const [shared, here] = await takeBoth(input, local, takeOneForCampaign);
  return {
    ended: AbortSignal.any([shared.ended, here.ended]),
    release: (isUndone) => releaseBoth(shared.release(isUndone), () => here.release(isUndone), input),
  };
}

/** Releases the lock that a run died holding. Does nothing if another run holds it, or this one is still alive. */
export async function freeDeadLock(store: LockStore, run: string, clock: Clock): Promise<void> {
  const local = localLockOf(store);
  if (local) await freeOne(local, run, clock);
  await freeOne(store, run, clock);
}

async function takeBoth<Input extends AcquireInput, Held extends CampaignLock>(
  input: Input,
  local: LockStore,
  take: (input: Input) => Promise<Held>,
): Promise<[shared: Held, here: Held]> {
  const shared = await take(input);
  try {
    // The store has decided that no dead run is in the way: it may have been swept from another machine.
    await forgetDead(local, input.clock);
    // The previous holder releases this one last.
    return [shared, await take({ ...input, store: local, timeoutMs: releaseTimeoutMs, onWait: () => {} })];
  } catch (error) {
    await shared.release();
    throw error;
  }
}

async function forgetDead(local: LockStore, clock: Clock): Promise<void> {
  await local.change((held) =>
    held && !held.vacant && !isAlive(held, clock) ? released({ ...held, displaced: undefined }, clock) : held,
  );
}

async function releaseAfterSweep(
  lock: Lock,
  local: LockStore,
  isAllUndone: boolean | undefined,
  input: LockInput,
): Promise<void> {
  await lock.release(isAllUndone);
  if (isAllUndone)
    await forgetDead(local, input.clock).catch((error: unknown) => noteStays({ ...input, store: local }, error));
}

/** The local lock shows that the run is dead, and keeps a second recovery out. */
async function takeToUndo(input: LockInput, local: LockStore): Promise<Lock> {
  const { store, run, clock } = input;
  const last = await local.read();
  // Until its lock expires, no other run can have started. After that, a store that answers may still object.
  const isExclusive = last?.run === run && clock.wall() < endsAt(last);
  const withoutIt = (error: unknown): undefined =>
    void input.note?.({ code: "lock-unreadable", where: store.where, why: messageOf(error) });
  const early = isExclusive ? undefined : takeOne(input);
  const objection = early && (await briefly(early, clock));
  if (objection instanceof Refused) throw objection;
  const shared = early?.catch(withoutIt);
  try {
    const here = await takeOne({ ...input, store: local });
    return asOne(shared ?? takeOne(input).catch(withoutIt), here, input);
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
function asOne(shared: Promise<Lock | undefined>, here: Lock, input: LockInput, onEnd = (): void => {}): Lock {
  const { store, run, clock } = input;
  return {
    ended: here.ended,
    async renew(signal) {
      const taken = await shared;
      await Promise.all([taken?.renew(signal), here.renew(signal)]);
    },
    async mayBreak(untagged) {
      await (await shared)?.mayBreak(untagged);
      await here.mayBreak(untagged);
    },
    failedToUndo: () => here.failedToUndo(),
    release(isAllUndone) {
      onEnd();
      // The undo may have brought the store back.
      const inStore = shared.then((lock) => (lock ? lock.release(isAllUndone) : freeOne(store, run, clock)));
      return releaseBoth(inStore, () => here.release(isAllUndone), input);
    },
    async leave() {
      onEnd();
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

/** Waits for a call on the store, but not for long. @returns why it failed or wasn't awaited; undefined if it succeeded */
function briefly(call: Promise<unknown>, clock: Clock): Promise<unknown> {
  return withDeadline(clock, graceMs, "the store", () => call).then(
    () => undefined,
    (error: unknown) => error,
  );
}

function noteStays({ store, note }: AcquireInput, error: unknown): void {
  note?.({ code: "lock-stays", where: store.where, why: messageOf(error), withinMs: lastsMs });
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
