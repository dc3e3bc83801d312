import { firstWhere, type Bar } from "../core/index.ts";

/** The highest share of comparisons that may report a slowdown on an unchanged system; promised in docs/reference/gate.md. */
export const promisedErrorRate = 0.01;

/** A fifth is kept in reserve, as no two days are quite alike. */
const errorRate = 0.008;

/** The difference that a comparison should be able to detect, relative to the old value; also the default tolerance. */
export const tolerance = 0.1;

/** More runs per side would take all night. */
const mostProposed = 30;

/** One figure from each run: milliseconds, or shares of a limit. */
export interface Sample {
  readonly values: readonly number[];
  /** The typical error of a value: the resolution of the probe that measured it. */
  readonly plusMinus: number;
}

export interface Pair {
  readonly now: Sample;
  readonly before: Sample;
  /** The tolerated slowdown: 0.1 is 10%. */
  readonly tolerated: number;
}

type Finding = "slower" | "quicker" | "no slower" | "too few runs";

export interface Difference {
  readonly finding: Finding;
  /** The typical difference from before; negative if it got faster. */
  readonly by: number;
  /** Relative to the old value; null if that was zero. */
  readonly byPart: number | null;
  /** 95%; null with too few runs for one. */
  readonly interval: Bar | null;
  /** The p-value; null if the difference is too small to matter. */
  readonly p: number | null;
  /**
   * With too few runs: how many more would detect a difference of 10%; null if even {@link mostProposed} on each side
   * wouldn't.
   */
  readonly more: { readonly now: number; readonly before: number } | null;
}

/**
 * What got slower or faster by more than noise; gates, baselines, comparisons and trends all use this. A finding must
 * be significant by {@link rankTest}, corrected by {@link holm}, and its typical difference must exceed both the
 * tolerance and the measurement error. The more `pairs` there are, the more each has to differ.
 */
export function differences(pairs: readonly Pair[]): Difference[] {
  const found = pairs.map(compare);
  // Differences too small to matter are never rejected: a larger p-value is always valid.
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

export interface StepTimes {
  readonly fault: string;
  readonly step: string;
  readonly ms: readonly number[];
}

/** The step behind a recovery that became slower. */
export interface GrownStep {
  readonly fault: string;
  readonly step: string;
  readonly byMs: number;
}

/** The step that grew most, if any. It explains a slowdown, but is no evidence of one. */
export function grownStep(now: readonly StepTimes[], before: readonly StepTimes[]): GrownStep | null {
  const grown = now.flatMap(({ fault, step, ms }): GrownStep[] => {
    const was = before.find((one) => one.fault === fault && one.step === step);
    // "SLO met" is the total, not a step of its own.
    if (!was || step === "SLO met" || ms.length === 0 || was.ms.length === 0) return [];
    const { by: byMs } = shiftOf(ms, was.ms);
    return byMs > 0 ? [{ fault, step, byMs }] : [];
  });
  return grown.toSorted((a, b) => b.byMs - a.byMs)[0] ?? null;
}

/**
 * Holm's step-down correction: which hypotheses to reject, given their p-values, so that the family-wise error rate
 * stays below `errorRate` whatever their dependence.
 */
export function holm(ps: readonly number[], errorRate: number): boolean[] {
  const rejected = ps.map(() => false);
  const order = [...ps.keys()].sort((a, b) => ps[a]! - ps[b]!);
  for (const [place, index] of order.entries()) {
    if (ps[index]! > errorRate / (ps.length - place)) break;
    rejected[index] = true;
  }
  return rejected;
}

/** @returns 0 for no values */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted(ascending);
  const middle = sorted.length >> 1;
  if (sorted.length === 0) return 0;
  const [low, high] = [sorted[sorted.length % 2 === 1 ? middle : middle - 1]!, sorted[middle]!];
  return low === high ? low : (low + high) / 2;
}

/** Infinities have no difference. */
function ascending(a: number, b: number): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

/**
 * The p-value of the one-sided Wilcoxon rank-sum (Mann-Whitney) test that `now` is higher; 1 if a sample is empty.
 * Exact, even with ties. Only ranks count, so infinite values are fine.
 */
export function rankTest(now: readonly number[], before: readonly number[]): number {
  if (now.length === 0 || before.length === 0) return 1;
  const pooled = [...now, ...before];
  const ranks = doubledRanks(pooled);
  const observed = ranks.slice(0, now.length).reduce((sum, rank) => sum + rank, 0);
  return shareOfChoices(ranks, now.length, observed);
}

/** The smallest possible p-value for these sample sizes. */
export function leastP(now: number, before: number): number {
  return now === 0 || before === 0 ? 1 : 1 / choose(now + before, now);
}

/** The chance that the first sample wins at least `wins` of all pairs, assuming no ties. */
function tailOf(now: number, before: number, wins: number): number {
  if (now === 0 || before === 0) return 1;
  const ranks = Array.from({ length: now + before }, (_, index) => 2 * (index + 1));
  return shareOfChoices(ranks, now, 2 * wins + now * (now + 1));
}

/** Doubled, so that the midrank of ties is an integer. */
function doubledRanks(values: readonly number[]): number[] {
  const order = [...values.keys()].sort((a, b) => ascending(values[a]!, values[b]!));
  const ranks = Array<number>(values.length).fill(0);
  for (let first = 0; first < order.length;) {
    let last = first;
    while (last + 1 < order.length && values[order[last + 1]!] === values[order[first]!]) last += 1;
    for (let index = first; index <= last; index++) ranks[order[index]!] = first + last + 2;
    first = last + 1;
  }
  return ranks;
}

/** Of all ways to choose `size` of the ranks, the share whose sum is at least `least`. */
function shareOfChoices(ranks: readonly number[], size: number, least: number): number {
  // Counts the shortfall from the highest rank, which leaves fewer distinct sums.
  const highest = Math.max(...ranks);
  const most = size * highest - least;
  // ways[k][missing]: how many choices of k ranks so far have that total shortfall.
  const ways = Array.from({ length: size + 1 }, () => new Float64Array(most + 1));
  ways[0]![0] = 1;
  for (const rank of ranks) {
    const missing = highest - rank;
    for (let k = size; k >= 1; k--) {
      const [taken, left] = [ways[k]!, ways[k - 1]!];
      for (let sum = most; sum >= missing; sum--) taken[sum]! += left[sum - missing]!;
    }
  }
  return Math.min(1, ways[size]!.reduce((sum, one) => sum + one, 0) / choose(ranks.length, size));
}

function choose(n: number, k: number): number {
  let ways = 1;
  for (let i = 1; i <= Math.min(k, n - k); i++) ways = (ways * (n - i + 1)) / i;
  return ways;
}

/** The probability in each tail. */
const outside = 0.025;

interface Shift {
  readonly by: number;
  /** 95%; null with too few values for one. */
  readonly interval: Bar | null;
}

/**
 * The Hodges-Lehmann shift: the median of all pairwise differences. Its interval is what the rank-sum test would not
 * reject, so the two agree. Infinite values are fine.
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
  const cut = firstWhere(all >> 1, (index) => tailOf(now, before, all - index) > outside);
  cuts.set(key, cut);
  return cut;
}
