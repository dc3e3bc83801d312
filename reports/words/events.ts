import { time } from "../../runner/core/durations.ts";
import { listed } from "../../runner/core/counts.ts";
import { parseStreamName } from "../data/stream-name.ts";
import type { Milestone, PhaseName } from "../../runner/journal/index.ts";
import type { JudgedChange, JudgedFault, JudgedRun, JudgedStream, MeasuredWork } from "../../runner/judging/index.ts";
import { because, calledOf } from "./sentences.ts";
import { cut, type Cut } from "../data/cut.ts";
import { moment, outageLength } from "./times.ts";
import { undoneInWords } from "./undone.ts";

/** In order of priority, for when there are too many to show. */
export const eventKinds = ["run", "phase", "fault", "undo", "outage", "note", "platform", "call"] as const;

export interface RunEvent {
  readonly atMs: number;
  readonly kind: (typeof eventKinds)[number];
  readonly what: string;
  /** Empty for the whole platform. */
  readonly subjects: readonly string[];
}

const event = (kind: RunEvent["kind"], atMs: number, what: string, subjects: readonly string[] = []): RunEvent => ({
  atMs,
  kind,
  what,
  subjects,
});

export function eventsOf(run: JudgedRun): RunEvent[] {
  const { startMs, endMs, outcome, outcomeReason } = run.run;
  const ended = `the run ended: ${[outcome, outcomeReason].filter(Boolean).join(", ")}`;
  return [
    event("run", startMs, "the run started"),
    event("run", endMs, outcome === null ? "the journal ends here: the run did not end" : ended),
    ...run.phases.map(({ phase, fromMs }) => event("phase", fromMs, `${phaseCalled(run, phase)} began`)),
    ...(run.measured ? ofWork(run.measured) : [...run.faults, ...(run.responses?.given ?? [])].flatMap(ofFault)),
    ...run.probes.flatMap(({ streams }) => streams.flatMap(ofOutages)),
    ...run.notes.map(({ atMs, text }) => event("note", atMs, text)),
    ...run.milestones.map(ofMilestone),
    ...(run.changes ?? []).map(ofCall),
  ]
    .filter(({ atMs }) => Number.isFinite(atMs))
    .sort((left, right) => left.atMs - right.atMs);
}

export function cutEvents(events: readonly RunEvent[], most: number): Cut<RunEvent> {
  const rank = ({ kind }: RunEvent): number => eventKinds.indexOf(kind);
  const { shown, more } = cut(
    [...events].sort((left, right) => rank(left) - rank(right)),
    most,
  );
  return { shown: [...shown].sort((left, right) => left.atMs - right.atMs), more };
}

function ofWork(work: MeasuredWork): RunEvent[] {
  const what = work.of === "command" ? "the command" : "the measurement";
  const began = event("fault", work.fromMs, `${what} began: ${work.says}`);
  return work.toMs === null ? [began] : [began, event("fault", work.toMs, `${what} ${endOfWork(work)}`)];
}

function ofFault({ id, kind, says, targets, intentMs, injectedMs, error, undone, open }: JudgedFault): RunEvent[] {
  const subjects = targets.map(calledOf);
  const on = targets.length > 0 ? ` on ${listed(subjects)}` : "";
  const events = [event("fault", intentMs, `${id} is about to be injected: ${says}`, subjects)];
  if (injectedMs !== null) events.push(event("fault", injectedMs, `${id} injected: ${kind}${on}`, subjects));
  if (error !== null) events.push(event("fault", injectedMs ?? intentMs, `${id} failed: ${error}`, subjects));
  if (undone === null) return events;
  const said = `${id} ${undoneInWords(undone, "undo not verified")}: ${undone.said}`;
  return [...events, event("undo", undone.atMs, open ? `${said}; it may still be in force` : said, subjects)];
}

function ofOutages({ name, outages }: JudgedStream): RunEvent[] {
  const subjects = parseStreamName(name).path;
  return outages.flatMap((outage) => {
    const { start, end, length, why } = outage;
    const down = event(
      "outage",
      start.max,
      `${name} ${length.min > 0 ? "is" : "may be"} down${because(why)}`,
      subjects,
    );
    return end ? [down, event("outage", end.max, `${name} recovered after ${outageLength(outage)}`, subjects)] : [down];
  });
}

function ofMilestone({ facet, subject, state, detail, notYet, seen, source }: Milestone): RunEvent {
  const since = notYet === null ? "when first observed" : `not yet at ${moment(notYet)}`;
  // Why a member is down, a pod is pending, or a launch was refused.
  const exit = state === "exited" ? `container ${detail?.["container"]}, code ${detail?.["exitCode"]}` : undefined;
  const reason = detail?.["why"] ?? detail?.["message"] ?? exit;
  const why = reason === undefined ? "" : `: ${reason}`;
  return event("platform", seen, `${subject}: ${facet} ${state}${why} (${source}, ${since})`, [subject]);
}

function ofCall(change: JudgedChange): RunEvent {
  const purpose = change.fault === null ? "" : `, for ${purposeOf(change)}`;
  return event("call", change.atMs, `${callOf(change)} on ${change.target}: ${change.outcome}${purpose}`);
}

/** The notes without the command's output, which has its own section, plus the basis of an old run's verdict. */
export function notesBesides(run: JudgedRun): JudgedRun["notes"] {
  const notes = run.notes.filter(({ fact }) => fact?.code !== "output");
  return run.run.rules < 2 ? [{ atMs: run.run.startMs, text: judgedAsThen }, ...notes] : notes;
}

const judgedAsThen =
  "judged by the rules in force when it was recorded: control planes were believed, and nobody checked that everything recovered";

/** `failed with exit code 3 after 2 s` */
export function endOfWork({ exitCode, fromMs, toMs }: MeasuredWork): string {
  if (toMs === null) return "not seen to end";
  const outcome = exitCode === undefined ? "ended" : exitCode === 0 ? "succeeded" : `failed with exit code ${exitCode}`;
  return `${outcome} after ${time(toMs - fromMs)}`;
}

/** A run that only measures injects nothing, so its phases have other names. */
export function phaseCalled({ measured }: Pick<JudgedRun, "measured">, phase: PhaseName): string {
  return measured && phase === "inject" ? "measure" : phase;
}

/** A call as policies and logs name it, such as `ec2:TerminateInstances`. */
export function callOf({ service, action }: JudgedChange): string {
  return service === "kubernetes" ? action : `${service}:${action}`;
}

/** What a call was made for, such as `undo of zone`. */
export function purposeOf({ fault, during }: JudgedChange): string {
  if (fault === null) return "";
  return during === "inject" ? fault : `${during} of ${fault}`;
}

export function failureOfWork({ exitCode }: MeasuredWork): string {
  return exitCode === undefined ? "it was not seen to end" : `it failed, with exit code ${exitCode}`;
}
