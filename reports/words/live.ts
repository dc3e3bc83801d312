import { advice } from "../../runner/core/advice.ts";
import { clockTime, roughTime, time } from "../../runner/core/durations.ts";
import { isRepeat, parseFaultId } from "../../runner/core/fault-step.ts";
import { listed } from "../../runner/core/counts.ts";
import type { Entry, Milestone, PhaseName } from "../../runner/journal/index.ts";
import type { NoticeWords } from "../../runner/notifying/index.ts";
import { sentenceLines } from "../terminal/columns.ts";
import { noteInWords } from "./endings.ts";
import { signed } from "./lengths.ts";
import { because } from "./sentences.ts";
import { visibleMessage } from "../escaping/untrusted.ts";
import { howToStop } from "./stop.ts";
import { lookOf } from "./looks.ts";
import { briefLines, fieldsOf, inOneMessage } from "./verdict/fields.ts";
import { undoneInWords } from "./undone.ts";

/** Shorter stalls are left to the report, which counts them; here they would drown out the rest. */
const worthALineMs = 500;

/** Undefined for entries that would only be noise. `zeroMs` is the first fault on the run's clock. */
type LineTeller = (entry: Entry, zeroMs: number | undefined, measures?: boolean) => string | undefined;

/** Prints a run as plain lines, for a pipe or a log file. The same action on many targets is one line. */
export function lineTeller(stamp: "date and time" | "time" = "date and time"): LineTeller {
  let lastEffect = "";
  const names = new ActNames();
  const isRoutine = routineOfRepeats();
  return (entry, zeroMs, measures = false) => {
    names.hear(entry);
    if (isRoutine(entry)) return undefined;
    // A run that only measures records the work of others like a fault, but injects nothing.
    if (measures && entry.type === "fault.injected") return undefined;
    const said = measures && entry.type === "fault.intent" ? entry.says : sayingOf(entry, (id) => names.called(id));
    if (said === undefined || (entry.type === "fault.effect" && said === lastEffect)) return undefined;
    if (entry.type === "fault.effect") lastEffect = said;
    return stamped(said, entry, zeroMs, stamp);
  };
}

/** After its first time, a repeat that goes as planned gets only one line, which says what it will hit. */
function routineOfRepeats(): (entry: Entry) => boolean {
  let drill: Parameters<typeof isRepeat>[1] = { faults: [] };
  let routine: string | undefined;
  return (entry) => {
    switch (entry.type) {
      case "run.started":
        drill = entry.scenario;
        return false;
      case "phase":
        routine = undefined;
        return false;
      case "fault.intent": {
        const ref = parseFaultId(entry.fault);
        routine = isRepeat(ref, drill) && ref.step?.label !== "1" ? ref.id : undefined;
        return false;
      }
      case "fault.injected":
        return entry.fault === routine;
      case "fault.effect":
        return entry.fault === routine && entry.took;
      case "fault.undone":
        return entry.fault === routine && entry.verified;
      default:
        return entry.type === "milestone" && routine !== undefined;
    }
  };
}

/** Prefixes a line with an entry's time. */
export function stamped(
  said: string,
  entry: Entry,
  zeroMs: number | undefined,
  stamp: "date and time" | "time",
): string {
  const since = zeroMs === undefined ? "" : ` t+${signed((entry.t - zeroMs) / 1_000, 1)}s`;
  return `${stamp === "time" ? entry.at.slice(11, 19) : entry.at}${since}  ${sentenceLines(visibleMessage(said), undefined).join("\n")}`;
}

/** @param called names a fault or response by its id */
function sayingOf(entry: Entry, called: (fault: string) => string): string | undefined {
  switch (entry.type) {
    case "run.started":
      return `run ${entry.run}: ${entry.scenario.title} (seed ${entry.seed}, environment ${entry.environment.name})`;
    case "phase":
      return `phase: ${entry.phase}`;
    case "fault.intent":
      return `${called(entry.fault)}${entry.respondsTo === undefined ? "" : ` to ${entry.respondsTo}`}: will ${entry.says}`;
    case "fault.injected":
      return `${called(entry.fault)}: injected`;
    case "fault.effect":
      return `${called(entry.fault)}: ${entry.took ? "" : "NO EFFECT SEEN: "}${entry.says}`;
    case "fault.over":
      return `${called(entry.fault)}: ENDED BY SOMEBODY ELSE: ${entry.says}`;
    case "fault.failed":
      return `${called(entry.fault)}: FAILED: ${entry.error}`;
    case "fault.undone":
      return `${called(entry.fault)}: ${undoneInWords(entry, "NOT UNDONE")}: ${entry.said}`;
    case "milestone":
      return entry.notYet === null
        ? undefined
        : `${entry.subject}: ${entry.facet} ${entry.state}${instanceOf(entry)}${entry.detail?.["why"] === undefined ? "" : `: ${entry.detail["why"]}`}`;
    case "abort":
      return `stop condition: ${entry.reason}`;
    case "note":
      return entry.fact?.code === "warning" ? entry.text : `note: ${entry.text}`;
    case "blind":
      return entry.to - entry.from < worthALineMs
        ? undefined
        : `note: ${entry.observer === undefined ? "firedrill itself" : `observer ${entry.observer}`} stalled for ${time(entry.to - entry.from)} and saw nothing`;
    case "notification":
      return entry.outcome === "delivered"
        ? undefined
        : `note: ${noteInWords({ code: "undelivered", to: entry.to, about: entry.about, why: entry.outcome })}`;
    case "run.ended":
      return `ended (${entry.outcome}): ${entry.reason}`;
    default:
      return undefined;
  }
}

/** A machine, its replacement and the others of its group may all have one name. */
function instanceOf({ facet, detail }: Extract<Entry, { type: "milestone" }>): string {
  const id = detail?.["id"];
  return (facet === "instance" || facet === "group") && typeof id === "string" && id.startsWith("i-") ? ` (${id})` : "";
}

/** A stream went down, or came back. */
export type Turn = { readonly isAlert?: true } & (
  | { readonly stream: string; readonly why: string }
  | { readonly stream: string; readonly downMs: number }
);

export function turnLine(turn: Turn): string {
  if (turn.isAlert)
    return "why" in turn ? `alert fired: ${turn.stream}${because(turn.why)}` : `alert cleared: ${turn.stream}`;
  return "why" in turn
    ? `DOWN: ${turn.stream}${because(turn.why)}`
    : `recovered: ${turn.stream}, after about ${roughTime(turn.downMs)}`;
}

/** A target's last state change; null if none was seen. */
export type LastSeen = Pick<Milestone, "facet" | "state"> | null;

export const allBack = "everything that was hit has recovered";

export function lastSeenInWords(last: LastSeen): string {
  if (last === null) return "hit";
  return `${last.facet === "dns" ? "DNS" : last.facet === "door" ? "port" : last.facet} ${last.state}`;
}

/** @param measures the run injects no fault */
export function phaseInWords(phase: PhaseName | undefined, measures: boolean): string {
  if (phase === "inject") return measures ? "measuring" : "injecting";
  return phase ? { baseline: "baseline", recover: "recovering", undo: "undoing", done: "done" }[phase] : "connecting";
}

export interface Step {
  readonly does: "inject" | "undo";
  readonly fault: string;
  readonly inMs: number;
}

/** What is ahead of a run, as far as it is known. */
export interface Outlook {
  readonly leftMs?: number;
  /** Until a phase that waits for the platform times out. */
  readonly atMostMs?: number;
  readonly next?:
    | Step
    | { readonly does: "recover" }
    | { readonly does: "begin" | "judge"; readonly fault?: string | undefined; readonly goodForMs: number };
}

/** Undefined if that isn't known, or the time is up. */
export function timeLeftInWords({ leftMs = 0, atMostMs = 0 }: Outlook): string | undefined {
  if (leftMs > 0) return `${clockTime(leftMs)} left`;
  return atMostMs > 0 ? `at most ${clockTime(atMostMs)} left` : undefined;
}

export function nextInWords(next: NonNullable<Outlook["next"]>): string {
  if (next.does === "recover") return "wait for recovery";
  if ("inMs" in next) return `${next.does} ${next.fault}${next.inMs > 0 ? ` in ${clockTime(next.inMs)}` : ""}`;
  const good = `every probe has been good for ${roughTime(next.goodForMs)}`;
  if (next.does === "judge") return `the verdict, once everything has recovered and ${good}`;
  return `${next.fault === undefined ? "start measuring" : `inject ${next.fault}`}, once ${good}`;
}

/** Both times are on the run's clock. */
export function elapsedInWords(nowMs: number, firstFaultMs: number | undefined, measures: boolean): string {
  if (firstFaultMs === undefined) return `${clockTime(nowMs)} since the start`;
  return `${clockTime(Math.max(0, nowMs - firstFaultMs))} since ${measures ? "it began" : "the first fault"}`;
}

/** Announces a new phase where there is no board. */
export function phaseLine(phase: PhaseName, measures: boolean, outlook: Outlook): string {
  const now = [phaseInWords(phase, measures), timeLeftInWords(outlook)].filter(Boolean).join(", ");
  return outlook.next ? `${now}; next: ${nextInWords(outlook.next)}` : now;
}

/**
 * For a status line.
 * @param sinceMs since the first fault; null before it
 */
export function stateInWords(sinceMs: number | null, inPlace: readonly string[], missing: readonly string[]): string {
  if (sinceMs === null) return "no fault has been injected yet";
  if (inPlace.length > 0)
    return `fault active for ${clockTime(sinceMs)}: ${listed(missing.length > 0 ? missing : inPlace, 3)}`;
  return missing.length > 0 ? `not recovered after ${clockTime(sinceMs)}: ${listed(missing, 3)}` : allBack;
}

/** Names a run's actions, such as `fault zone` or `response shift`, from the journal entries it has been given. */
export class ActNames {
  readonly #responses = new Set<string>();

  hear(entry: Entry): void {
    if (entry.type === "fault.intent" && entry.respondsTo !== undefined) this.#responses.add(entry.fault);
  }

  called(fault: string): string {
    return `${this.#responses.has(fault) ? "response" : "fault"} ${fault}`;
  }
}

const regionStates = {
  "in-force": "Not undone yet.",
  undone: "Undone.",
  "not-undone": "It could not be undone, and may still be in force.",
  "no-undo": "It has no undo.",
  failed: "Its injection failed.",
} as const;

/** The texts for webhooks, Slack and Grafana. */
export const noticeWords: NoticeWords = {
  start({ scenario, environment, run, by }, plan) {
    const first = time(scenario.baseline.for);
    const hits = plan?.faults.map(({ id, says, when }) => {
      const { at, after } = scenario.faults.find((fault) => fault.id === id) ?? {};
      return when === "0s" ? says : `${says} (${when}${at && after === undefined ? " later" : ""})`;
    });
    const what =
      hits === undefined
        ? `No fault will be injected until the probes have been good for ${first}.`
        : hits.length === 0
          ? "It injects no fault."
          : `Once the probes have been good for ${first}: ${hits.join("; ")}.`;
    return `A drill is starting in ${environment.name}: ${scenario.title}. ${what} ${howToStop(run, environment, by?.host)}`;
  },
  abort(entry) {
    const why =
      entry.type === "fault.failed"
        ? `fault ${entry.fault} could not be injected: ${entry.error}`
        : (entry.reason ?? "it was interrupted, or could not go on");
    return `The drill is ending early, and its faults are being undone: ${why}`;
  },
  broken({ environment, run }, broken) {
    if (broken.length === 0) return `Undone in ${environment.name}: all faults that the run had left.`;
    const each = broken.map(
      ({ fault, says, since, tried }) =>
        `fault ${fault} (${says}), since ${since}${tried === null ? "" : `: ${tried}`}`,
    );
    return `Not undone in ${environment.name}: ${each.join("; ")}. Unless its watchdog gets there first, undo it with: ${advice("recover", run)}`;
  },
  region({ scenario, environment }, { fault, says, step, steps, state }) {
    const what = steps > 1 ? `${fault}, steps ${step} to ${step + steps - 1}` : `${fault}: ${says}`;
    return `Fault ${what}. ${regionStates[state]} Drill in ${environment.name}: ${scenario.title}`;
  },
  tone: ({ verdict }) => lookOf(verdict).tone,
  fields: ({ verdict }) => fieldsOf(verdict.fields, briefLines),
  verdict: ({ run, verdict }) =>
    [inOneMessage(verdict.headline, verdict.fields), run.reportUrl && `Report: ${run.reportUrl}`]
      .filter(Boolean)
      .join(" "),
};

/** What `firedrill during` says about its command. */
export const commandWords = {
  notRun: (why: string | null) => `the command was not run: ${why}`,
  failed: (exitCode: number) => `the command failed, with exit code ${exitCode}`,
  ended: (exitCode: number | undefined, tookMs: number) => `it ended with ${exitCode} after ${time(tookMs)}`,
  stillRunning: "the command is still running, and is no longer measured; waiting for it to end",
  stillWatching: (ended: string) => `${ended}; watching until everything is steady again`,
};
