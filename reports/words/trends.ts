import type { RunSummary, SummedTime, TrendSeries } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { measuredTime } from "../../runner/core/figures.ts";
import { differenceInWords } from "./differences.ts";
import { nothing } from "./times.ts";

/** A length that a run measured, with its error, as that run's own report tells it. */
export function summedTime({ ms, plusMs, minusMs }: SummedTime): string {
  if (!Number.isFinite(ms)) return "had not ended";
  return measuredTime({ min: ms - minusMs, max: ms + plusMs }, ms);
}

/**
 * After how long all was well, as the run's report tells it: by the SLO on a recovery that used most of its time;
 * without one, by the last target.
 */
export function backAfter({ slos, recovery }: RunSummary): string {
  const timed = slos.flatMap(({ used, times }) =>
    times.flatMap((time) => (time.of === "recovery" && time.ms > 0 ? [{ time, used: used ?? Infinity }] : [])),
  );
  const [last] = timed.toSorted((a, b) => (b.used > a.used ? 1 : -1));
  const time = last?.time ?? recovery;
  return time ? summedTime(time) : nothing;
}

/**
 * The newest runs beside those before: `the newest 5 runs, beside the 20 before: slower by 800 ms (500 ms to 1.1 s)`.
 */
export function trendChange(change: NonNullable<TrendSeries["change"]>): string {
  return `the newest ${count(change.newest, "run")}, beside the ${change.before} before: ${differenceInWords(change, change.newest)}`;
}
