import type { WeaknessFound } from "../../runner/campaigns/index.ts";
import type { ComparisonNote, Difference, GrownStep, SummedTime, TrendSeries } from "../../runner/history/index.ts";
import { count, measuredTime } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { aside } from "./sentences.ts";
import { visible } from "../escaping/untrusted.ts";
import { stepName } from "./recoveries.ts";

/**
 * `slower by 800 ms (500 ms to 1.1 s)`, for gates, comparisons, baselines and trends alike.
 *
 * @param runs the number of current runs
 * @param said formats a figure in its unit
 * @param words for higher and lower; slower and quicker for times
 */
export function differenceInWords(
  { finding, by, interval, more }: Pick<Difference, "finding" | "by" | "interval" | "more">,
  runs: number,
  said: (size: number) => string = time,
  words = { slower: "slower", quicker: "quicker" },
): string {
  if (finding === "no slower") return `no ${words.slower}, as far as ${count(runs, "run")} can tell`;
  if (finding === "too few runs")
    return more
      ? `too few runs: ${moreInWords(more)} would show a difference of 10%`
      : "too few runs, and the figures are not exact enough to show a difference of 10%";
  if (!Number.isFinite(by)) return `${words[finding]}: most did not end${by < 0 ? " before" : ""}`;
  const ends = interval && [Math.abs(interval.min), Math.abs(interval.max)].sort((a, b) => a - b);
  return `${words[finding]} by ${said(Math.abs(by))}${ends ? ` (${said(ends[0]!)} to ${said(ends[1]!)})` : ""}`;
}

function moreInWords({ now, before }: NonNullable<Difference["more"]>): string {
  if (now === before) return `${now} more on each side`;
  return [...(now > 0 ? [`${now} more now`] : []), ...(before > 0 ? [`${before} more before`] : [])].join(" and ");
}

export function grownInWords({ fault, step, byMs }: GrownStep): string {
  return `the step that grew most: ${visible(stepName(step))} after ${visible(fault)}, by ${time(byMs)}`;
}

export function comparisonNote(note: ComparisonNote): string {
  if (note.code === "other-measure") return "their faults, probes or SLOs differ: their times are not comparable";
  return note.code === "incomplete"
    ? `${note.run} ended early, or injected no fault: its figures are left out`
    : `they are from different environments: ${note.environments.join(", ")}`;
}

export function weaknessLines({ broken }: Pick<WeaknessFound, "broken">): string[] {
  return broken.map(({ name, measured, why }) => `${name}: ${measured}${aside(why)}`);
}

/** A measured duration with its error, as the run's own report shows it. */
export function summedTime({ ms, plusMs, minusMs }: SummedTime): string {
  if (!Number.isFinite(ms)) return "not recovered";
  return measuredTime({ min: ms - minusMs, max: ms + plusMs }, ms);
}

/** `the newest 5 runs, beside the 20 before: slower by 800 ms (500 ms to 1.1 s)`. */
export function trendChange(change: NonNullable<TrendSeries["change"]>): string {
  return `the newest ${count(change.newest, "run")}, beside the ${change.before} before: ${differenceInWords(change, change.newest)}`;
}

export const onOneSide = (drills: readonly string[]): string =>
  `only on one side, and not compared: ${drills.join(", ")}`;

export const trendWords = {
  noTimes: (drill: string) => `no run of ${drill} has measured a time`,
  leftOut: (runs: number) => `${count(runs, "run")} left out: cut short, or no fault injected`,
  dottedLimit: (limitMs: number) => `The dotted line is the limit, ${time(limitMs)} in the newest run. `,
  limit: (limitMs: number, isOnChart: boolean) =>
    isOnChart ? `; │ is the limit, ${time(limitMs)} now` : `; the limit, ${time(limitMs)} now, is off the chart`,
};
