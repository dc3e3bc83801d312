// Finds the periods in which a share of the requests kept failing, whoever sent them.
//
// The evidence is the number of good answers between two failures. If a share `p` fails, such a gap has `g` answers
// with a probability of p(1 − p)^g. Each gap is scored by how much likelier it is in a partial outage than in
// background noise, and a run of gaps with a high sum is an outage: this is Page's CUSUM test. Consecutive failures
// have no gap, so a total outage is one event, and can't make the isolated failures around it look like more.
import { tally, type Failure } from "./failures.ts";

/** Failures up to this share are background noise. */
export const noiseShare = 0.005;
/** The shares to look for. Each also finds larger ones, and down to about half of itself. */
const [largeShare, smallShare] = [0.1, 0.02];
/** The chance that noise looks like an outage in a whole run, and that an error bar misses one end of an outage. */
const risk = 0.005;
/** A small share only counts at a rate at which it still fails every few seconds. */
const maxSmallGapMs = 5_000;

/** Consecutive failures, by their indexes in the log. */
interface Burst {
  readonly first: number;
  last: number;
  readonly gap: number;
  /** Good answers inside it, and the number of gaps that they form. */
  goodInside: number;
  gapsInside: number;
}

export interface Recurring {
  /** The indexes of its first and its last failure. */
  readonly first: number;
  readonly last: number;
  /** After this many good answers in a row, it is unlikely to be still going on. */
  readonly quiet: number;
}

interface Search {
  /** The number of answers in the whole stream: a longer one has more chances of a coincidence. */
  readonly total: number;
  readonly spacingMs: number;
  /** Times at which the service is known to have recovered, so that no outage spans them. */
  readonly barriersMs?: readonly number[];
}

/** @param failures in order of time */
export function findRecurring(failures: readonly Failure[], search: Search): Recurring[] {
  const { total, spacingMs, barriersMs = [] } = search;
  const threshold = -Math.log(risk) + Math.log(Math.max(1, noiseShare * total) / 2);
  const isCut = ({ first }: Burst): boolean =>
    barriersMs.some((ms) => first > 0 && failures[first - 1]!.lastMs < ms && ms <= failures[first]!.firstMs);
  const bursts = burstsOf(failures);
  const cores = runsIn(bursts, largeShare, { threshold, maxGap: longestGap(largeShare), isCut });
  const large = bridged(cores, bursts, isCut).flatMap(splitAtLulls);
  const maxGap = Math.min(longestGap(smallShare), maxSmallGapMs / spacingMs);
  const sparse = collapsed(bursts, large);
  const small = maxGap > longestGap(largeShare) ? runsIn(sparse, smallShare, { threshold, maxGap, isCut }) : [];
  const found = bridged(small, sparse, isCut).map(describe);
  const isOutside = ({ first }: Recurring): boolean => found.every((one) => first < one.first || first > one.last);
  return [...large.map(describe).filter(isOutside), ...found].sort((a, b) => a.first - b.first);
}

/** The most good answers in a row that are plausible while this share of the requests fails. */
export const longestGap = (share: number): number => Math.log(risk) / Math.log(1 - share);

function burstsOf(failures: readonly Failure[]): Burst[] {
  const bursts: Burst[] = [];
  for (const [index, { failed, goodBefore, goodInside }] of failures.entries()) {
    if (index === 0 || goodBefore > 0)
      bursts.push({ first: index, last: index, gap: goodBefore, goodInside: 0, gapsInside: 0 });
    const burst = bursts.at(-1)!;
    burst.last = index;
    burst.goodInside += goodInside;
    burst.gapsInside += Math.min(failed - 1, goodInside);
  }
  return bursts;
}

/** The runs of bursts whose score reaches the threshold. Each ends where its score was highest. */
function runsIn(
  bursts: readonly Burst[],
  share: number,
  { threshold, maxGap, isCut }: { threshold: number; maxGap: number; isCut: (burst: Burst) => boolean },
): Burst[][] {
  const [perGap, perGood] = [Math.log(share / noiseShare), Math.log((1 - noiseShare) / (1 - share))];
  // Two failures in a row are common in a partial outage. More than that are probably a total one.
  const own = ({ first, last, gapsInside, goodInside }: Burst): number =>
    perGap * (gapsInside + Number(last - first === 1 && goodInside === 0)) - perGood * goodInside;
  const runs: Burst[][] = [];
  for (let from = 0; from < bursts.length;) {
    let score = Math.max(0, own(bursts[from]!));
    let best = { score, at: from };
    for (let at = from + 1; at < bursts.length && bursts[at]!.gap <= maxGap && !isCut(bursts[at]!); at++) {
      score += perGap - perGood * bursts[at]!.gap;
      if (score < 0) break;
      score += own(bursts[at]!);
      if (score >= best.score) best = { score, at };
    }
    const run = bursts.slice(from, best.at + 1);
    if (best.score >= threshold && gapsIn(run) >= minGaps) runs.push(run);
    from = best.at + 1;
  }
  return runs;
}

/** Two outages in quick succession are not yet a pattern. */
const minGaps = 2;

function gapsIn(run: readonly Burst[]): number {
  return run.reduce((sum, { gapsInside }) => sum + gapsInside + 1, -1);
}

function meanGap(run: readonly Burst[]): number {
  return run.reduce((sum, { gap, goodInside }) => sum + gap + goodInside, -run[0]!.gap) / gapsIn(run);
}

/** How many times its mean the longest of a run's gaps may be. */
const lullFactor = (run: readonly Burst[]): number => Math.log(gapsIn(run) / risk);

/** A long outage has some long gaps by chance, so runs are joined across those that fit their own pace. */
function bridged(runs: readonly Burst[][], bursts: readonly Burst[], isCut: (burst: Burst) => boolean): Burst[][] {
  const indexOf = new Map(bursts.map((burst, index) => [burst, index]));
  const joined: Burst[][] = [];
  for (const run of runs) {
    const before = joined.at(-1);
    const between = before ? bursts.slice(indexOf.get(before.at(-1)!)! + 1, indexOf.get(run[0]!)! + 1) : [];
    const whole = [...(before ?? []), ...between, ...run.slice(1)];
    const longest = between.reduce((high, { gap }) => Math.max(high, gap), 0);
    // The longest gap must not vouch for itself.
    const othersMean = before ? (meanGap(whole) * gapsIn(whole) - longest) / (gapsIn(whole) - 1) : 0;
    if (before && longest <= lullFactor(whole) * othersMean && !between.some(isCut)) joined[joined.length - 1] = whole;
    else joined.push(run);
  }
  return joined;
}

/** How many bursts on either side of a gap show what is usual there. */
const neighbours = 10;

/** Where half of the requests fail, thirty good answers in a row are a recovery, though they wouldn't be at a tenth. */
function splitAtLulls(run: readonly Burst[]): Burst[][] {
  const factor = lullFactor(run) + 2;
  const parts: Burst[][] = [];
  for (const [at, burst] of run.entries()) {
    const sides =
      burst.gap > factor
        ? [run.slice(Math.max(0, at - neighbours), at), run.slice(at, at + neighbours)].filter(
            (side) => side.length > 0 && gapsIn(side) >= neighbours / 2,
          )
        : [];
    if (at === 0 || (sides.length > 0 && burst.gap > factor * Math.max(...sides.map(meanGap)))) parts.push([]);
    parts.at(-1)!.push(burst);
  }
  return parts.filter((part) => gapsIn(part) >= minGaps);
}

/** The bursts with each of these runs as a single one, which is no evidence for anything around it. */
function collapsed(bursts: readonly Burst[], runs: readonly Burst[][]): Burst[] {
  const runOf = new Map(runs.flatMap((run) => run.map((burst) => [burst, run] as const)));
  return bursts.flatMap((burst) => {
    const run = runOf.get(burst);
    if (!run) return burst;
    return run[0] === burst ? { ...burst, last: run.at(-1)!.last, goodInside: 0, gapsInside: 0 } : [];
  });
}

/** A handful of gaps would allow for almost any pace, so their mean counts as if there had been this many more. */
const priorGaps = 4;

function describe(run: readonly Burst[]): Recurring {
  // The upper quantile of the next gap, given the mean of n: (1 + gap / (n × mean))^-n = risk.
  const gaps = gapsIn(run) + priorGaps;
  const quiet = Math.ceil(meanGap(run) * gaps * (risk ** (-1 / gaps) - 1));
  return { first: run[0]!.first, last: run.at(-1)!.last, quiet };
}

/** Whether these failures are clearly more than this share: by three standard deviations. */
export function exceeds(failures: readonly Failure[], share: number): boolean {
  const { failed, good } = tally(failures);
  const total = failed + good;
  // The first and the last answer are failures by construction.
  return failed - 1 > share * total + 3 * Math.sqrt(total * share * (1 - share));
}
