import type { Outage } from "../judged-run.ts";
import type { Silence } from "../outages.ts";
import type { EventHistory, ProbeHistory, StreamHistory } from "../run-history.ts";
import { firstArrivals } from "./fates.ts";

/** An acknowledged event that was not read back at once. */
interface Wait extends Silence {
  /** When the one before it was sent, which had arrived. */
  readonly after: number;
}

/**
 * Delivery is reported bad once an event is overdue, but the outage began when that event should have come. A wait that
 * was not overdue is no outage, but hides one that may have been as long.
 */
export function withLateDeliveries(probe: ProbeHistory, events: EventHistory | undefined): ProbeHistory {
  if (!events) return probe;
  const waits = waitsIn(events, 2 * probe.everyMs);
  return {
    ...probe,
    streams: probe.streams.map((stream) =>
      stream.name === `${probe.name}/delivery` ? sinceAcknowledged(stream, waits) : stream,
    ),
  };
}

/** By when they began: when an event should have come, as soon after its acknowledgement as the one before it. */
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
    // What never came, though others did, is lost, and delivery went on.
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
  // What it was longer at its best is as much as it was at least.
  const longerMs = start.max - begun.max;
  return {
    ...outage,
    start: begun,
    length: { min: length.min + longerMs, max: length.max + start.min - begun.min },
    lengthMs: lengthMs + longerMs,
  };
}
