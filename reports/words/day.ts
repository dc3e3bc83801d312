import { advice } from "../../runner/core/advice.ts";
import type {
  Answer,
  DayBodies,
  DayDrill,
  DayFacts,
  DayMoment,
  DrillFacts,
  JudgedDay,
  MomentFacts,
  PlannedStep,
} from "../../runner/campaigns/index.ts";
import { count } from "../../runner/core/counts.ts";
import { clockTime, time } from "../../runner/core/durations.ts";
import { aside, because, clauses, interruption, said, type Maybe, capitalized } from "./sentences.ts";
import { utcOf } from "./times.ts";
import { exitMeaning } from "./verdicts.ts";
import { lookOf, type Look } from "./looks.ts";

/** The day's worst verdict in one word: held only if every drill was run, and held. */
export function dayLook({ exitCode, drills }: JudgedDay): Look {
  const isBroken = exitCode === 6 || drills.some(({ run }) => run?.verdict.value === "broken");
  return lookOf({
    value: exitCode === 0 ? "held" : isBroken ? "broken" : "inconclusive",
    qualifications: drills.flatMap(({ run }) => run?.verdict.qualifications ?? []),
  });
}

/** `2 of 3 drills run: 2 held, 1 no-go.` */
export function dayHeadline({ drills }: JudgedDay): string {
  const ran = drills.filter(({ state }) => state === "run").length;
  const tally = [...Map.groupBy(drills, drillState)].map(([state, some]) => `${some.length} ${state}`);
  return `${ran} of ${count(drills.length, "drill")} run${because(tally.join(", "))}.`;
}

/** Why the day ended early; null if it didn't. */
export function dayEnd({ day: { outcome, outcomeReason } }: JudgedDay): string | null {
  if (outcome === null) return "The day did not end: it was killed, or is still going on";
  return outcome === "finished" ? null : capitalized(endingOf(outcome, outcomeReason));
}

function endingOf(outcome: DayBodies["day.ended"]["outcome"], reason: string): string {
  return {
    finished: `the day ended: ${reason}`,
    stopped: `the day was ended early: ${reason}`,
    interrupted: `the day was ${interruption(reason)}`,
    failed: `the day could not go on: ${reason}`,
  }[outcome];
}

export function dayExit({ exitCode, drills }: JudgedDay): string {
  if (exitCode === 6 && !drills.some((drill) => drill.exitCode === 6 || drill.mayBeLeft))
    return "the platform was left unhealthy, and a human is needed";
  // Other drills of the day may have run, so "nothing was touched" would be wrong.
  if (exitCode === 2) return "a drill was not run because of bad input";
  if (exitCode === 3) return "a drill was refused";
  return exitCode === 4 ? "inconclusive: a drill could not be judged, or was not run" : exitMeaning(exitCode);
}

/** Inconclusive for a drill without a verdict. */
export function drillLook({ run }: DayDrill): Look {
  return lookOf(run?.verdict ?? { value: "inconclusive" });
}

export function drillState(drill: DayDrill): string {
  const { state, skippedFor } = drill;
  if (state === "run") return drillLook(drill).label;
  if (state === "died") return "killed";
  return state === "skipped" && (skippedFor === "no-go" || skippedFor === "left out") ? skippedFor : "not run";
}

/** The verdict's headline, or why there is none. */
export function drillSays({ run, state, why }: DayDrill): string {
  return run && state === "run" ? run.verdict.headline : why;
}

/** The drill's report, relative to the day's folder; null if the run id is unknown or not a valid folder name. */
export function reportLink({ runId }: DayDrill): string | null {
  return runId !== null && /^\d{8}T\d{6}Z-[a-z0-9-]+$/.test(runId) ? `../${runId}/report.html` : null;
}

export function leftBroken({ drills }: JudgedDay): readonly DayDrill[] {
  return drills.filter(({ mayBeLeft }) => mayBeLeft);
}

/** @param run null if it was never named */
export function recoverDrill(run: string | null): string {
  return run ? advice("recover", run) : advice("recover");
}

export function momentTime({ at }: DayMoment): string {
  return Number.isNaN(Date.parse(at)) ? at : new Date(at).toISOString().slice(11, 19);
}

/** A line of the minutes: `Kim: go`. A note also says how long the fault had been in place. */
export function momentText({ kind, who, text, tMs }: DayMoment): string {
  if (kind === "note")
    return `Note${tMs === null ? "" : `, ${time(Math.abs(tMs))} ${tMs < 0 ? "before" : "after"} the first fault`}: ${text}`;
  if (kind === "question") return `Asked: ${text}`;
  return who === null ? capitalized(text) : `${who}: ${text}`;
}

/** `no-go: Jo; go: Kim, Sam (all green)`, so it begins with the decision; null if nobody was asked. */
export function answersText({ answers }: Pick<DayDrill, "answers">): string | null {
  const saying = (word: string, isGo: boolean): Maybe => {
    const people = answers.filter(({ go }) => go === isGo).map(({ who, why }) => who + aside(why));
    return people.length > 0 && `${word}: ${people.join(", ")}`;
  };
  return clauses(saying("no-go", false), saying("go", true)) || null;
}

/** `2026-11-24, 10:00 to 12:31 UTC`. */
export function dayTimes({ day: { startedAt, endedAt } }: JudgedDay): string {
  const [from, to] = [utcOf(startedAt), utcOf(endedAt)];
  const isOneDate = from.slice(0, 10) === to.slice(0, 10);
  return `${from.slice(0, 10)}, ${from.slice(11, 16)} to ${isOneDate ? "" : `${to.slice(0, 10)}, `}${to.slice(11, 16)} UTC`;
}

/** A line each for who led the day, who else answered, and who was to be notified. */
export function dayPeople({ day: { by, ledBy, people, tell } }: JudgedDay): string[] {
  const others = people.filter((name) => !ledBy.includes(name));
  return said(
    `Led by ${ledBy.length === 0 ? by : ledBy.join(", then ")}`,
    others.length > 0 && `Also answered: ${others.join(", ")}`,
    tell.length > 0 && `To notify: ${recipients(tell)}`,
  );
}

export function recipients(tell: JudgedDay["day"]["tell"]): string {
  return tell.map(({ who, where }) => who + aside(where)).join(", ");
}

/** What people write below this marker is kept when the report is regenerated. */
export const keptFrom = "<!-- From here on the file is yours: it is kept when the report is made again. -->";

/** Adds the words to the facts of a game day. */
export function dayInWords({ day, end, drills, timeline, ...rest }: DayFacts): JudgedDay {
  return {
    ...rest,
    day: { ...day, outcomeReason: end ? reasonOf(end.entry, end.noGo) : "the journal stops before the day ended" },
    drills: drills.map((facts) => {
      const { because: _because, ...drill } = facts;
      return { ...drill, why: whyNoVerdict(facts) };
    }),
    timeline: timeline.flatMap(minuteOf),
  };
}

export const killedMeanwhile = "the day was killed while it was under way";

/** Why a drill was not run, or has no verdict; empty if it has one. */
function whyNoVerdict({ state, because: moment }: DrillFacts): string {
  if (!moment) return state === "died" ? killedMeanwhile : state === "not run" ? "the day ended before it" : "";
  return moment.entry.type === "step.skipped" ? whySkipped(moment.entry, moment.noGo) : endOf(moment.entry);
}

function saidNo(answers: readonly Answer[]): string {
  return clauses(...answers.map(({ who, why }) => `${who}${because(why)}`));
}

function reasonOf(entry: DayBodies["day.ended"], noGo: readonly Answer[]): string {
  return `${entry.reason}${aside(saidNo(noGo))}`;
}

function whySkipped({ why }: DayBodies["step.skipped"], noGo: readonly Answer[]): string {
  return noGo.length === 0 ? why : `no-go by ${saidNo(noGo)}`;
}

function endOf({ code, signal, said: output }: DayBodies["drill.ended"]): string {
  const how =
    code === null
      ? `its process was killed${signal === null ? "" : ` by ${signal}`}`
      : `it ended with exit code ${code}`;
  return `${how}${because(output.join(" "))}`;
}

const decidedBy = {
  people: "",
  "--yes": ": nobody was asked (--yes)",
  nobody: ": nobody was there to answer",
} as const;

function minuteOf({ entry, step, noGo, tMs }: MomentFacts): DayMoment[] {
  const minute = (kind: DayMoment["kind"], text: string, who: string | null = null): DayMoment[] => [
    { at: entry.at, kind, text, who, tMs },
  ];
  const title = titleOf(step);
  switch (entry.type) {
    case "day.started":
      return minute(
        "day",
        `the day began, with seed ${entry.seed}${entry.unattended ? "; nobody is asked (--yes)" : ""}`,
        entry.by,
      );
    case "day.resumed":
      return minute("day", `the game day resumed${entry.unattended ? "; nobody is asked (--yes)" : ""}`, entry.by);
    case "lead":
      return minute("day", `${entry.who} leads the day`);
    case "announcement":
      return minute("announcement", "the announcement was made");
    case "question":
      return minute("question", entry.text);
    case "answer":
      return minute("answer", `${entry.go ? "go" : "no-go"}${because(entry.why)}`, entry.who);
    case "decision":
      return minute(
        "decision",
        `${entry.go ? "go" : "no-go"} for ${entry.about === "step" ? title : `going on after ${title}`}${decidedBy[entry.by]}`,
      );
    case "pause":
      return minute("pause", pauseWords.begun(entry));
    case "pause.ended":
      return minute("pause", pauseWords.ended(entry));
    case "approval":
      return minute("answer", `approved the plan of ${title}`, entry.by);
    case "drill.begun":
      return minute("drill", `${title} began`);
    case "countdown":
    case "drill.running":
      return [];
    case "drill.broke":
      return [
        { at: entry.faultAt, kind: "fault", text: `the first fault of ${title}: ${entry.says}`, who: null, tMs: 0 },
      ];
    case "drill.ended":
      return minute(
        "drill",
        `${title} ended: ${entry.run && entry.code !== null ? entry.run.verdict.headline : endOf(entry)}`,
      );
    case "drill.restored":
      return minute("drill", `all faults that ${title} had left are undone`);
    case "step.skipped":
      return minute("skipped", `${title} was not run: ${whySkipped(entry, noGo)}`);
    case "note":
      return minute("note", entry.text);
    case "day.ended":
      return minute("day", endingOf(entry.outcome, reasonOf(entry, noGo)));
  }
}

/** For the terminal and the minutes alike. */
export const pauseWords = {
  begun({ forMs, ofMs, by }: Pick<DayBodies["pause"], "forMs" | "ofMs" | "by">): string {
    if (ofMs !== undefined) return `the pause resumed, with ${clockTime(forMs)} of ${time(ofMs)} left`;
    return by === undefined ? `a pause of ${time(forMs)} began` : `${by} began a pause of ${time(forMs)}`;
  },
  status: (leftMs: number) => `pause: ${clockTime(leftMs)} left`,
  ended: ({ by, why }: Pick<DayBodies["pause.ended"], "by" | "why">) =>
    by === undefined ? "the pause ended" : `${by} ended the pause early${because(why)}`,
};

function titleOf(step: PlannedStep | null): string {
  if (!step) return "the day";
  return step.kind === "drill" ? `“${step.title}”` : step.kind === "question" ? `“${step.ask}”` : "the pause";
}

export const nobodyAsked = (flag: string): string => `Nobody was asked (${flag}) for all or part of the day`;

/** @param markup of a format: for names, and for any other text */
export function dayLine({ day }: JudgedDay, { code, text }: Record<"code" | "text", (name: string) => string>): string {
  return `Game day ${code(day.name)}, ${code(day.id)}, seed ${day.seed}, started by ${text(day.by)} with firedrill ${text(day.firedrillVersion)}, Node ${text(day.nodeVersion)}`;
}
