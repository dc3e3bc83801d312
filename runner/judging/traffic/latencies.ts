import { inflateSync } from "node:zlib";
import { build, encodeIntoCompressedBase64, type JsHistogram } from "hdr-histogram-js";
import { ExpectedError, messageOf, rounded, type Bar, type LatencySummary } from "../../core/index.ts";
import { failedIn, failuresOf, spacingOf, type Compared, type RequestWindow } from "../../platform/index.ts";
import type { JudgedLoad, JudgedStream, LatencySlice, RequestSlice } from "../judged-run.ts";
import type { History, LoadHistory, RequestHistory } from "../run-history.ts";

/** The resolution: one part in a thousand, from a microsecond to an hour. */
const shape = {
  lowestDiscernibleValue: 1,
  highestTrackableValue: 3_600_000_000,
  numberOfSignificantValueDigits: 3,
  bitBucketSize: 32,
  useWebAssembly: false,
} as const;
const usPerMs = 1_000;
/** Gives the buckets' bounds, and is filled only to be encoded. */
const histogram = build(shape) as JsHistogram;

/** An HdrHistogram of microseconds in the standard interchange format (V2, compressed, base64); undefined if empty. */
export function encodeLatencies(latenciesMs: readonly number[]): string | undefined {
  if (latenciesMs.length === 0) return undefined;
  histogram.reset();
  for (const ms of latenciesMs) histogram.recordValue(within(Math.round(ms * usPerMs)));
  return encodeIntoCompressedBase64(histogram);
}

/** Any number of latencies in bounded memory. Milliseconds. */
export class Latencies {
  /** By bucket. The library would allocate and visit thousands of empty ones for the ten requests of a slice. */
  readonly #counts = new Map<number, number>();
  #count = 0;
  /** The harness's longest delay in sending: that much may not be the service's fault. */
  lateMs = 0;

  get count(): number {
    return this.#count;
  }

  get maxMs(): number {
    return this.quantile(1).max;
  }

  /** @param encoded as {@link encodeLatencies} writes it */
  add(encoded: string | readonly string[], lateMs = 0): void {
    counts.fill(0);
    const end = [encoded].flat().reduce((max, one) => Math.max(max, addCounts(one)), 0);
    for (let index = 0; index < end; index += 1) if (counts[index] !== 0) this.#addTo(index, counts[index]!);
    this.lateMs = Math.max(this.lateMs, lateMs);
  }

  addAll(other: Latencies): void {
    other.#counts.forEach((count, index) => this.#addTo(index, count));
    this.lateMs = Math.max(this.lateMs, other.lateMs);
  }

  encoded(): string {
    histogram.reset();
    this.#counts.forEach((count, index) => histogram.recordValueWithCount(highestUs(index), count));
    return encodeIntoCompressedBase64(histogram);
  }

  /** Rounded to a hundredth of a millisecond; null if empty. */
  summary(): LatencySummary | null {
    if (this.count === 0) return null;
    const sorted = this.#sortedIndexes();
    const at = (q: number): number => rounded(highestUs(this.#indexAt(q, sorted)) / usPerMs, 2);
    return { p50: at(0.5), p99: at(0.99), "p99.9": at(0.999), max: at(1) };
  }

  /** Counts by upper bound in milliseconds, to three digits; each bound is 10^0.1 times the previous one. */
  buckets(): Record<string, number> {
    const counts: Record<string, number> = {};
    for (const index of this.#sortedIndexes()) {
      const bound = upperBound(highestUs(index) / usPerMs);
      counts[bound] = (counts[bound] ?? 0) + this.#counts.get(index)!;
    }
    return counts;
  }

  /** The error bar is the bucket's width. `q` is from 0 to 1. */
  quantile(q: number): Bar {
    const index = this.#indexAt(q, this.#sortedIndexes());
    return { min: histogram.valueFromIndex(index) / usPerMs, max: highestUs(index) / usPerMs };
  }

  #sortedIndexes(): Uint16Array {
    return Uint16Array.from(this.#counts.keys()).sort();
  }

  #indexAt(q: number, sorted: Uint16Array): number {
    // A rounding error must not make 7% of 100 the eighth.
    let left = Math.min(q, 1) * this.count * (1 - 2 * Number.EPSILON);
    return sorted.find((index) => (left -= this.#counts.get(index)!) <= 0) ?? 0;
  }

  #addTo(index: number, count: number): void {
    this.#counts.set(index, (this.#counts.get(index) ?? 0) + count);
    this.#count += count;
  }
}

function highestUs(index: number): number {
  return histogram.highestEquivalentValue(histogram.valueFromIndex(index));
}

const headerBytes = 40;
/** By bucket, for {@link Latencies.add}. */
const counts = new Float64Array(24 * 1_024);

/**
 * The library's decoder builds a whole histogram for each, which is too slow for a fleet of observers; so is checking
 * them in the journal's schema.
 *
 * @returns the index after its last bucket
 */
function addCounts(encoded: string): number {
  try {
    // One chunk nearly always holds it, which spares zlib its window and Node a copy.
    const chunkSize = Math.max(1_024, 2 * encoded.length);
    const bytes = inflateSync(Buffer.from(encoded, "base64").subarray(8), { chunkSize });
    // Variable-length integers with the sign in the lowest bit; a negative one skips that many empty buckets.
    let index = 0;
    for (let at = headerBytes; at < bytes.length;) {
      let value = bytes[at]! & 127;
      for (let weight = 128; bytes[at++]! > 127; weight *= 128) value += (bytes[at]! & 127) * weight;
      // Without a branch on the sign, which the processor can't predict.
      const sign = value & 1;
      counts[index]! += ((1 - sign) * value) / 2;
      index += 1 + sign * (value >>> 1);
    }
    if (bytes.readUInt32BE(4) !== bytes.length - headerBytes || bytes.readUInt32BE(12) !== 3 || index > counts.length)
      throw new Error("it is not a histogram of up to an hour with three digits");
    return index;
  } catch (error) {
    throw new ExpectedError(
      `the journal is damaged: the latencies "${encoded.slice(0, 40)}" can't be unpacked (${messageOf(error)})`,
      undefined,
      { cause: error },
    );
  }
}

export function latenciesIn(windows: readonly { readonly latencies?: string }[]): Latencies {
  const all = new Latencies();
  all.add(windows.flatMap(({ latencies }) => latencies ?? []));
  return all;
}

/** The lowest bucket's bound, in milliseconds. */
const leastBound = 0.1;

function upperBound(ms: number): number {
  const bound = 10 ** (Math.ceil(10 * Math.log10(Math.max(ms, leastBound))) / 10);
  return Number(bound.toPrecision(3));
}

function within(us: number): number {
  return Math.min(shape.highestTrackableValue, Math.max(0, us));
}

interface RequestsOverTime {
  readonly slices: readonly RequestSlice[];
  /** Coarser, as a percentile of few requests is noise. */
  readonly latencies: readonly LatencySlice[];
  /** Successful requests only; null if there were none. */
  readonly latency: LatencySummary | null;
}

/** A chart can't show more. */
const most = { slices: 600, latencies: 300 };
/** Per slice: a share of fewer says little. */
const fewestRequests = 10;
const shortestLatencyMs = 1_000;

export function requestsOverTime({ windows, spacingMs }: RequestHistory): RequestsOverTime {
  const first = windows[0];
  if (!first) return { slices: [], latencies: [], latency: null };
  const wholeMs = windows.at(-1)!.toMs - first.fromMs;
  const windowMs = Math.max(1, Math.round(first.toMs - first.fromMs));
  const whole = new Latencies();
  const coarse = new Map<number, Latencies>();
  const coarseMs = multipleOf(shortestLatencyMs, wholeMs / most.latencies);
  const slices = slicesOf(
    windows,
    multipleOf(windowMs, Math.max(wholeMs / most.slices, fewestRequests * spacingMs)),
  ).map((part): RequestSlice => {
    const own = latenciesIn(part);
    whole.addAll(own);
    const slice = sliceOf(part, own);
    const index = Math.floor(slice.atMs / coarseMs);
    const at = coarse.get(index) ?? new Latencies();
    at.addAll(own);
    coarse.set(index, at);
    return slice;
  });
  const latencies = [...coarse].flatMap(([index, one]) => {
    const summary = one.summary();
    return summary ? [{ atMs: (index + 0.5) * coarseMs, ...summary }] : [];
  });
  return { slices, latencies, latency: whole.summary() };
}

function multipleOf(unitMs: number, leastMs: number): number {
  return unitMs * Math.max(1, Math.ceil(leastMs / unitMs - 1e-9));
}

function slicesOf(windows: readonly RequestWindow[], forMs: number): readonly (readonly RequestWindow[])[] {
  return [...Map.groupBy(windows, ({ fromMs, toMs }) => Math.floor((fromMs + toMs) / 2 / forMs)).values()];
}

function sliceOf(windows: readonly RequestWindow[], latencies: Latencies): RequestSlice {
  const fromMs = windows[0]!.fromMs;
  const forMs = windows.at(-1)!.toMs - fromMs;
  return {
    atMs: rounded(fromMs + forMs / 2, 1),
    forMs: rounded(forMs, 1),
    ok: windows.reduce((total, { ok }) => total + ok, 0),
    failed: failuresOf(windows),
    unknown: windows.reduce((total, { unknown }) => total + unknown, 0),
    buckets: latencies.buckets(),
  };
}

function statusesIn(windows: readonly RequestWindow[]): Record<string, number> {
  const all: Record<string, number> = {};
  for (const { ok, statuses = { 200: ok } } of windows)
    for (const [status, count] of Object.entries(statuses)) if (count > 0) all[status] = (all[status] ?? 0) + count;
  return all;
}

export function countedRequests(requests: RequestHistory): Omit<JudgedStream, "name" | "segments" | "outages"> {
  const { windows } = requests;
  const sum = (of: (window: RequestWindow) => number): number =>
    windows.reduce((total, window) => total + of(window), 0);
  const reasons = Object.entries(failuresOf(windows)).map(([why, count]) => ({ why, count }));
  const unknown = sum((window) => window.unknown);
  if (unknown > 0) reasons.push({ why: "skipped or unobserved", count: unknown });
  const { slices, latencies, latency } = requestsOverTime(requests);
  return {
    good: sum(({ ok }) => ok),
    bad: sum(failedIn),
    unknown,
    latency: latencies,
    requests: {
      lateMs: windows.reduce((most, { lateMs }) => Math.max(most, lateMs), 0),
      latency,
      slices,
      ...(windows.some(({ statuses }) => statuses) && { statuses: statusesIn(windows) }),
    },
    reasons: reasons.sort((a, b) => b.count - a.count),
  };
}

export function judgedLoad(
  { load, endpoint, shadow, windows }: LoadHistory,
  { started, comparisons }: Pick<History, "started" | "comparisons">,
): JudgedLoad {
  const inOrder = windows.toSorted((a, b) => a.fromMs - b.fromMs);
  const to = started.scenario.load?.[load]?.shadow?.to ?? "";
  const own = comparisons.filter((one) => one.load === load && one.endpoint === endpoint);
  return {
    load,
    endpoint,
    ok: windows.reduce((sum, { ok }) => sum + ok, 0),
    failed: failuresOf(windows),
    unknown: windows.reduce((sum, { unknown }) => sum + unknown, 0),
    ...requestsOverTime({ windows: inOrder, spacingMs: spacingOf(inOrder) }),
    ...(shadow ? { copiedTo: to } : own.length > 0 ? { shadow: { to, ...summed(own) } } : {}),
  };
}

function summed(all: readonly Compared[]): Compared {
  const sum = (of: (one: Compared) => number): number => all.reduce((total, one) => total + of(one), 0);
  return {
    same: sum(({ same }) => same),
    different: sum(({ different }) => different),
    unanswered: sum(({ unanswered }) => unanswered),
    told: all.flatMap(({ told }) => told),
  };
}
