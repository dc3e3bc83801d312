/** Student's t at 97.5%, by degrees of freedom: from 2, as fewer values tell nothing of how they vary. */
const studentsT = [4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262];

/** With fewer values than this, nothing can be said of the next one. */
export const fewestValues = 3;
/** More than these are not looked at: {@link nextValue} takes the first. */
export const mostValues = studentsT.length + 2;

/** Lengths of time below this many milliseconds count as alike: that none was measured may be luck. */
const alikeMs = 100;
/** Values that happen to be the same say too little of how they vary. */
const leastSpread = 0.1;

/**
 * The 95% prediction interval for the next of a series of durations, if nothing changes. Durations vary by factors
 * rather than by sums, so this is Student's interval on their logarithms.
 *
 * @param lengthsMs finite; the newest first
 * @returns undefined with too few of them
 */
export function nextValue(
  lengthsMs: readonly number[],
): { readonly minMs: number; readonly maxMs: number } | undefined {
  const logs = lengthsMs.slice(0, mostValues).map((ms) => Math.log(ms + alikeMs));
  const t = studentsT[logs.length - fewestValues];
  if (t === undefined) return undefined;
  const mean = logs.reduce((sum, one) => sum + one, 0) / logs.length;
  const spread = Math.sqrt(logs.reduce((sum, one) => sum + (one - mean) ** 2, 0) / (logs.length - 1));
  const reach = t * Math.max(spread, leastSpread) * Math.sqrt(1 + 1 / logs.length);
  return { minMs: Math.max(0, Math.exp(mean - reach) - alikeMs), maxMs: Math.exp(mean + reach) - alikeMs };
}
