import type { Bar } from "../../core/index.ts";
import { holm } from "./holm.ts";
import { median } from "./median.ts";
import { leastP, rankTest } from "./rank-test.ts";
import { shiftOf } from "./shift.ts";

/**
 * At most this part of all comparisons may call anything slower on a system that has not changed. Promised in
 * docs/gate.md.
 */
export const promisedErrorRate = 0.01;

/** What the test is set to: a fifth is kept in reserve, as two days are never quite alike. */
const errorRate = 0.008;

/** The difference that a comparison should be able to detect, relative to the old value; also the default tolerance. */
export const tolerance = 0.1;

/** More runs than this on each side are not proposed: they take a night. */
const mostProposed = 30;

/** Figures of one kind, one from each run: lengths of time in milliseconds, or parts of a limit. */
export interface Sample {
  readonly values: readonly number[];
  /** The typical error of a value: the resolution of the probe that measured it. */
  readonly plusMinus: number;
}

export interface Pair {
  readonly now: Sample;
  readonly before: Sample;
  /** Slower by no more than this part of what it was is tolerated: 0.1 is 10%. */
  readonly tolerated: number;
}

export type Finding = "slower" | "quicker" | "no slower" | "too few runs";

export interface Difference {
  readonly finding: Finding;
  /** The typical difference between a value of now and one of before; negative when it became quicker. */
  readonly by: number;
  /** Relative to the old value; null if that was zero. */
  readonly byPart: number | null;
  /** 95%; null with too few runs for one. */
  readonly interval: Bar | null;
  /**
   * How likely the values would be so much higher by chance alone; null where the difference is too small to matter.
   */
  readonly p: number | null;
  /**
   * With too few runs: how many more would detect a difference of 10%; null if even {@link mostProposed} on each side
   * wouldn't.
   */
  readonly more: { readonly now: number; readonly before: number } | null;
}

/**
 * What became slower or quicker by more than noise: the one method behind gates, baselines, comparisons and trends.
 * Each finding has to pass three tests: the values rank higher than chance explains (by {@link rankTest}, corrected for
 * the number of comparisons by {@link holm}), the typical difference is more than what is tolerated, and it is more
 * than what one measurement can be wrong by.
 *
 * @param pairs all that are compared at once: the more they are, the more each has to differ
 * @returns in the order of `pairs`
 */
export function differences(pairs: readonly Pair[]): Difference[] {
  const found = pairs.map(compare);
  // What differs by too little to matter is not rejected: a larger p-value is always a valid one.
  const slower = holm(
    found.map(({ p }) => p ?? 1),
    errorRate,
  );
  const quicker = holm(
    found.map(({ pQuicker }) => pQuicker ?? 1),
    errorRate,
  );
  return found.map(({ pQuicker: _, ...one }, index) => {
    const pair = pairs[index]!;
    if (slower[index]) return { ...one, finding: "slower", more: null };
    if (quicker[index]) return { ...one, finding: "quicker", more: null };
    if (leastP(pair.now.values.length, pair.before.values.length) <= errorRate / pairs.length)
      return { ...one, finding: "no slower", more: null };
    return { ...one, finding: "too few runs", more: moreRuns(pair, errorRate / pairs.length) };
  });
}

function compare({
  now,
  before,
  tolerated,
}: Pair): Omit<Difference, "finding" | "more"> & { readonly pQuicker: number | null } {
  const was = median(before.values);
  const { by, interval } = shiftOf(now.values, before.values);
  const atLeast = Math.max(tolerated * was, now.plusMinus + before.plusMinus);
  return {
    by,
    byPart: was > 0 && was < Infinity ? by / was : null,
    interval,
    p: by > atLeast ? rankTest(now.values, before.values) : null,
    pQuicker: -by > atLeast ? rankTest(before.values, now.values) : null,
  };
}

/** Assumes the scatter of these samples: with so few it is a guess, and is presented as one. */
function moreRuns({ now, before }: Pair, mostChance: number): Difference["more"] {
  const was = median(before.values);
  const scatter = [now, before]
    .flatMap(({ values, plusMinus }) => [-plusMinus, ...values.map((value) => value - median(values)), plusMinus])
    .filter(Number.isFinite)
    .sort((a, b) => a - b);
  if (!(was > 0 && was < Infinity) || scatter.length === 0) return null;
  for (let size = 2; size <= mostProposed; size += 1) {
    if (leastP(size, size) > mostChance) continue;
    const typical = Array.from(
      { length: size },
      (_, index) => scatter[Math.floor(((index + 0.5) / size) * scatter.length)]!,
    );
    if (
      rankTest(
        typical.map((value) => value + tolerance * was),
        typical,
      ) > mostChance
    )
      continue;
    return { now: Math.max(0, size - now.values.length), before: Math.max(0, size - before.values.length) };
  }
  return null;
}

/**
 * The minimum number of runs for detecting any slowdown, given the number of times compared and the number of runs from
 * before. Fewer could pass everything and see nothing.
 *
 * @returns undefined if no number is enough, because there are too few earlier runs
 */
export function fewestRuns(before: number, comparisons: number): number | undefined {
  const most = 200;
  for (let now = 1; now <= most; now++) if (leastP(now, before) <= errorRate / comparisons) return now;
  return undefined;
}
