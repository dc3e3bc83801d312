import { time } from "../../runner/core/durations.ts";
import type { PhaseName } from "../../runner/journal/index.ts";
import type { JudgedRun, MeasuredWork } from "../../runner/judging/index.ts";
import { outageLength } from "./times.ts";
import { certainOutages } from "./verdicts.ts";

export interface OutputLine {
  readonly atMs: number;
  readonly text: string;
}

/** What the command that was measured said, line by line. */
export function outputOf({ notes }: JudgedRun): readonly OutputLine[] {
  return notes.flatMap(({ atMs, fact }) => (fact?.code === "output" ? [{ atMs, text: fact.text }] : []));
}

/**
 * The notes without the output of the command, which has a place of its own, and with what the verdict of an old run
 * rests on.
 */
export function notesBesides(run: JudgedRun): JudgedRun["notes"] {
  const notes = run.notes.filter(({ fact }) => fact?.code !== "output");
  return run.run.rules < 2 ? [{ atMs: run.run.startMs, text: judgedAsThen }, ...notes] : notes;
}

const judgedAsThen =
  "judged by the rules in force when it was recorded: control planes were believed, and nobody checked that everything came back";

/** How the work ended: `failed with exit code 3`. */
export function outcomeOfWork({ exitCode, toMs }: MeasuredWork): string {
  if (toMs === null) return "not seen to end";
  return exitCode === undefined ? "ended" : exitCode === 0 ? "succeeded" : `failed with exit code ${exitCode}`;
}

/** The same, and when: `failed with exit code 3 after 19.1 s`. */
export function endOfWork(work: MeasuredWork): string {
  return `${outcomeOfWork(work)}${work.toMs === null ? "" : ` after ${time(work.toMs - work.fromMs)}`}`;
}

/** What a phase is called: nothing is injected while others work. */
export function phaseCalled({ measured }: Pick<JudgedRun, "measured">, phase: PhaseName): string {
  return measured && phase === "inject" ? "measure" : phase;
}

export interface OutageInStep {
  readonly atMs: number;
  readonly stream: string;
  readonly lasted: string;
  readonly why: string;
  /** What the command had said last; undefined where it had said nothing, or there was none. */
  readonly after: string | undefined;
}

/** What was down for certain, in the order of time, and in which step of the command it began. */
export function outagesByStep(run: JudgedRun): readonly OutageInStep[] {
  const output = outputOf(run);
  const endMs = run.measured?.toMs ?? Infinity;
  const lastSaid = (atMs: number): string | undefined =>
    output.length > 0 && atMs > endMs ? "the end of the command" : output.findLast((line) => line.atMs <= atMs)?.text;
  return run.probes
    .flatMap(({ streams }) =>
      streams.flatMap(({ name: stream, outages }) => certainOutages(outages).map((outage) => ({ stream, outage }))),
    )
    .filter(({ outage }) => outage.start.max >= 0)
    .map(({ stream, outage }) => ({
      atMs: outage.start.max,
      stream,
      lasted: outageLength(outage),
      why: outage.why,
      after: lastSaid(outage.start.max),
    }))
    .sort((a, b) => a.atMs - b.atMs);
}
