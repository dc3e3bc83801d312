import { ExpectedError, messageOf, Refused, withDeadline, type Clock } from "../../core/index.ts";
import { acquire, holderFor, skewOf, type AcquireInput } from "./acquire.ts";
import { defaultRenewalMs, startHeartbeat, Stopped, stoppedBy } from "./heartbeat.ts";
import { requireNoHold } from "./hold.ts";
import {
  holderPart,
  isAlive,
  isBetweenRuns,
  isLocal,
  isOver,
  isSameHolder,
  passTo,
  released,
  timestamp,
} from "./holder.ts";
import { whyNot, type RecoveryWords } from "./obstacle.ts";
import { briefly } from "./places.ts";
import type { LockRecord, LockStore, UntaggedFault } from "./record.ts";

/** How long a lock lasts after `leave`: longer than the pause between two attempts to undo. */
const leftLastsMs = 3 * 60_000;
/** A fault that came any later would make it a different drill. */
const renewTimeoutMs = 10_000;
/** The same, for an API that an earlier fault may have taken down. */
const briefRenewalMs = 1_000;

export interface Lock {
  /** Aborted when the run must end: somebody asked it to stop, set a hold, or took the lock. */
  readonly ended: AbortSignal;
  /**
   * Renews it at once, and aborts `ended` if it was lost or a stop was requested.
   *
   * @param hasInjected a fault came before, so a lock on the platform may be unreachable on purpose, which is no error
   * @throws Refused if the store is down; the signal's reason
   */
  renew(signal: AbortSignal, hasInjected?: boolean): Promise<void>;
  /**
   * From now on the run may leave something to undo: if it dies, nobody gets the lock until that is dealt with.
   *
   * @param untagged what a sweep of the platform may not find
   * @throws ExpectedError if this can't be recorded in the lock; nothing may be broken then
   */
  mayBreak(untagged?: readonly UntaggedFault[]): Promise<void>;
  /**
   * Releases the lock. If it was taken over from a dead run in order to recover a different one, it goes back to that
   * dead run. Never throws: a lock that can't be released expires.
   *
   * @param isAllUndone what that dead run left has been undone too
   */
  release(isAllUndone?: boolean): Promise<void>;
  /** Makes `release` answer a stop request with "not undone": for a run that has no watchdog to `leave` it to. */
  failedToUndo(): void;
  /** Lets go of it while something is still broken: it can then be taken only to undo that. Never throws. */
  leave(): Promise<void>;
}

export interface LockInput extends AcquireInput {
  /** For recovering a run: takes over from that run, and from any dead run on this machine. */
  readonly restoring?: boolean;
  /** Tells others that the run's faults are being undone. */
  readonly undoing?: boolean;
  /** How often it is renewed, in milliseconds, if renewals serve as a heartbeat. */
  readonly renewEveryMs?: number;
}

/**
 * Keeps a second run out of an environment: one drill at a time. If the harness dies, the lock expires a minute later,
 * and can be taken over once everything the dead run broke has been undone.
 *
 * @throws Refused when another holds it, or the environment is on hold; Stopped when its campaign or its wait was
 *   stopped; ExpectedError when its state is unknown
 */
export async function takeLock(input: LockInput): Promise<Lock> {
  const { store, clock, restoring = false, undoing = false } = input;
  const own: LockRecord = { ...holderFor(input), ...(undoing ? { undoing } : { leavesNothing: true }) };
  if (restoring) return keep(input, await takeOver(input, own));
  await acquire(input, () => ({ ...own, renewed: timestamp(clock) }));
  const lock = keep(input, own);
  try {
    // Somebody may have set a hold in the meantime, and found no run to stop.
    await requireNoHold(store.hold);
  } catch (error) {
    await lock.release();
    throw error;
  }
  return lock;
}

/** No hold, stop request, campaign or other user may keep a run's faults from being undone. */
async function takeOver(input: LockInput, own: LockRecord): Promise<LockRecord> {
  const { store, run, clock, words } = input;
  const seen = await store.read();
  const skew = seen && !isBetweenRuns(seen) && isOver(seen, clock) ? await skewOf(seen, input) : undefined;
  if (skew !== undefined) throw new Refused([skew]);
  const taken = await store.change((held) => {
    if (held && !mayTakeOver(held, run, clock)) throw new Refused([words.obstacle(whyNot(held, store, clock))]);
    const displaced = held?.run === run || held?.leavesNothing ? held.displaced : held && holderPart(held);
    // The process that recovers may die too.
    const { untagged, job } = held?.run === run ? held : own;
    const kept = { ...(untagged && { untagged }), ...(job && { job }), ...(displaced && { displaced }) };
    const next = { ...own, renewed: timestamp(clock), ...kept };
    return passTo(next, held?.notUndone?.run === run ? { ...held, notUndone: undefined } : held, clock);
  });
  return taken!;
}

/** @param run the one to be recovered */
function mayTakeOver(held: LockRecord, run: string, clock: Clock): boolean {
  if (held.vacant || isBetweenRuns(held)) return true;
  return !isAlive(held, clock) && (isOver(held, clock) || isLocal(held) || held.run === run);
}

function keep(input: LockInput, own: LockRecord): Lock {
  const { store, clock, renewEveryMs = defaultRenewalMs } = input;
  const ended = new AbortController();
  let isUndone = true;
  const ifOurs = (next: (held: LockRecord) => LockRecord | undefined) => (held: LockRecord | undefined) =>
    held && isSameHolder(held, own) ? next(held) : held;
  const heedStop = ({ stop }: LockRecord): void => {
    // One that came with the lock was meant for the run that is being recovered.
    if (stop && !own.stop) ended.abort(stoppedBy(stop));
  };
  const heed = (held: LockRecord | undefined): void => {
    if (!held || !isSameHolder(held, own))
      return ended.abort(
        new Stopped(
          `the lock of the environment was taken from this run (${store.where}${held?.run ? `, now held by run ${held.run}` : ""})`,
        ),
      );
    heedStop(held);
  };
  let announced: UntaggedFault[] | undefined;
  const withAnnounced = (held: LockRecord): LockRecord => {
    const { leavesNothing: _leavesNothing, ...rest } = held;
    return announced ? { ...rest, ...(announced.length > 0 && { untagged: announced }) } : held;
  };
  const renew = () => store.change(ifOurs((held) => ({ ...withAnnounced(held), renewed: timestamp(clock) })));
  const heartbeat = startHeartbeat(input, ended, async () => {
    const held = await store.read();
    heed(held);
    if (!held || !isSameHolder(held, own)) return;
    // Also after a stop request: the undo may take longer than the lock lasts.
    if (Math.abs(clock.wall() - Date.parse(held.renewed)) >= renewEveryMs) await renew();
  });
  return {
    ended: ended.signal,
    async renew(signal, hasInjected = false) {
      const mayBeDown = hasInjected && store.isOnPlatform;
      const untilMs = clock.now() + (mayBeDown ? briefRenewalMs : renewTimeoutMs);
      for (;;) {
        try {
          return heed(await withDeadline(clock, untilMs - clock.now(), store.where, renew, signal));
        } catch (error) {
          signal.throwIfAborted();
          if (mayBeDown) return;
          if (clock.now() + store.lookEveryMs >= untilMs)
            throw new Refused([`the lock can't be renewed, so no further fault is injected: ${messageOf(error)}`]);
        }
        await clock.sleep(store.lookEveryMs, signal);
      }
    },
    async mayBreak(untagged = []) {
      const mayBeDown = announced !== undefined && store.isOnPlatform;
      announced = [...untagged];
      const renewal = renew();
      // An earlier fault may have taken the platform down. The next renewal that gets through then writes the list.
      if (mayBeDown && (await briefly(renewal, clock)) !== undefined) return;
      const now = await renewal;
      if (!now || !isSameHolder(now, own))
        throw new Refused([`the lock of the environment was taken from this run (${store.where})`]);
      heedStop(now);
    },
    failedToUndo: () => void (isUndone = false),
    release: (isAllUndone = false) =>
      heartbeat.end(
        ifOurs((held) => {
          if (isAllUndone) return released({ ...held, displaced: undefined, notUndone: undefined }, clock);
          return released(isUndone ? held : asNotUndone(held), clock);
        }),
      ),
    leave: () =>
      heartbeat.end(
        ifOurs(({ undoing: _undoing, ...held }) => ({
          ...held,
          left: true,
          renewed: timestamp(clock),
          lastsMs: leftLastsMs,
        })),
      ),
  };
}

function asNotUndone(held: LockRecord): LockRecord {
  return { ...held, notUndone: { run: held.run, host: held.host, folder: held.folder } };
}

/**
 * Takes a lock away from whoever holds it.
 *
 * @param run the expected holder: a lock that has since passed to another run is left alone
 * @throws ExpectedError when it is not held by that run, or its process is alive on this machine
 */
export async function breakLock(store: LockStore, run: string, clock: Clock, words: RecoveryWords): Promise<void> {
  await store.change((held) => {
    if (!held) throw new ExpectedError(`nobody holds ${store.where}`);
    if (held.run !== run) throw new ExpectedError(`${store.where} is held by run ${held.run}, not by ${run}`);
    if (isAlive(held, clock)) throw new Refused([words.obstacle(whyNot(held, store, clock))]);
    return released(held.leavesNothing ? held : asNotUndone(held), clock);
  });
}

/** Releases the lock that a run died holding. Does nothing if another run holds it, or this one is still alive. */
export async function freeDeadLock(store: LockStore, run: string, clock: Clock): Promise<void> {
  await store.change((held) => (held?.run === run && !isAlive(held, clock) ? released(held, clock) : held));
}
