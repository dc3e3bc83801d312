import { whyFailed, type RequestWindow } from "../platform/index.ts";
import type { Outage } from "./judged-run.ts";
import { downtimesOf, ofPartitions, type Downtime } from "./partial/clients.ts";
import type { EventHistory, StreamHistory } from "./run-history.ts";

/**
 * Partitions take turns, so one that is down fails only now and then. Its outage lasts until it accepts an event itself,
 * and its edges are only known to within a turn.
 */
export function byPartition(stream: StreamHistory, events: EventHistory, timeoutMs: number): StreamHistory {
  const { keys, partitions, sentMs } = events;
  if (partitions === 1 || !stream.requests) return stream;
  const failed = stream.requests.windows.filter(({ bad }) => bad);
  const [found, silences] = [[...stream.outages], [...stream.silences]];
  for (const down of downtimesOf(ofPartitions(events, timeoutMs), Infinity, Infinity)) {
    // The windows leave out failures that a stall of firedrill may have caused.
    const windows = failed.filter(({ bad }) => bad!.lastMs > down.beforeMs && bad!.firstMs <= down.lastMs);
    if (down.lastMs > down.firstMs && windows.length > 0) found.push(outageOf(down, windows, timeoutMs));
    else if (down.afterMs < Infinity) silences.push({ from: down.beforeMs, to: down.afterMs });
  }
  // An outage shorter than a turn may hit no event at all.
  const n = sentMs.findIndex((ms) => ms >= 0);
  if (n >= 0) silences.push({ from: sentMs[n]!, to: sentMs[n + partitions + (keys % partitions)] ?? sentMs.at(-1)! });
  const outages: Outage[] = [];
  for (const outage of found.sort((a, b) => a.start.min - b.start.min)) {
    const before = outages.at(-1);
    if (before && (before.end?.max ?? Infinity) > outage.start.min) outages[outages.length - 1] = union(before, outage);
    else outages.push(outage);
  }
  return { ...stream, outages, silences: silences.sort((a, b) => a.from - b.from) };
}

function outageOf(
  { beforeMs, firstMs, lastMs, afterMs }: Downtime,
  windows: RequestWindow[],
  timeoutMs: number,
): Outage {
  const knownMs = Math.max(firstMs, windows[0]!.bad!.settledMs);
  const start = { min: beforeMs, max: Math.min(knownMs, firstMs + timeoutMs, afterMs) };
  const untilMs = Math.max(start.max, Math.min(lastMs, windows.at(-1)!.bad!.lastMs));
  return {
    start,
    end: afterMs < Infinity ? { min: untilMs, max: afterMs } : null,
    length: { min: untilMs - start.max, max: afterMs - beforeMs },
    lengthMs: lastMs - beforeMs,
    why: whyFailed(windows),
  };
}

/** Of two whose error bars overlap. Their lengths only add up if they certainly overlap too. */
function union(a: Outage, b: Outage): Outage {
  const start = { min: a.start.min, max: Math.min(a.start.max, b.start.max) };
  const end = a.end && b.end && { min: Math.max(a.end.min, b.end.min), max: Math.max(a.end.max, b.end.max) };
  const untilMs = [a, b].map((one) => one.start.max + one.length.min);
  const isOne = Math.min(...untilMs) >= Math.max(a.start.max, b.start.max);
  const min = isOne ? Math.max(...untilMs) - start.max : Math.max(a.length.min, b.length.min);
  const longer = a.lengthMs >= b.lengthMs ? a : b;
  const length = { min, max: Math.max(a.length.max, b.length.max, (end?.max ?? Infinity) - start.min) };
  return {
    start,
    end,
    length,
    lengthMs: Math.max(min, longer.lengthMs),
    why: longer.why,
    ...(a.late && b.late && { late: true }),
  };
}
