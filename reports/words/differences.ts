import type { ComparisonNote, Difference, GrownStep, WeaknessFound } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { aside } from "./sentences.ts";
import { visible } from "./untrusted.ts";

/**
 * What a comparison found, in the words that gates, comparisons, baselines and trends share: `slower by 800 ms (500 ms
 * to 1.1 s)`.
 *
 * @param runs the number of current runs
 * @param said formats a figure in its unit
 * @param words what is higher and what is lower; times are slower and quicker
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

/** Where the time went, in half a sentence. */
export function grownInWords({ fault, step, byMs }: GrownStep): string {
  return `the step that grew most: ${visible(step)} after ${visible(fault)}, by ${time(byMs)}`;
}

export function comparisonNote(note: ComparisonNote): string {
  if (note.code === "other-measure")
    return "they do not all break, watch and ask for the same things: their times are not comparable";
  return note.code === "incomplete"
    ? `${note.run} ended early, or broke nothing: its figures are left out`
    : `they are from different environments: ${note.environments.join(", ")}`;
}

/** For an auditor: each SLO that was broken, with what was measured and why. */
export function weaknessLines({ broken, headline }: Pick<WeaknessFound, "broken" | "headline">): string[] {
  return broken.length === 0 ? [headline] : broken.map(({ name, measured, why }) => `${name}: ${measured}${aside(why)}`);
}
