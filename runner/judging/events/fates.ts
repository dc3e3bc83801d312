import type { EventHistory } from "../run-history.ts";
import type { Window } from "../slo/finding.ts";

/**
 * What became of the events that were on their way in a stretch of time: also of those that were sent before it and had
 * not arrived.
 */
export interface Fates {
  readonly acked: number;
  /** Of those, the ones that were read back. */
  readonly arrived: number;
  /** Acknowledged, and never arrived, though later ones of the same key did: by their numbers. */
  readonly lost: readonly number[];
  /** Acknowledged and not seen, and it can't be told whether they would still have come. */
  readonly missing: readonly number[];
  /** How many times an event has arrived in that time after it had before. */
  readonly again: number;
  /**
   * How many arrivals had an earlier event of their key to follow, and those that came before one: by their numbers.
   */
  readonly followed: number;
  readonly overtaken: readonly number[];
}

/** When each event first arrived, by its number; undefined where it did not. */
export function firstArrivals({ arrivals }: EventHistory): (number | undefined)[] {
  const first: (number | undefined)[] = [];
  for (let at = 0; at < arrivals.length; at += 2) first[arrivals[at]!] ??= arrivals[at + 1]!;
  return first;
}

/** Whether an event was sent before a stretch of time was over, and had not arrived when it began. */
export function isOnItsWay(
  { sentMs }: EventHistory,
  first: readonly (number | undefined)[],
  n: number,
  { fromMs, toMs }: Window,
): boolean {
  const sent = sentMs[n];
  return sent !== undefined && sent <= toMs && (first[n] ?? Infinity) >= fromMs;
}

export function fatesIn(events: EventHistory, { fromMs, toMs }: Window): Fates {
  const { keys, sentMs, ackedMs, arrivals, ended } = events;
  const first = firstArrivals(events);
  const isInside = (n: number): boolean => isOnItsWay(events, first, n, { fromMs, toMs });
  const newest = newestArrived(events);
  const lost: number[] = [];
  const missing: number[] = [];
  let acked = 0;
  for (const [n, at] of ackedMs.entries()) {
    if (at === undefined || at === Infinity || !isInside(n)) continue;
    acked += 1;
    if (first[n] !== undefined) continue;
    const isOverdue = ended !== null && at + ended.lostMs <= ended.readUntilMs;
    if (isOverdue && newest[n % keys]! > at) lost.push(n);
    else missing.push(n);
  }
  // A consumer that is stuck on one event may have taken others before it, and gives them back once that one is gone.
  if (lost.length <= (ended?.inHand ?? 0)) missing.push(...lost.splice(0));
  let again = 0;
  const seen = new Set<number>();
  for (let at = 0; at < arrivals.length; at += 2) {
    const n = arrivals[at]!;
    // What a fault makes come again may have arrived before it.
    if (seen.has(n) && arrivals[at + 1]! >= fromMs && sentMs[n]! <= toMs) again += 1;
    seen.add(n);
  }
  return { acked, arrived: acked - lost.length - missing.length, lost, missing, again, ...orderOf(events, isInside) };
}

/** For each key, when the latest event that has arrived was sent. */
function newestArrived({ keys, sentMs, arrivals }: EventHistory): number[] {
  const newest = Array.from({ length: keys }, () => -Infinity);
  for (let at = 0; at < arrivals.length; at += 2) {
    const n = arrivals[at]!;
    newest[n % keys] = Math.max(newest[n % keys]!, sentMs[n] ?? -Infinity);
  }
  return newest;
}

/**
 * Only what was sent after an earlier event was acknowledged has to follow it: of two that were on their way together,
 * either may be the first. Counts when each arrives for the first time.
 */
function orderOf(
  { keys, sentMs, ackedMs, arrivals }: EventHistory,
  isInside: (n: number) => boolean,
): Pick<Fates, "followed" | "overtaken"> {
  const newest = Array.from({ length: keys }, () => -Infinity);
  const oldestAck = Array.from({ length: keys }, () => Infinity);
  const overtaken: number[] = [];
  const seen = new Set<number>();
  let followed = 0;
  for (let at = 0; at < arrivals.length; at += 2) {
    const n = arrivals[at]!;
    const key = n % keys;
    if (seen.has(n) || sentMs[n] === undefined) continue;
    seen.add(n);
    if (isInside(n)) {
      if (newest[key]! > ackedMs[n]!) overtaken.push(n);
      if (oldestAck[key]! < sentMs[n]) followed += 1;
    }
    newest[key] = Math.max(newest[key]!, sentMs[n]);
    oldestAck[key] = Math.min(oldestAck[key]!, ackedMs[n]!);
  }
  return { followed, overtaken };
}
