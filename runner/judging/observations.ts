import { ascending, firstFrom, type Value } from "../core/index.ts";

const chunkSize = 1_024;
const values = ["good", "bad", "unknown"] as const satisfies readonly Value[];

interface Chunk {
  readonly start: Float64Array;
  readonly end: Float64Array;
  readonly value: Uint8Array;
  readonly why: Uint32Array;
}

/** Takes a fifth of the memory of objects, as a long drill has millions of observations. Reasons are interned. */
export class ObservationColumns {
  private chunks: Chunk[] = [];
  private readonly reasons = [""];
  private readonly reasonIndex = new Map<string, number>();
  private count = 0;
  readonly counts = { good: 0, bad: 0, unknown: 0 };
  private latest = -Infinity;
  private inOrder = true;

  add(start: number, end: number, value: Value, why: string): void {
    const at = this.count % chunkSize;
    if (at === 0) {
      this.chunks.push({
        start: new Float64Array(chunkSize),
        end: new Float64Array(chunkSize),
        value: new Uint8Array(chunkSize),
        why: new Uint32Array(chunkSize),
      });
    }
    const chunk = this.chunks.at(-1)!;
    chunk.start[at] = start;
    chunk.end[at] = end;
    chunk.value[at] = values.indexOf(value);
    chunk.why[at] = why === "" ? 0 : this.reason(why);
    this.count += 1;
    this.counts[value] += 1;
    this.inOrder &&= start >= this.latest;
    this.latest = start;
  }

  static of(observations: Iterable<Observation>): ObservationColumns {
    const columns = new ObservationColumns();
    for (const { start, end, value, why } of observations) columns.add(start, end, value, why);
    return columns;
  }

  get size(): number {
    return this.count;
  }

  /**
   * Visits those that started from `fromMs` to `toMs`, in order of start, without allocating objects, which would cost
   * more than the counting.
   */
  each(
    visit: (start: number, end: number, value: Value, why: string) => void,
    fromMs = -Infinity,
    toMs = Infinity,
  ): void {
    this.putInOrder();
    let left = this.count;
    for (const { start, end, value, why } of this.chunks) {
      const size = Math.min(chunkSize, left);
      left -= size;
      if (start[size - 1]! < fromMs) continue;
      for (let at = firstFrom(start.subarray(0, size), fromMs); at < size; at += 1) {
        if (start[at]! > toMs) return;
        visit(start[at]!, end[at]!, values[value[at]!]!, this.reasons[why[at]!]!);
      }
    }
  }

  /** Sorted by start. Not cached, as a whole run would take too much memory. */
  toArray(): Observation[] {
    const all: Observation[] = [];
    this.each((start, end, value, why) => all.push({ start, end, value, why }));
    return all;
  }

  /** Overlapping checks are recorded in the order in which they ended. */
  private putInOrder(): void {
    if (this.inOrder) return;
    this.inOrder = true;
    const sorted = this.toArray().sort((a, b) => a.start - b.start);
    this.chunks = [];
    this.count = 0;
    for (const value of values) this.counts[value] = 0;
    this.latest = -Infinity;
    for (const { start, end, value, why } of sorted) this.add(start, end, value, why);
  }

  private reason(why: string): number {
    const known = this.reasonIndex.get(why);
    if (known !== undefined) return known;
    this.reasons.push(why);
    this.reasonIndex.set(why, this.reasons.length - 1);
    return this.reasons.length - 1;
  }
}

export interface Observation {
  readonly start: number;
  readonly end: number;
  readonly value: Value;
  readonly why: string;
}

/** A period in which the harness could neither ask nor read an answer. */
export interface Stall {
  readonly from: number;
  readonly to: number;
}

/** The time to read an answer that has arrived, on an idle machine. */
export const readMs = 0.5;

/** When the harness was running; during its stalls, answers wait unread. */
export interface Presence {
  /** When a question asked at `start` had certainly been sent: at once, or after the stall that followed. */
  sent(start: number): number;
  /** The first moment at or after `time` at which the harness is known to have run. */
  next(time: number): number;
}

/**
 * Derives from a stream's timestamps when firedrill was running: whenever it sent a check or read an answer. It reads
 * its sockets right after either, so an answer missing at that point hadn't arrived.
 */
export function presenceOf(observations: ObservationColumns, everyMs: number): Presence {
  const starts = new Float64Array(observations.size);
  const ends = new Float64Array(observations.size);
  let size = 0;
  let inOrder = true;
  observations.each((start, end) => {
    inOrder &&= size === 0 || ends[size - 1]! <= end;
    starts[size] = start;
    ends[size] = end;
    size += 1;
  });
  if (!inOrder) ends.sort();
  // Timers are late by about a millisecond at the best of times.
  const lateMs = everyMs + Math.max(1.5, everyMs / 20);
  return {
    sent(start) {
      const following = starts[firstFrom(starts, start + everyMs / 10)];
      return following !== undefined && following - start > lateMs ? following : start;
    },
    next: (time) => Math.min(starts[firstFrom(starts, time)] ?? Infinity, ends[firstFrom(ends, time)] ?? Infinity),
  };
}

export function stalledMs(blind: readonly Stall[], from: number, to: number): number {
  let sum = 0;
  let reached = from;
  for (const one of blind) {
    const begin = Math.max(reached, one.from);
    const end = Math.min(to, one.to);
    if (end <= begin) continue;
    sum += end - begin;
    reached = end;
  }
  return sum;
}

export function joined(stretches: readonly Stall[]): Stall[] {
  const result: Stall[] = [];
  for (const one of stretches.toSorted((a, b) => ascending(a.from, b.from))) {
    const last = result.at(-1);
    if (last && one.from <= last.to) result[result.length - 1] = { from: last.from, to: Math.max(last.to, one.to) };
    else result.push(one);
  }
  return result;
}
