import { ascending, firstFrom, firstWhere, type Value } from "../core/index.ts";

/** One answer of a probe, or one window of its requests. */
export interface JudgedObservation {
  readonly probe: string;
  readonly stream: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly value: Value;
  readonly why: string;
  readonly requests?: { readonly ok: number; readonly failed: number; readonly unknown: number };
}

const values = ["good", "bad", "unknown"] as const satisfies readonly Value[];

/**
 * Consecutive observations in order of start, for passes over a whole run: a loop over their indexes is several times
 * faster than a callback, for which V8 allocates each number. The arrays are shared, and must not be changed.
 */
export class ObservationRange {
  readonly size: number;
  readonly start: Float64Array;
  readonly end: Float64Array;
  private readonly value: Uint8Array;
  private readonly why: Uint32Array;
  private readonly reasons: readonly string[];

  constructor({ start, end, value, why }: Columns, reasons: readonly string[], from: number, to: number) {
    this.size = to - from;
    this.start = start.subarray(from, to);
    this.end = end.subarray(from, to);
    this.value = value.subarray(from, to);
    this.why = why.subarray(from, to);
    this.reasons = reasons;
  }

  valueAt(index: number): Value {
    return values[this.value[index]!]!;
  }

  whyAt(index: number): string {
    return this.reasons[this.why[index]!]!;
  }

  at(index: number): Observation {
    return { start: this.start[index]!, end: this.end[index]!, value: this.valueAt(index), why: this.whyAt(index) };
  }
}

type Columns = ReturnType<typeof emptyColumns>;

function emptyColumns(capacity: number) {
  return {
    start: new Float64Array(capacity),
    end: new Float64Array(capacity),
    value: new Uint8Array(capacity),
    why: new Uint32Array(capacity),
  };
}

/** Takes a fifth of the memory of objects, as a long drill has millions of observations. Reasons are interned. */
export class ObservationColumns {
  private columns: Columns;
  private readonly reasons = [""];
  private readonly reasonIndex = new Map<string, number>();
  private count = 0;
  private readonly countByValue = [0, 0, 0];
  private latest = -Infinity;
  private inOrder = true;

  constructor(capacity = 1_024) {
    this.columns = emptyColumns(capacity);
  }

  add(start: number, end: number, value: Value, why: string): void {
    const at = this.count;
    if (at === this.columns.start.length) this.grow();
    const { columns } = this;
    const code = value === "good" ? 0 : values.indexOf(value);
    columns.start[at] = start;
    columns.end[at] = end;
    columns.value[at] = code;
    if (why !== "") columns.why[at] = this.reason(why);
    this.count += 1;
    this.countByValue[code]! += 1;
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

  get counts(): Record<Value, number> {
    const [good = 0, bad = 0, unknown = 0] = this.countByValue;
    return { good, bad, unknown };
  }

  /** Those that started from `fromMs` to `toMs`, without copying them. */
  range(fromMs = -Infinity, toMs = Infinity): ObservationRange {
    this.putInOrder();
    const { start } = this.columns;
    const from = firstWhere(this.count, (index) => start[index]! >= fromMs);
    const to = firstWhere(this.count, (index) => index >= from && start[index]! > toMs);
    return new ObservationRange(this.columns, this.reasons, from, to);
  }

  /** Those that are good or bad. */
  known(): ObservationRange {
    if (this.counts.unknown === 0) return this.range();
    const range = this.range();
    const known = new ObservationColumns(range.size);
    for (let index = 0; index < range.size; index++)
      if (range.valueAt(index) !== "unknown")
        known.add(range.start[index]!, range.end[index]!, range.valueAt(index), range.whyAt(index));
    return known.range();
  }

  /** Visits a {@link range}. */
  each(
    visit: (start: number, end: number, value: Value, why: string) => void,
    fromMs = -Infinity,
    toMs = Infinity,
  ): void {
    const range = this.range(fromMs, toMs);
    for (let index = 0; index < range.size; index++)
      visit(range.start[index]!, range.end[index]!, range.valueAt(index), range.whyAt(index));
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
    const { start, end, value, why } = this.columns;
    const order = Array.from({ length: this.count }, (_, index) => index).sort((a, b) => start[a]! - start[b]!);
    const sorted = emptyColumns(this.count);
    order.forEach((from, to) => {
      sorted.start[to] = start[from]!;
      sorted.end[to] = end[from]!;
      sorted.value[to] = value[from]!;
      sorted.why[to] = why[from]!;
    });
    this.columns = sorted;
    this.latest = sorted.start.at(-1)!;
  }

  private grow(): void {
    // Pages that are never written take no memory, so a large step is cheap, and so is `why` while all is good.
    const larger = emptyColumns(4 * this.count);
    for (const name of ["start", "end", "value"] as const) larger[name].set(this.columns[name]);
    if (this.reasons.length > 1) larger.why.set(this.columns.why);
    this.columns = larger;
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
  const { size, start: starts, end } = observations.range();
  let inOrder = true;
  for (let index = 1; index < size; index++) inOrder &&= end[index - 1]! <= end[index]!;
  const ends = inOrder ? end : end.toSorted();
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
