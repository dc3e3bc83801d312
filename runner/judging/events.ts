import type { EntryBodies } from "../journal/index.ts";
import { tally, type Fates } from "./fates.ts";
import type { Outage } from "./judged-run.ts";
import type { Silence } from "./outages.ts";
import { byPartition } from "./partitions.ts";
import type { EventHistory, ProbeHistory, StreamHistory } from "./run-history.ts";
import type { Window } from "./slo/finding.ts";

/** When each event first arrived, by its number; undefined where it did not. */
export function firstArrivals({ arrivals }: EventHistory): (number | undefined)[] {
  const first: (number | undefined)[] = [];
  for (let at = 0; at < arrivals.length; at += 2) first[arrivals[at]!] ??= arrivals[at + 1]!;
  return first;
}

export function isOnItsWay(
  { sentMs }: EventHistory,
  first: readonly (number | undefined)[],
  n: number,
  { fromMs, toMs }: Window,
): boolean {
  const sent = sentMs[n];
  return sent !== undefined && sent <= toMs && (first[n] ?? Infinity) >= fromMs;
}

/** The outcome of the events that were in flight during a window, including those sent before it. */
export function fatesOfEvents(events: EventHistory, { fromMs, toMs }: Window): Fates {
  const { keys, sentMs, ackedMs, arrivals, ended } = events;
  const first = firstArrivals(events);
  const newest = newestArrived(events);
  const counted = tally(events, {
    isInside: (n) => isOnItsWay(events, first, n, { fromMs, toMs }),
    isFound: (n) => first[n] !== undefined,
    isLost: (n) => ended !== null && ackedMs[n]! + ended.lostMs <= ended.readUntilMs && newest[n % keys]! > ackedMs[n]!,
  });
  const { lost, missing } = counted;
  // A consumer that is stuck on one event may have taken others before it, and gives them back once that one is gone.
  const mayReturn = lost.length <= (ended?.inHand ?? 0);
  let again = 0;
  const seen = new Set<number>();
  for (let at = 0; at < arrivals.length; at += 2) {
    const n = arrivals[at]!;
    // The first delivery may have been before the fault.
    if (seen.has(n) && arrivals[at + 1]! >= fromMs && sentMs[n]! <= toMs) again += 1;
    seen.add(n);
  }
  return {
    ...counted,
    ...(mayReturn && { lost: [], missing: [...missing, ...lost] }),
    again,
    doubt: ended ? undefined : { code: "reading-cut" },
  };
}

function newestArrived({ keys, sentMs, arrivals }: EventHistory): number[] {
  const newest = Array.from({ length: keys }, () => -Infinity);
  for (let at = 0; at < arrivals.length; at += 2) {
    const n = arrivals[at]!;
    newest[n % keys] = Math.max(newest[n % keys]!, sentMs[n] ?? -Infinity);
  }
  return newest;
}

/**
 * An event only has to follow one that was acknowledged before it was sent: concurrent ones may arrive in either order.
 * Only first deliveries count.
 *
 * @returns how many arrivals had a predecessor with the same key, and the numbers of those that arrived out of order
 */
export function orderOf(events: EventHistory, window: Window): { followed: number; overtaken: number[] } {
  const { keys, sentMs, ackedMs, arrivals } = events;
  const first = firstArrivals(events);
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
    if (isOnItsWay(events, first, n, window)) {
      if (newest[key]! > ackedMs[n]!) overtaken.push(n);
      if (oldestAck[key]! < sentMs[n]) followed += 1;
    }
    newest[key] = Math.max(newest[key]!, sentMs[n]);
    oldestAck[key] = Math.min(oldestAck[key]!, ackedMs[n]!);
  }
  return { followed, overtaken };
}

export function addEvents(
  all: Map<string, EventHistory>,
  { probe, keys, partitions = 1, published, arrived, ended }: EntryBodies["events"],
  zeroMs: number,
): void {
  const events = all.get(probe) ?? { keys, partitions, sentMs: [], ackedMs: [], arrivals: [], ended: null };
  all.set(probe, events);
  for (let at = 0; at < published.length; at += 3) {
    const [n, sent, tookMs] = [published[at]!, published[at + 1]!, published[at + 2]!];
    events.sentMs[n] = sent - zeroMs;
    events.ackedMs[n] = tookMs < 0 ? Infinity : sent - zeroMs + tookMs;
  }
  for (let at = 0; at < arrived.length; at += 2) events.arrivals.push(arrived[at]!, arrived[at + 1]! - zeroMs);
  if (!ended) return;
  const { readUntil, ...rest } = ended;
  events.ended = { readUntilMs: readUntil - zeroMs, ...rest };
}

/** Counts the publishes since the first fault; undefined if all were acknowledged. */
export function failedPublishes(events: EventHistory | undefined): { sent: number; failed: number } | undefined {
  const ackedMs = events?.ackedMs.filter((_ms, n) => events.sentMs[n]! >= 0) ?? [];
  const failed = ackedMs.filter((ms) => ms === Infinity).length;
  return failed > 0 ? { sent: ackedMs.length, failed } : undefined;
}

interface Wait extends Silence {
  /** When the previous event, which did arrive, was sent. */
  readonly after: number;
}

/**
 * Delivery turns bad once an event is overdue, but the outage began when that event should have arrived. A shorter wait
 * isn't an outage, but may hide one of the same length.
 */
export function withLateDeliveries(probe: ProbeHistory, events: EventHistory | undefined): ProbeHistory {
  if (!events) return probe;
  const waits = waitsIn(events, 2 * probe.everyMs);
  return {
    ...probe,
    streams: probe.streams.map((stream) =>
      stream.name === `${probe.name}/delivery`
        ? sinceAcknowledged(stream, waits)
        : byPartition(stream, events, probe.timeoutMs),
    ),
  };
}

/** Sorted by start. An event is expected as soon after its acknowledgement as the previous one was. */
function waitsIn(events: EventHistory, shortestMs: number): Wait[] {
  const { sentMs, ackedMs } = events;
  const first = firstArrivals(events);
  const afterAck = (n: number): number => (first[n] ?? Infinity) - (ackedMs[n] ?? Infinity);
  return ackedMs
    .flatMap((acked, n): Wait[] => {
      if (acked === undefined || acked === Infinity || afterAck(n) <= shortestMs) return [];
      const usualMs = afterAck(n - 1);
      return [
        {
          from: acked + (usualMs > 0 && usualMs <= shortestMs ? usualMs : 0),
          to: first[n] ?? Infinity,
          after: sentMs[n - 1] ?? sentMs[n]!,
        },
      ];
    })
    .sort((a, b) => a.from - b.from);
}

function sinceAcknowledged(stream: StreamHistory, waits: readonly Wait[]): StreamHistory {
  const outages: Outage[] = [];
  for (const outage of stream.outages) {
    // If later events arrived, this one was lost, and delivery went on.
    const due = waits.find(
      ({ from, to }) => from < outage.start.max && to >= outage.start.max && (to < Infinity || outage.end === null),
    );
    const before = outages.at(-1);
    const since = due ? begunWith(due, outage) : outage;
    if (before?.end && before.end.max >= since.start.max)
      outages[outages.length - 1] = begunWith({ from: before.start.max, to: 0, after: before.start.min }, since);
    else outages.push(since);
  }
  const isApart = ({ from, to }: Wait): boolean =>
    outages.every(({ start, end }) => to < start.min || from > (end?.max ?? Infinity));
  const hidden = waits
    .filter((wait) => wait.to < Infinity && isApart(wait))
    .reduce<Silence | undefined>((a, b) => (a && a.to - a.from >= b.to - b.from ? a : b), undefined);
  return {
    ...stream,
    outages,
    silences: hidden
      ? [...stream.silences, { from: hidden.from, to: hidden.to }].sort((a, b) => a.from - b.from)
      : stream.silences,
  };
}

function begunWith({ from, after }: Wait, { start, length, lengthMs, ...outage }: Outage): Outage {
  const begun = { min: Math.min(after, start.min), max: Math.min(from, start.max) };
  // The best estimate grows by as much as the lower bound.
  const longerMs = start.max - begun.max;
  return {
    ...outage,
    start: begun,
    length: { min: length.min + longerMs, max: length.max + start.min - begun.min },
    lengthMs: lengthMs + longerMs,
  };
}
