import type { Bar } from "../../core/index.ts";

/** Latencies with their error bars, and of how many answers they are. */
export interface Told {
  quantile(q: number, limitMs: number): Bar;
  among(limitMs: number): { counts: "answers" | "requests" | "events"; of: number; unknown: number };
}

/**
 * The smallest of the values that at least `q` of them don't exceed, with so many zeros before the values, and so many
 * infinities after them.
 */
export function quantileOf(sorted: Float64Array, zeros: number, infinities: number, q: number): number {
  const index = Math.max(0, Math.ceil(q * (zeros + sorted.length + infinities)) - 1) - zeros;
  return index < 0 ? 0 : (sorted[index] ?? Infinity);
}
