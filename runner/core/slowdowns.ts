// How much slower a probe was answered than before the first fault.
import { sum } from "./counts.ts";

/** The latencies of the good answers around a moment. */
interface LatencySlice {
  readonly atMs: number;
  readonly p50: number;
}

interface TimedProbe {
  readonly streams: readonly { readonly latency: readonly LatencySlice[] }[];
}

/** The judge's shortest slice, used as the length of an isolated one. */
const shortestSliceMs = 1_000;

/** Times below this say more about this machine than about the platform. */
const leastMs = 1;

export function usualGapMs(slices: readonly Pick<LatencySlice, "atMs">[]): number {
  const gaps = slices
    .slice(1)
    .map((slice, index) => slice.atMs - slices[index]!.atMs)
    .sort((left, right) => left - right);
  return gaps[Math.floor(gaps.length / 2)] || shortestSliceMs;
}

export interface Slowdown {
  readonly fromMs: number;
  readonly toMs: number;
  readonly p50: number;
  /** Relative to before the first fault. */
  readonly factor: number;
}

/**
 * Compares each slice with the median before the first fault (time 0).
 *
 * @param minBefore with fewer slices before the fault, the result is undefined
 */
export function slowdowns(
  latencies: readonly LatencySlice[],
  minBefore = 2,
): { readonly usualMs: number; readonly slices: readonly Slowdown[] } | undefined {
  const known = latencies.filter(({ atMs, p50 }) => Number.isFinite(atMs) && p50 > 0);
  const halfMs = usualGapMs(known) / 2;
  const before = known
    .filter(({ atMs }) => atMs + halfMs <= 0)
    .map(({ p50 }) => p50)
    .sort((a, b) => a - b);
  if (before.length < minBefore) return undefined;
  const usualMs = Math.max(leastMs, before[Math.floor(before.length / 2)]!);
  return {
    usualMs,
    slices: known.map(({ atMs, p50 }) => ({ fromMs: atMs - halfMs, toMs: atMs + halfMs, p50, factor: p50 / usualMs })),
  };
}

/** Users notice answers that take this many times as long as usual, and this much longer, if that goes on for a while. */
export const noticeable = { factor: 3, byMs: 100, forMs: 2_000 };

/** The slices of each stream in which answers were noticeably slower than before the fault. */
export function slowSpells({ streams }: TimedProbe) {
  return streams.flatMap(({ latency }) => {
    // One slice is too noisy a baseline for a chart of factors, but enough for a difference this large.
    const { usualMs = 0, slices = [] } = slowdowns(latency, 1) ?? {};
    const slowerBy = (ms: number): Slowdown[] =>
      slices.filter(({ toMs, factor, p50 }) => toMs > 0 && factor >= noticeable.factor && p50 - usualMs >= ms);
    const lengthOf = (some: readonly Slowdown[]): number => sum(some.map(({ fromMs, toMs }) => toMs - fromMs));
    if (lengthOf(slowerBy(noticeable.byMs)) < noticeable.forMs) return [];
    // A slowdown that hovers around the threshold is counted in full, but a stray slice below it is not.
    const [clearly, nearly] = [new Set(slowerBy(noticeable.byMs)), new Set(slowerBy(noticeable.byMs / 2))];
    const slow = slices.filter(
      (slice, index) =>
        clearly.has(slice) || (nearly.has(slice) && (nearly.has(slices[index - 1]!) || nearly.has(slices[index + 1]!))),
    );
    const last = slow.at(-1)!;
    return {
      usualMs,
      forMs: lengthOf(slow),
      /** Several slices in a row were slow, which a stray answer can't cause. */
      isSteady: slices.some((_slice, index) => [0, 1, 2].every((next) => clearly.has(slices[index + next]!))),
      peakMs: Math.max(...slow.map(({ p50 }) => p50)),
      /** A slow median shows that answers were slow until at least the middle of its slice. */
      end: { min: (last.fromMs + last.toMs) / 2, max: last.toMs },
      hasEnded: last !== slices.at(-1),
    };
  });
}
