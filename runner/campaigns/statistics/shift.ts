import type { Bar } from "../../core/index.ts";
import { ascending, median } from "./median.ts";
import { tailOf } from "./rank-test.ts";

/** What may lie outside of an interval, on each side. */
const outside = 0.025;

/** How far the values of one sample typically lie above those of another, with a confidence interval. */
export interface Shift {
  readonly by: number;
  /** 95%; null with too few values for one. */
  readonly interval: Bar | null;
}

/**
 * Hodges and Lehmann's shift: the median of all differences between a value of one sample and a value of the other. Its
 * interval is what the rank-sum test would not reject, so both say the same. Infinity is a value like others.
 */
export function shiftOf(now: readonly number[], before: readonly number[]): Shift {
  const differences = now.flatMap((one) => before.map((other) => (one === other ? 0 : one - other))).sort(ascending);
  const cut = cutFor(now.length, before.length);
  return {
    by: median(differences),
    interval: cut === 0 ? null : { min: differences[cut - 1]!, max: differences[differences.length - cut]! },
  };
}

const cuts = new Map<string, number>();

/** Which of the sorted differences, from either end, is the end of the interval; 0 when there are too few for one. */
function cutFor(now: number, before: number): number {
  const key = `${Math.min(now, before)} ${Math.max(now, before)}`;
  const known = cuts.get(key);
  if (known !== undefined) return known;
  const all = now * before;
  let [cut, tooMany] = [0, (all >> 1) + 1];
  while (cut + 1 < tooMany) {
    const middle = (cut + tooMany) >> 1;
    if (tailOf(now, before, all - middle + 1) <= outside) cut = middle;
    else tooMany = middle;
  }
  cuts.set(key, cut);
  return cut;
}
