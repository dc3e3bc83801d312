import type { Answer, DayBodies, DayFacts } from "../../runner/campaigns/index.ts";
import { clockTime, time } from "../../runner/core/durations.ts";
import { listedInProse } from "../../runner/core/lists.ts";
import { aside, was } from "./sentences.ts";

// What the terminal says about a game day while it goes on.

export function decisionLine(go: boolean, answers: readonly Answer[]): string {
  return `${go ? "Go" : "No-go"}: ${answers.map(({ who, go: said, why }) => `${who} says ${said ? "go" : "no-go"}${aside(why)}`).join(", ")}`;
}

export function countdownLine(title: string, leftMs: number): string {
  return `“${title}” begins in ${time(leftMs)}`;
}

export function drillEndLine(title: string, { code, run }: Pick<DayBodies["drill.ended"], "code" | "run">): string {
  return `“${title}” ${code === null ? "was killed." : `ended with exit code ${code}.${run ? ` ${run.verdict.headline}` : ""}`}`;
}

export function restoredLine(run: string): string {
  return `Everything that run ${run} had left broken is restored`;
}

export const pauseLines = {
  /** @param ofMs its whole length, if this is what was left of it */
  begun: (forMs: number, ofMs: number | undefined): string =>
    ofMs === undefined ? `Pause of ${time(forMs)}` : `The pause of ${time(ofMs)} resumes: ${clockTime(forMs)} left`,
  status: (leftMs: number): string => `pause: ${clockTime(leftMs)} left`,
  /** @param leftMs undefined unless somebody ended it early */
  ended: (leftMs: number | undefined): string =>
    leftMs === undefined ? "The pause is over" : `The pause was ended with ${clockTime(leftMs)} left`,
};

/**
 * Why a day ends that has been through all its steps. A drill that was cut off has been tried, and has shown nothing.
 */
export function whyFinished({ drills }: DayFacts): string {
  const died = drills.filter(({ state }) => state === "died").map(({ planned }) => `“${planned.title}”`);
  return died.length === 0
    ? "all planned steps are done"
    : `nothing is left to do, but ${listedInProse(died)} ${was(died.length)} cut off and not watched to the end`;
}
