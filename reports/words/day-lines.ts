import type { DayBodies, DayDrill, DayWords, JudgedDay, PlannedStep } from "../../runner/campaigns/index.ts";
import { time } from "../../runner/core/durations.ts";
import {
  dayEnd,
  dayExit,
  dayHeadline,
  drillSays,
  drillState,
  killedMeanwhile,
  leftBroken,
  recipients,
  recoverDrill,
  drillLook,
  stepName,
} from "./day.ts";
import { stopInWords } from "./gate.ts";
import { because } from "./sentences.ts";
import { fieldLines } from "../fields/render.ts";

export function countdownLine(title: string, leftMs: number): string {
  return `“${title}” begins in ${time(leftMs)}`;
}

function drillEndLine(title: string, { code, run }: Pick<DayBodies["drill.ended"], "code" | "run">): string {
  return `“${title}” ${code === null ? "was killed." : `ended with exit code ${code}.${run ? ` ${run.verdict.headline}` : ""}`}`;
}

export const dayReasons = {
  finished: "no steps are left",
  noGo: "no-go for the day",
  killedMeanwhile,
  noGoAfterCutOff: "no-go after a drill that was cut off",
  noGoTo: (question: string) => `no-go: ${question}`,
  noGoFor: (title: string) => `no-go for “${title}”, which ends the day`,
  noGoAfter: (title: string, wasRun: boolean) => `no-go after “${title}”${wasRun ? "" : " could not be run"}`,
  stoppedBy: (who: string, why: string) => `stopped by ${who}${because(why)}`,
  leftOutBy: (who: string, why: string) => `left out by ${who}${because(why)}`,
  forbiddenByEdit: (file: string, why: string) =>
    `${file} was edited after the day began, and now forbids this: ${why}`,
  invalidAfterEdit: (file: string, why: string) =>
    `${file} was edited after the day began, and is now invalid, so it can't be checked for new blackouts: ${why}`,
  interruptedBy: (how: string) => `interrupted by ${how}`,
  unanswered: (question: string) => `nobody was there to answer: ${question}`,
};

const dayQuestions = {
  day: "Has everybody been told? Go or no-go for the day?",
  drill: (title: string) => `Go or no-go for “${title}”?`,
  goOn: (outcome: string) => `${outcome} Continue the day?`,
  goOnWithout: (title: string) => `“${title}” cannot be run; continue the day?`,
};

export const drillLines = {
  waiting: (title: string) => `waiting for a second person to approve “${title}”`,
  begins: (next: string) => `Starting; ${next}`,
  skipped: (why: string) => `Not run: ${why}`,
  postponed: (drills: readonly DayDrill[]) =>
    `Not run so far:\n${drills.map(({ number, planned, why }) => ` ${String(number).padStart(2)}. ${planned.title}: ${why}`).join("\n")}`,
};

/** @param recoverCommand undoes what a run has left, or any run */
export const dayWords = (plan: DayWords["plan"], recoverCommand: (run: string | null) => string): DayWords => ({
  reasons: dayReasons,
  questions: dayQuestions,
  checking: (number, of, { title, drill, seed }) =>
    `Drill ${number} of ${of}: ${title} (${drill}, seed ${seed})\nChecking what would be hit, and whether that is safe …`,
  plan,
  unapproved: ({ lacks, command, file }) =>
    `Not approved yet: ${lacks.join("\n")}\nA second person types:\n\n  ${command}\n\nThe day resumes once the approval file is here: ${file}`,
  approved: (by) => `Approved by ${by}`,
  skipped: drillLines.skipped,
  ended: drillEndLine,
  fieldLines: ({ run }) => fieldLines(run?.verdict.fields),
  mayBeLeft: (run) => `A fault may still be in force. Undo it, and check by hand: ${recoverCommand(run)}`,
  restored: (run) => `All faults that run ${run} had left are undone`,
  stopped: (stop) => stopInWords(stop, "game day"),
});

/** @param when such as `at 10:45`, in UTC; empty if unknown */
export function nextLine(coming: string, when: string): string {
  return `next${when && `, ${when} UTC`}: ${coming}`;
}

/** The summary at the end of a day. */
export function closingLines(day: JudgedDay, resumeCommand: string): string[] {
  const end = dayEnd(day);
  return [
    `Game day: ${day.day.title}`,
    ...day.drills.flatMap((drill) => [
      `  ${drill.run && drill.state === "run" ? drillLook(drill).sign : "·"} ${drillState(drill).padEnd(12)}  ${drill.number}. ${drill.planned.title}: ${drillSays(drill)}`,
      ...(drill.exitCode === 0 ? [] : fieldLines(drill.run?.verdict.fields).map((line) => `  ${line}`)),
    ]),
    ...leftBroken(day).map(
      ({ planned, runId }) => `A fault of “${planned.title}” may still be in force: ${recoverDrill(runId)}`,
    ),
    ...(end === null ? [] : [end]),
    `${dayHeadline(day)} Exit code ${day.exitCode}: ${dayExit(day)}`,
    ...(day.day.isAnythingLeft ? [`To resume it: ${resumeCommand}`] : []),
  ];
}

interface AnnouncementInput extends Pick<DayBodies["day.started"], "gameday" | "environment" | "seed" | "steps"> {
  /** UTC, milliseconds since 1970. */
  readonly wallMs: number;
  /** Ends a drill from any terminal. */
  readonly stopCommand: string;
  readonly stopWhere: string;
}

function dayText(steps: readonly PlannedStep[]): string[] {
  let drills = 0;
  return steps.map((step) => {
    if (step.kind !== "drill") return `     ${stepName(step)}`;
    drills += 1;
    const set = step.set.length > 0 ? `, ${step.set.join(", ")}` : "";
    return ` ${String(drills).padStart(2)}. ${step.title} (${step.drill}${set}${step.drawnBy === null ? "" : `; drawn by "${step.drawnBy}"`})`;
  });
}

/** A step in a few words, for what comes next: `drill 2 of 3, Lose the leader`. */
export function stepText(steps: readonly PlannedStep[], index: number): string {
  const step = steps[index];
  if (!step) return "the end of the day";
  if (step.kind !== "drill") return stepName(step);
  const drills = steps.filter(({ kind }) => kind === "drill");
  return `drill ${drills.indexOf(step) + 1} of ${drills.length}, ${step.title}`;
}

/** The announcement, to paste into a chat or an email. Has no final newline. */
export function announcementText({
  gameday,
  environment,
  seed,
  steps,
  wallMs,
  stopCommand,
  stopWhere,
}: AnnouncementInput): string {
  const { title, why, tell, announcement, timeZone } = gameday;
  return [
    `Game day: ${title}`,
    `When: from ${whenText(wallMs, timeZone)}`,
    `Where: environment ${environment}`,
    ...(why === undefined ? [] : [`Why: ${why.trim()}`]),
    ...(announcement === undefined ? [] : ["", announcement.trim()]),
    "",
    `What will be done, in this order (seed ${seed}):`,
    ...dayText(steps),
    "",
    `To end it at once, ${stopWhere}: ${stopCommand}`,
    ...(tell.length === 0 ? [] : ["", `To: ${recipients(tell)}`]),
  ].join("\n");
}

function whenText(wallMs: number, timeZone: string | undefined): string {
  const utc = `${new Date(wallMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  if (timeZone === undefined || timeZone === "UTC") return utc;
  const there = new Intl.DateTimeFormat("en-GB-u-ca-gregory-nu-latn", {
    timeZone,
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
  }).format(wallMs);
  return `${utc} (${there} in ${timeZone})`;
}

/** Introduces a day. A new day's steps are left to its announcement, which follows. */
export function openingText(started: DayBodies["day.started"], folder: string, isResumed: boolean): string {
  return [
    `Game day: ${started.gameday.title}, in ${started.environment}, with seed ${started.seed}`,
    `Journal and report: ${folder}`,
    ...(isResumed ? ["", "Planned:", ...dayText(started.steps)] : []),
    "",
  ].join("\n");
}
