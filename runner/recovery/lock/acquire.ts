// Taking the lock in order to break something, and waiting for it.
import { resolve } from "node:path";
import { writtenIn } from "../../../scenarios/schema.ts";
import { ExpectedError, messageOf, Refused, type Clock } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { RunNote } from "../../journal/index.ts";
import { defaultRenewalMs, Stopped, stoppedBy } from "./heartbeat.ts";
import { requireNoHold } from "./hold.ts";
import {
  isBetweenRuns,
  isLocal,
  isOver,
  passTo,
  released,
  seemsAlive,
  thisProcess,
  timestamp,
  vacancy,
  waitersOf,
  type ProcessIdentity,
} from "./holder.ts";
import { leftBy, whyNot, type RecoveryWords } from "./obstacle.ts";
import type { EnvironmentLock } from "./places.ts";
import { markedPlatforms, lastsMs, type Holder, type LockRecord, type Waiter } from "./record.ts";

export interface AcquireInput {
  readonly environment: Pick<Environment, "name"> & Partial<Pick<Environment, "limits" | "aws" | "kubernetes">>;
  readonly store: EnvironmentLock;
  /** See `EnvironmentLock.key`. */
  readonly firstPlace?: string | undefined;
  /** The id of the run, or of the campaign. */
  readonly run: string;
  /** Where its records are or will be, for those who find the lock. */
  readonly folder: string;
  /** The CI job that it belongs to. */
  readonly job?: string | undefined;
  readonly clock: Clock;
  readonly words: RecoveryWords;
  /** The id of the campaign that this run is part of, which holds the lock for it. */
  readonly campaign?: string | undefined;
  /** How long to wait while somebody else holds the lock; by default, not at all. */
  readonly timeoutMs?: number | undefined;
  /** Ends the wait. */
  readonly interrupt?: AbortSignal | undefined;
  /** Who takes it; this process by default. */
  readonly process?: ProcessIdentity | undefined;
  /** Called once, when the wait begins. */
  onWait?(line: string): void;
  /** Called when the lock becomes unreadable, when it is readable again, and if it can't be released. */
  note?(fact: RunNote): void;
}

/** How long a campaign's run waits for a sweep or a recovery that has come in between. */
const recoveryTimeoutMs = 120_000;
const maxRememberedRuns = 20;
/** A slow store delays a renewal that is due by this many calls: reading the hold, reading the lock twice, and writing it. */
const callsPerRenewal = 4;

export function holderFor(input: AcquireInput): Holder {
  const { run, environment, folder, job, firstPlace, clock, process = thisProcess() } = input;
  const now = timestamp(clock);
  const times = { since: now, renewed: now, lastsMs };
  const file = environment.limits && writtenIn(environment.limits);
  const origin = { folder: resolve(folder), ...(file && { file: resolve(file) }), ...(job && { job }) };
  const platforms = markedPlatforms(environment);
  const where = { ...(firstPlace && { firstPlace }), ...(platforms.length > 0 && { platforms }) };
  return { run, environment: environment.name, ...process, ...times, ...origin, ...where };
}

interface Busy {
  readonly reason: string;
  /** The record lists us as waiting. */
  readonly isListed: boolean;
  readonly isRecovery: boolean;
}

/**
 * Writes `own()` into the store once the lock is free. A waiter is listed in the record, and may take the lock only as
 * long as it is listed, so `firedrill stop` can cancel it without hearing from it. Waiters are served in no set order.
 *
 * @throws Refused, Stopped, or the reason of `interrupt`; ExpectedError when the lock's state is unknown
 */
export async function acquire(input: AcquireInput, own: () => LockRecord): Promise<void> {
  const { store, clock, run, words, interrupt, campaign, timeoutMs = 0 } = input;
  const startMs = clock.now();
  const until = new Date(clock.wall() + timeoutMs).toISOString();
  const waiter = timeoutMs > 0 ? { run, host: own().host, until } : undefined;
  let busy: Busy | undefined;
  try {
    for (;;) {
      const before = busy;
      busy = await attempt(input, own, waiter, before?.isListed === true).catch((error: unknown) => {
        // The holder's fault may be hitting the store.
        const isOutage = error instanceof ExpectedError && !(error instanceof Refused || error instanceof Stopped);
        if (before && isOutage && !interrupt?.aborted) return { ...before, reason: messageOf(error) };
        throw error;
      });
      if (!busy) return;
      const maxMs = campaign !== undefined && busy.isRecovery ? recoveryTimeoutMs : timeoutMs;
      if (clock.now() - startMs >= maxMs)
        throw new Refused([maxMs === 0 ? busy.reason : words.waited(maxMs, busy.reason)]);
      if (!before) input.onWait?.(words.waiting(maxMs, busy.reason));
      await clock.sleep(2 * store.lookEveryMs, interrupt);
    }
  } catch (error) {
    if (busy?.isListed) await stopWaiting(input);
    throw error;
  }
}

/** @returns undefined if the lock was taken */
async function attempt(
  input: AcquireInput,
  own: () => LockRecord,
  waiter: Waiter | undefined,
  wasListed: boolean,
): Promise<Busy | undefined> {
  const { store, clock, run, words, environment } = input;
  await requireNoHold(store.hold);
  const seen = await store.read();
  const isExpired = seen !== undefined && isOver(seen, clock) && !isKeptFor(seen, input);
  const skew = isExpired ? await skewOf(seen, input) : undefined;
  const left = isExpired && skew === undefined ? await leftBy(seen, store) : [];
  // A waiter goes on waiting, as a sweep from a timer may free the lock.
  if (left.length > 0 && !waiter) throw new Refused(left.map(words.obstacle));
  const blocked = skew ?? (left[0] && words.obstacle(left[0]));
  const harmless = isExpired && blocked === undefined ? seen : undefined;

  let busy: Busy | undefined;
  await store.change((held) => {
    const others = store.others?.();
    const isListed = held?.waiting?.some((one) => one.run === run) === true;
    if (wasListed && !isListed)
      throw new Stopped(`the wait for ${store.where} was cancelled by firedrill stop; nothing was touched`);
    requireCampaign(held, input);
    const taken = held && whyTaken(held, harmless, input);
    const reason = taken === undefined ? others?.isAtWork && others.says : (blocked ?? taken);
    busy = undefined;
    if (!reason) return passTo(own(), held && inherited(held, input), clock);
    const isRecovery = held !== undefined && !held.left && seemsAlive(held, clock);
    busy = { reason, isRecovery, isListed: isListed || waiter !== undefined };
    if (!waiter || isListed) return held;
    return { ...(held ?? vacancy(environment.name, clock)), waiting: [...waitersOf(held, clock), waiter] };
  });
  return busy;
}

function isKeptFor(held: LockRecord, { campaign }: AcquireInput): boolean {
  return isBetweenRuns(held) && held.run === campaign;
}

/** Checked in the same write that takes the lock: no run starts after a stop request, even if nobody has seen it yet. */
function requireCampaign(held: LockRecord | undefined, { campaign, store }: AcquireInput): void {
  if (campaign === undefined) return;
  if (held?.campaign?.run !== campaign)
    throw new Stopped(`${campaign} no longer holds ${store.where}, so none of its runs may start`);
  if (held.stop) throw stoppedBy(held.stop);
}

/** @param harmless a run that has expired, and is known to have left nothing */
function whyTaken(held: LockRecord, harmless: LockRecord | undefined, input: AcquireInput): string | undefined {
  const { store, clock, words } = input;
  if (isKeptFor(held, input)) return undefined;
  const isUnchanged = held.run === harmless?.run && held.renewed === harmless.renewed;
  if (!isOver(held, clock) || (!isUnchanged && !held.vacant)) return words.obstacle(whyNot(held, store, clock));
  const { campaign } = held;
  return campaign && campaign.run !== input.campaign && seemsAlive(campaign, clock)
    ? words.obstacle({ code: "campaign", held, where: store.where })
    : undefined;
}

/** A new run keeps the waiters and its own campaign; the rest was about earlier holders. */
function inherited(held: LockRecord, { campaign: id, run }: AcquireInput): LockRecord {
  const campaign = id === undefined ? undefined : held.campaign;
  return {
    ...held,
    stop: undefined,
    notUndone: undefined,
    campaign: campaign && { ...campaign, runs: [...campaign.runs, run].slice(-maxRememberedRuns) },
  };
}

async function stopWaiting({ store, run, clock, note }: AcquireInput): Promise<void> {
  try {
    await store.change((held) => {
      if (!held?.waiting?.some((one) => one.run === run)) return held;
      const next = { ...held, waiting: held.waiting.filter((one) => one.run !== run) };
      return next.vacant ? released(next, clock) : next;
    });
  } catch (error) {
    // The entry blocks nobody, and expires.
    note?.({ code: "lock-unreadable", where: store.where, why: messageOf(error) });
  }
}

/**
 * Another machine's lock may only look expired because its clock is behind ours: as long as the lock keeps changing,
 * somebody holds it.
 *
 * @returns the reason to refuse, if that is so
 */
export async function skewOf(
  expired: LockRecord,
  { store, clock, words, interrupt }: AcquireInput,
): Promise<string | undefined> {
  if (expired.vacant || isLocal(expired)) return undefined;
  const untilMs = clock.now() + defaultRenewalMs + 2 * store.lookEveryMs;
  let slowestReadMs = 0;
  while (clock.now() < untilMs + callsPerRenewal * slowestReadMs) {
    await clock.sleep(store.lookEveryMs, interrupt);
    const askedMs = clock.now();
    const again = await store.read();
    slowestReadMs = Math.max(slowestReadMs, clock.now() - askedMs);
    if (!again || again.vacant) return undefined;
    if (again.renewed === expired.renewed) continue;
    if (!isOver(again, clock)) return words.obstacle(whyNot(again, store, clock));
    const byMs = clock.wall() - Date.parse(again.renewed);
    return words.obstacle({ code: "clocks-apart", held: again, where: store.where, byMs });
  }
  return undefined;
}
