import type { Outage } from "./judged-run.ts";
import type { EventHistory, StreamHistory } from "./run-history.ts";

/** Consecutive events of one partition that failed. */
interface Downtime {
  /** When the good one before them was sent, and the first and the last of them. */
  readonly beforeMs: number;
  readonly firstMs: number;
  lastMs: number;
  /** When the next one was acknowledged. */
  afterMs: number;
}

/**
 * Partitions take turns, so one that is down fails only now and then. Its outage lasts until it accepts an event itself,
 * and its edges are only known to within a turn.
 */
export function byPartition(stream: StreamHistory, events: EventHistory, timeoutMs: number): StreamHistory {
  const { keys, partitions, sentMs } = events;
  if (partitions === 1) return stream;
  const outages = [...stream.outages];
  for (const down of downtimesOf(events, timeoutMs)) {
    const overlaps = ({ start, end }: Outage): boolean =>
      start.min < down.lastMs && (end?.max ?? Infinity) > down.firstMs;
    const [first, last] = [outages.findIndex(overlaps), outages.findLastIndex(overlaps)];
    if (first >= 0) outages.splice(first, last - first + 1, joined(outages[first]!, outages[last]!, down));
  }
  // An outage shorter than a turn may hit no event at all.
  const n = sentMs.findIndex((ms) => ms >= 0);
  const turn = { from: sentMs[n] ?? 0, to: sentMs[n + partitions + (keys % partitions)] ?? sentMs.at(-1) ?? 0 };
  const silences = turn.to > turn.from ? [...stream.silences, turn].sort((a, b) => a.from - b.from) : stream.silences;
  return { ...stream, outages, silences };
}

function downtimesOf({ keys, partitions, sentMs, ackedMs }: EventHistory, timeoutMs: number): Downtime[] {
  const all: Downtime[] = [];
  const open: (Downtime | undefined)[] = [];
  const goodMs: number[] = [];
  sentMs.forEach((ms, n) => {
    const partition = (n % keys) % partitions;
    const down = open[partition];
    if (ackedMs[n]! - ms <= timeoutMs) {
      if (down) down.afterMs = ackedMs[n]!;
      open[partition] = undefined;
      goodMs[partition] = ms;
    } else if (down) down.lastMs = ms;
    else {
      open[partition] = { beforeMs: goodMs[partition] ?? ms, firstMs: ms, lastMs: ms, afterMs: Infinity };
      all.push(open[partition]);
    }
  });
  return all;
}

function joined(first: Outage, last: Outage, { beforeMs, afterMs }: Downtime): Outage {
  const start = { min: Math.min(first.start.min, beforeMs), max: first.start.max };
  const end = last.end && afterMs < Infinity ? { min: last.end.min, max: Math.max(last.end.max, afterMs) } : null;
  const untilMs = last.end?.min ?? last.start.max + last.length.min;
  const min = first === last ? first.length.min : Math.max(first.length.min, untilMs - start.max);
  const max = Math.max(first.length.max, (end?.max ?? Infinity) - start.min);
  const bestMs = last.lengthMs + last.start.min - first.start.min;
  return { ...first, start, end, length: { min, max }, lengthMs: Math.min(max, Math.max(min, bestMs)) };
}
