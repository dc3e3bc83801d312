import type {
  Answer,
  DayBodies,
  DayFacts,
  DayMoment,
  DrillFacts,
  JudgedDay,
  MomentFacts,
  PlannedStep,
} from "../../runner/campaigns/index.ts";
import { clockTime, time } from "../../runner/core/durations.ts";
import { aside, because, clauses } from "./sentences.ts";

/** The report of a game day: its facts, with their words. */
export function dayInWords({ day, end, drills, timeline, ...rest }: DayFacts): JudgedDay {
  return {
    ...rest,
    day: { ...day, outcomeReason: end ? reasonOf(end) : "the journal stops before the day ended" },
    drills: drills.map((facts) => {
      const { because: _because, ...drill } = facts;
      return { ...drill, why: whyNoVerdict(facts) };
    }),
    timeline: timeline.flatMap(minuteOf),
  };
}

export const killedMeanwhile = "the day was killed while it was under way";

/** Why a drill was not run, or has no verdict; empty if it has one. */
export function whyNoVerdict({ state, because: moment }: DrillFacts): string {
  if (!moment) return state === "died" ? killedMeanwhile : state === "not run" ? "the day ended before it" : "";
  return moment.entry.type === "step.skipped" ? whySkipped(moment.entry, moment.noGo) : endOf(moment.entry);
}

/** `Sam: the dashboards are red; Kim`. */
function saidNo(answers: readonly Answer[]): string {
  return clauses(...answers.map(({ who, why }) => `${who}${because(why)}`));
}

function reasonOf({
  entry,
  noGo,
}: {
  readonly entry: DayBodies["day.ended"];
  readonly noGo: readonly Answer[];
}): string {
  return `${entry.reason}${aside(saidNo(noGo))}`;
}

function whySkipped({ why }: DayBodies["step.skipped"], noGo: readonly Answer[]): string {
  return noGo.length === 0 ? why : `no-go by ${saidNo(noGo)}`;
}

/** How a drill ended that has no verdict of its own. */
function endOf({ code, signal, said }: DayBodies["drill.ended"]): string {
  const how =
    code === null
      ? `its process was killed${signal === null ? "" : ` by ${signal}`}`
      : `it ended with exit code ${code}`;
  return `${how}${because(said.join(" "))}`;
}

const decidedBy = {
  people: "",
  "--yes": ": nobody was asked (--yes)",
  nobody: ": nobody was there to answer",
} as const;
const endWords = {
  finished: "the day ended",
  stopped: "the day was ended early",
  interrupted: "the day was interrupted",
  failed: "the day could not go on",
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
      return minute("pause", pauseText(entry));
    case "pause.ended":
      return minute(
        "pause",
        entry.by === undefined ? "the pause ended" : `${entry.by} ended the pause early${because(entry.why)}`,
      );
    case "approval":
      return minute("answer", `approved the plan of ${title}`, entry.by);
    case "countdown":
      return [];
    case "drill.begun":
      return minute("drill", `${title} began`);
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
      return minute("drill", `everything that ${title} had left broken is restored`);
    case "step.skipped":
      return minute("skipped", `${title} was not run: ${whySkipped(entry, noGo)}`);
    case "note":
      return minute("note", entry.text);
    case "day.ended":
      return minute("day", `${endWords[entry.outcome]}: ${reasonOf({ entry, noGo })}`);
  }
}

function pauseText({ forMs, ofMs, by }: DayBodies["pause"]): string {
  if (ofMs !== undefined) return `the pause resumed, with ${clockTime(forMs)} of ${time(ofMs)} left`;
  return by === undefined ? `a pause of ${time(forMs)} began` : `${by} began a pause of ${time(forMs)}`;
}

function titleOf(step: PlannedStep | null): string {
  if (!step) return "the day";
  return step.kind === "drill" ? `“${step.title}”` : step.kind === "question" ? `“${step.ask}”` : "the pause";
}
