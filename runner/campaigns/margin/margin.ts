import { exitCodes, mostSevere, seedFor, type ExitCode } from "../../core/index.ts";
import type { Campaign } from "../engine/campaign.ts";
import type { DrillCall, Launcher, Reporter, RunRequest, RunResult, Stop } from "../engine/contract.ts";
import { wasRefused } from "../engine/run-source.ts";
import type { Unhealthy } from "../health.ts";
import type { Proposal } from "./propose.ts";
import type { Range } from "./range.ts";
import { confidence, mostNoise, startSearch, type Interval } from "./search.ts";
import type { MarginState } from "./state.ts";
import { trialOf, type Trial } from "./trial.ts";

export interface MarginRun {
  /** From 1. */
  readonly number: number;
  readonly value: number;
}

/** Why a margin ended. */
type MarginStop =
  | { readonly code: "settled" | "out-of-runs" | "out-of-time" | "interrupted" | "inconclusive" }
  | { readonly code: "stuck" | "not-undone"; readonly run: string }
  /** `isOurs`: a run of this margin came before. */
  | { readonly code: "unhealthy"; readonly isOurs: boolean; readonly found: readonly Unhealthy[] }
  | { readonly code: "no-run"; readonly value: number; readonly why: string; readonly exitCode: ExitCode };

export interface MarginInput {
  readonly call: DrillCall & Pick<RunRequest, "name">;
  /** The targets of all runs are drawn from it. */
  readonly seed: number;
  /** Those that may be run, in ascending order. */
  readonly values: readonly number[];
  readonly isLoad: boolean;
  readonly proposal: Interval | null;
  /** The runs from before a kill or an interruption. They count towards `mostRuns`. */
  readonly earlier: readonly Trial[];
  readonly mostRuns: number;
  /** What is left of the time budget. */
  readonly withinMs: number | undefined;
  /** How long the platform may take to be healthy after a run. */
  readonly healthyWithinMs: number;
  readonly launch: Launcher<MarginRun>;
  readonly reporter: Reporter<MarginRun>;
  /** Stores what a later start needs to continue. */
  save(change: Partial<Pick<MarginState, "trials" | "running" | "found">>): void;
}

interface MarginOutcome extends Interval {
  readonly trials: readonly Trial[];
  readonly stopped: MarginStop;
}

/** After this many in a row, breaking things again is unlikely to help. */
const mostInconclusive = 4;

/** Runs the drill until its edge is known or a budget is spent. */
export async function runMargin(campaign: Campaign, input: MarginInput): Promise<MarginOutcome> {
  const { call, values, proposal, earlier, withinMs, healthyWithinMs, launch, save } = input;
  const proposed = values.filter((value) => value === proposal?.holdsUpTo || value === proposal?.breaksFrom);
  const search = startSearch(values, proposed);
  const trials = [...earlier];
  for (const { value, result } of trials) search.record(value, result);
  let end: MarginStop | undefined;

  function* runs(): Generator<RunRequest<MarginRun>> {
    while (!end) {
      const value = search.next();
      const inconclusive = trials.length - 1 - trials.findLastIndex(({ result }) => result !== "inconclusive");
      if (value === undefined) end = { code: "settled" };
      else if (trials.length >= input.mostRuns) end = { code: "out-of-runs" };
      else if (inconclusive >= mostInconclusive) end = { code: "inconclusive" };
      else {
        const item = { number: trials.length + 1, value };
        yield { ...call, seed: seedFor(input.seed, `run ${item.number}`), label: call.name, healthyWithinMs, item };
      }
    }
  }

  function record({ number, value, run, judged, exitCode, error, cutShortAfterMs }: MarginRun & RunResult): void {
    if (!judged) {
      if (exitCode !== exitCodes.interrupted && cutShortAfterMs === undefined)
        end = { code: "no-run", value, why: error, exitCode: mostSevere([exitCode]) };
      return;
    }
    const trial = trialOf(judged, value, input.isLoad && (trials.at(-1)?.backAt ?? null) !== null);
    trials.push(trial);
    search.record(value, trial.result);
    save({ trials: [...trials], running: null });
    if (trial.isStuck) end = { code: number === 1 && trial.after === null ? "inconclusive" : "stuck", run };
  }

  const { runs: ended, stopped } = await campaign.run({ withinMs, isResumed: earlier.length > 0, launch, runs }, [
    { onBegin: ({ run, value }) => save({ running: { run, value } }), onEnd: record },
    input.reporter,
  ]);

  /** The search's own reason to end may say more than the engine's. */
  function stopOf(stop: Stop | null): MarginStop {
    if (!stop || (end?.code === "no-run" && wasRefused(ended.at(-1)!))) return end!;
    if (stop.code === "not-undone" || stop.code === "left-broken") return { code: "not-undone", run: stop.run };
    if (end?.code === "stuck") return end;
    const isOurs = trials.length > 0 || ended.some((run) => run.failedAfterStart);
    if (stop.code === "unhealthy") return { code: "unhealthy", isOurs, found: stop.found };
    if (stop.code === "unapproved")
      return { code: "no-run", value: search.next()!, why: stop.why, exitCode: exitCodes.refused };
    return { code: stop.code === "out-of-time" ? "out-of-time" : "interrupted" };
  }

  const outcome = { ...search.interval(), trials, stopped: stopOf(stopped) };
  const { holdsUpTo, breaksFrom } = outcome;
  const mayResume = outcome.stopped.code === "interrupted" || outcome.stopped.code === "no-run";
  save({ running: null, found: mayResume ? null : { holdsUpTo, breaksFrom } });
  return outcome;
}

/** What a margin was asked. */
export interface Question {
  readonly margin: string;
  readonly drill: string;
  readonly title: string;
  readonly environment: string;
  /** The command that runs it again. */
  readonly command: string;
  readonly startedAt: string;
  readonly range: Range;
  /** The probes and loads whose request rate is the value. */
  readonly loads: readonly string[];
  /** The highest value that the guard allows, and why it refuses the next; no reasons if it allows all. */
  readonly allowed: { readonly upTo: number; readonly refusals: readonly string[] };
  /** The value in production today. */
  readonly peak: number | null;
  readonly proposal: Proposal | null;
}

/** What a margin found. */
export interface MarginFacts extends Question, MarginOutcome {
  readonly finding: "edge" | "holds-throughout" | "breaks-throughout" | "unknown";
  readonly confidence: number;
  readonly mostNoise: number;
  readonly tookMs: number;
  readonly exitCode: ExitCode;
}

export function concludeMargin(question: Question, outcome: MarginOutcome, tookMs: number): MarginFacts {
  const finding = findingOf(question, outcome);
  const exitCode = exitCodeOfStop(outcome.stopped) ?? exitCodeOfFinding(finding, question, outcome);
  return { ...question, ...outcome, finding, confidence, mostNoise, tookMs, exitCode };
}

function findingOf({ range, allowed }: Question, { holdsUpTo, breaksFrom }: Interval): MarginFacts["finding"] {
  if (holdsUpTo === allowed.upTo) return "holds-throughout";
  if (breaksFrom === range.from) return "breaks-throughout";
  return holdsUpTo !== null && breaksFrom !== null ? "edge" : "unknown";
}

function exitCodeOfStop(stop: MarginStop): ExitCode | undefined {
  if (stop.code === "stuck" || stop.code === "not-undone") return exitCodes.notUndone;
  if (stop.code === "unhealthy") return stop.isOurs ? exitCodes.notUndone : exitCodes.inconclusive;
  if (stop.code === "no-run") return stop.exitCode;
  return stop.code === "interrupted" ? exitCodes.interrupted : undefined;
}

/** An edge is an answer, not a failure, unless today's peak is beyond it. */
function exitCodeOfFinding(
  finding: MarginFacts["finding"],
  { peak }: Question,
  { holdsUpTo, breaksFrom }: Interval,
): ExitCode {
  if (finding === "breaks-throughout" || (peak !== null && peak >= (breaksFrom ?? Infinity))) return exitCodes.broken;
  return finding === "unknown" || (peak ?? 0) > holdsUpTo! ? exitCodes.inconclusive : exitCodes.held;
}
