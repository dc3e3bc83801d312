import type { VerdictValue } from "../../judging/index.ts";
import { differences, tolerance, type Difference, type Sample } from "../statistics/differences.ts";
import { median } from "../statistics/median.ts";
import type { RunSummary, SummedTime } from "./summary.ts";

/** How long recovery took, run after run. Plain data. */
export interface Trend {
  readonly drill: string;
  readonly series: readonly TrendSeries[];
  /** How many runs are left out because they ended early or broke nothing. */
  readonly leftOut: number;
}

export interface TrendSeries {
  /** The SLO's name, or `last target whole again`. */
  readonly name: string;
  /** Which figure: `recovery`, `p99`. */
  readonly of: string;
  /** By time, oldest first; at least one. */
  readonly points: readonly TrendPoint[];
  /** The newest runs beside those before them; null where there are none before. */
  readonly change: (Difference & { readonly newest: number; readonly before: number }) | null;
}

export interface TrendPoint extends SummedTime {
  readonly run: string;
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  readonly verdict: VerdictValue;
  /** What was allowed then; null where nothing was said. */
  readonly limitMs: number | null;
}

/** How many runs count as recent at most, and how many earlier ones they are compared with. */
const sizes = { newest: 5, before: 20 } as const;

/** The name of the series that no SLO is about. */
const wholeAgain = "the last target is healthy again";

/**
 * The times of a drill's SLOs over its runs, and how long it took until all was whole. Pure.
 *
 * @param runs of one drill, in any order
 */
export function trendOf(drill: string, runs: readonly RunSummary[]): Trend {
  const complete = runs.filter((run) => run.complete).toSorted((a, b) => (a.startedAt < b.startedAt ? -1 : 1));
  const series = new Map<string, { name: string; of: string; points: TrendPoint[] }>();
  const add = (name: string, of: string, point: TrendPoint): void => {
    const key = JSON.stringify([name, of]);
    const one = series.get(key) ?? { name, of, points: [] };
    series.set(key, one);
    one.points.push(point);
  };
  for (const { run, startedAt, slos, recovery, verdict } of complete) {
    for (const slo of slos) {
      for (const { of, limitMs, ms, plusMs, minusMs } of slo.times)
        add(slo.name, of, { run, startedAt, verdict: slo.verdict, limitMs, ms, plusMs, minusMs });
    }
    if (recovery) add(wholeAgain, "recovery", { run, startedAt, verdict, limitMs: null, ...recovery });
  }
  const all = [...series.values()];
  const halves = all.map(({ points }) => {
    const from = points.length - Math.min(sizes.newest, Math.ceil(points.length / 2));
    return { newest: points.slice(from), before: points.slice(Math.max(0, from - sizes.before), from) };
  });
  const compared = halves.filter(({ before }) => before.length > 0);
  const found = differences(
    compared.map(({ newest, before }) => ({ now: sampleOf(newest), before: sampleOf(before), tolerated: tolerance })),
  );
  const changes = halves.map((half) => {
    const index = compared.indexOf(half);
    return index < 0 ? null : { ...found[index]!, newest: half.newest.length, before: half.before.length };
  });
  return {
    drill,
    series: all.map((one, index) => ({ ...one, change: changes[index]! })),
    leftOut: runs.length - complete.length,
  };
}

function sampleOf(points: readonly TrendPoint[]): Sample {
  return { values: points.map(({ ms }) => ms), plusMinus: median(points.map(({ plusMs }) => plusMs)) };
}
