import type { DayDrill, DayMoment, JudgedDay } from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { VerdictValue } from "../../runner/judging/index.ts";
import { utcOf } from "./times.ts";
import { exitMeaning } from "./verdicts.ts";

/** The day's worst verdict in one word: held only if every drill was run, and held. */
export function dayVerdict({ exitCode, drills }: JudgedDay): VerdictValue {
  if (exitCode === 0) return "held";
  return exitCode === 6 || drills.some(({ run }) => run?.verdict.value === "broken") ? "broken" : "inconclusive";
}

/** What came of the day, in a sentence. */
export function dayHeadline(day: JudgedDay): string {
  const ran = day.drills.filter(({ state }) => state === "run");
  const howMany = (value: VerdictValue): number => ran.filter((drill) => drillVerdict(drill) === value).length;
  const parts = (["held", "broken", "inconclusive"] as const)
    .filter((value) => howMany(value) > 0)
    .map((value) => `${howMany(value)} ${value}`);
  const notRun = day.drills.length - ran.length;
  const told = [
    `${ran.length} of ${count(day.drills.length, "drill")} run${parts.length > 0 ? `: ${parts.join(", ")}` : ""}`,
    ...(notRun > 0 ? [`${notRun} not run to the end`] : []),
  ];
  return `${told.join("; ")}.`;
}

/** How the day came to its end, when it didn't go through all that was planned; null otherwise. */
export function dayEnd({ day }: JudgedDay): string | null {
  switch (day.outcome) {
    case "finished":
      return null;
    case "stopped":
      return `The day was ended early: ${day.outcomeReason}`;
    case "interrupted":
      return `The day was interrupted: ${day.outcomeReason}`;
    case "failed":
      return `The day could not go on: ${day.outcomeReason}`;
    case null:
      return "The day did not end: it was killed, or is still going on";
  }
}

/** As the exit code of the day: what it means. */
export function dayExit({ exitCode }: JudgedDay): string {
  return exitCode === 4 ? "inconclusive: a drill could not be judged, or was not run" : exitMeaning(exitCode);
}

/** The verdict on a drill; inconclusive for one that has none. */
export function drillVerdict({ run }: DayDrill): VerdictValue {
  return run?.verdict.value ?? "inconclusive";
}

/** What is shown in place of a drill's verdict. */
export function drillState(drill: DayDrill): string {
  switch (drill.state) {
    case "run":
      return drillVerdict(drill);
    case "died":
      return "killed";
    case "skipped":
      return drill.skippedFor === "no-go" || drill.skippedFor === "left out" ? drill.skippedFor : "not run";
    case "not run":
      return "not run";
  }
}

/** The drill in a sentence: the headline of its verdict, or why it has none. */
export function drillSays({ run, state, why }: DayDrill): string {
  return run && state === "run" ? run.verdict.headline : why;
}

/**
 * The page of a drill's own report, seen from the day's folder beside it; null where it isn't known, or is no folder's
 * name.
 */
export function reportLink({ runId }: DayDrill): string | null {
  return runId !== null && /^\d{8}T\d{6}Z-[a-z0-9-]+$/.test(runId) ? `../${runId}/report.html` : null;
}

/** Drills that may have left a fault in place. */
export function leftBroken({ drills }: JudgedDay): readonly DayDrill[] {
  return drills.filter(({ mayBeLeft }) => mayBeLeft);
}

/** `10:21:33`, in UTC. */
export function momentTime({ at }: DayMoment): string {
  return Number.isNaN(Date.parse(at)) ? at : new Date(at).toISOString().slice(11, 19);
}

/**
 * What happened, or who said what, as minutes say it: `Kim: go`; a note with how long the drill had been breaking
 * something.
 */
export function momentText({ kind, who, text, tMs }: DayMoment): string {
  if (kind === "note")
    return `Note${tMs === null ? "" : `, ${time(Math.abs(tMs))} ${tMs < 0 ? "before" : "after"} the first fault`}: ${text}`;
  if (kind === "question") return `Asked: ${text}`;
  return who === null ? `${text.slice(0, 1).toUpperCase()}${text.slice(1)}` : `${who}: ${text}`;
}

/**
 * Who said what to a drill: `go: Kim, Sam (all green)`; null when nobody was asked, or when it is why the drill wasn't
 * run.
 */
export function answersText({ answers, skippedFor }: DayDrill): string | null {
  if (skippedFor === "no-go") return null;
  const said = (word: string, isGo: boolean): string[] => {
    const people = answers
      .filter(({ go }) => go === isGo)
      .map(({ who, why }) => (why === "" ? who : `${who} (${why})`));
    return people.length === 0 ? [] : [`${word}: ${people.join(", ")}`];
  };
  return answers.length === 0 ? null : [...said("no-go", false), ...said("go", true)].join("; ");
}

/** `2026-11-24, 10:00 to 12:31 UTC`. */
export function dayTimes({ day: { startedAt, endedAt } }: JudgedDay): string {
  const [from, to] = [utcOf(startedAt), utcOf(endedAt)];
  const isOneDate = from.slice(0, 10) === to.slice(0, 10);
  return `${from.slice(0, 10)}, ${from.slice(11, 16)} to ${isOneDate ? "" : `${to.slice(0, 10)}, `}${to.slice(11, 16)} UTC`;
}

/** Who led the day, who else answered, and who was to be told, each in a line. */
export function dayPeople({ day: { by, ledBy, people, tell } }: JudgedDay): string[] {
  const others = people.filter((name) => !ledBy.includes(name));
  return [
    `Led by ${ledBy.length === 0 ? by : ledBy.join(", then ")}`,
    ...(others.length === 0 ? [] : [`Also answered: ${others.join(", ")}`]),
    ...(tell.length === 0
      ? []
      : [`To be told: ${tell.map(({ who, where }) => (where === undefined ? who : `${who} (${where})`)).join(", ")}`]),
  ];
}

/** Where findings begin, in the Markdown: what people write below it is kept when the report is made again. */
export const keptFrom = "<!-- From here on the file is yours: it is kept when the report is made again. -->";
