// How much slower a probe was answered than before the first fault.
import type { LatencySlice } from "../../runner/judging/index.ts";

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

/** Compares each slice with the median before the first fault (time 0); empty if there is too little baseline. */
export function slowdowns(
  latencies: readonly LatencySlice[],
): { readonly usualMs: number; readonly slices: readonly Slowdown[] } | undefined {
  const known = latencies.filter(({ atMs, p50 }) => Number.isFinite(atMs) && p50 > 0);
  const halfMs = usualGapMs(known) / 2;
  const before = known
    .filter(({ atMs }) => atMs + halfMs <= 0)
    .map(({ p50 }) => p50)
    .sort((a, b) => a - b);
  if (before.length < 2) return undefined;
  const usualMs = Math.max(leastMs, before[Math.floor(before.length / 2)]!);
  return {
    usualMs,
    slices: known.map(({ atMs, p50 }) => ({ fromMs: atMs - halfMs, toMs: atMs + halfMs, p50, factor: p50 / usualMs })),
  };
}
