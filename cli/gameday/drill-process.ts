import { join } from "node:path";
import { lineTeller, stateInWords } from "../../reports/words/live.ts";
import { dayRunOf, type DayJournal, type DayRun, type PlannedDrill } from "../../runner/campaigns/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { parseEntry, type Entry } from "../../runner/journal/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { longestDrillMs, withLag } from "../../runner/planning/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { approvalState, type ApprovalState } from "../approval/approval-state.ts";
import { follow, newProgress, type Progress } from "../live/progress.ts";
import { planText } from "../plan/plan.ts";
import { readPrintedPlan } from "../plan/printed-plan.ts";
import { drillWords, platformWords } from "../terminal/arguments.ts";
import { followProgram } from "../terminal/processes.ts";
import { judgedJustNow, judgedRun } from "../results/judged-run.ts";
import { terminalColumns } from "../terminal/output.ts";
import type { Conversation } from "./conversation.ts";

export interface Look {
  /** 0 when the drill may run; otherwise what it would have ended with. */
  readonly code: number;
  /** Why it may not run, or what went wrong. */
  readonly said: readonly string[];
  /** What would be hit, for people; empty when there is no plan. */
  readonly text: string;
  /** So that exactly this plan is run. */
  readonly hash: string;
  readonly takesMs: number;
}

export interface DrillEnd {
  readonly code: number | null;
  readonly signal: string | null;
  readonly said: readonly string[];
  /** Its run, judged from its own journal; null when it had none. */
  readonly run: DayRun | null;
}

export interface DrillEvents {
  onEntry(entry: Entry): void;
  onLine(line: string): void;
}

export interface DrillRunner {
  /**
   * Read-only.
   * @throws the reason of `stop`
   */
  look(drill: PlannedDrill, stop: AbortSignal): Promise<Look>;
  approval(drill: PlannedDrill, plan: string): Promise<ApprovalState>;
  /** When `stop` aborts, asks the drill to stop and waits until it has undone its faults. */
  run(drill: PlannedDrill, plan: string, events: DrillEvents, stop: AbortSignal): Promise<DrillEnd>;
  /** From its journal; null without one. */
  judged(run: string): Promise<DayRun | null>;
}

interface DrillProcessOptions {
  /** Node and its script. */
  readonly program: readonly string[];
  readonly platform: { readonly env?: string; readonly lab?: string };
  readonly environment: Environment;
  readonly out: string;
  readonly allowProtected?: string | undefined;
  scenarioOf(drill: PlannedDrill): Promise<Scenario>;
}

/** Each drill is a `firedrill run` process of its own, so that its crash doesn't end the day. */
export function drillProcesses({
  program,
  platform,
  environment,
  out,
  allowProtected,
  scenarioOf,
}: DrillProcessOptions): DrillRunner {
  const words = (drill: PlannedDrill): string[] => {
    const [name = "", ...rest] = drillWords(drill, platformWords(platform), allowProtected);
    return [name, "--json", ...rest];
  };
  return {
    judged: judgedIn(out),
    async look(drill, stop) {
      const printed: string[] = [];
      const { code, said } = await followProgram(
        [...program, "plan", ...words(drill), "--skip-probes"],
        { onOutput: (line) => printed.push(line), onError() {} },
        stop,
      );
      stop.throwIfAborted();
      const seen = readPrintedPlan(printed.join("\n"));
      if (!seen)
        return {
          code: code === exitCodes.held || code === null ? exitCodes.inconclusive : code,
          said,
          text: "",
          hash: "",
          takesMs: 0,
        };
      const scenario = await scenarioOf(drill);
      return {
        code: seen.refusals.length > 0 ? exitCodes.refused : exitCodes.held,
        said: seen.refusals,
        text: planText(scenario, environment, seen, {
          seed: drill.seed,
          columns: terminalColumns(process.stdout),
        }).trimEnd(),
        hash: seen.hash,
        takesMs: longestDrillMs(withLag(scenario, seen), seen.plan.faults),
      };
    },
    approval: async (drill, planHash) =>
      approvalState({
        scenario: await scenarioOf(drill),
        environment,
        planHash,
        drill,
        platform: platformWords(platform),
        allowProtected,
        out,
      }),
    async run(drill, plan, { onEntry, onLine }, stop) {
      let run: string | undefined;
      const onOutput = (line: string): void => {
        const entry = parseEntry(line);
        if (!entry) return;
        if (entry.type === "run.started") run = entry.run;
        onEntry(entry);
      };
      const ended = await followProgram(
        [...program, "run", ...words(drill), "--yes", "--plan", plan, "--out", out],
        { onOutput, onError: onLine },
        stop,
      );
      return { ...ended, run: run === undefined ? null : keptOf(await judgedJustNow(join(out, run))) };
    },
  };
}

/** Judges runs by name, from their journals as they are now. */
export function judgedIn(out: string): DrillRunner["judged"] {
  return async (run) => keptOf(await judgedRun(join(out, run)));
}

function keptOf(run: JudgedRun | undefined): DayRun | null {
  return run ? dayRunOf(run) : null;
}

interface WatchedDrill {
  readonly events: DrillEvents;
  run(): string | null;
  /** What is broken and since when, in a few words. */
  state(wallMs: number): string;
  /** Resolves once its events are in the day's journal. */
  written(): Promise<void>;
}

/**
 * Shows a drill's progress, and records its run id and its first fault in the day's journal.
 *
 * @param began called with the start of the run's clock, in milliseconds since 1970
 */
export function watchDrill(
  step: number,
  journal: DayJournal,
  conversation: Conversation,
  began: (originMs: number) => void,
): WatchedDrill {
  const progress = newProgress();
  const tellLine = lineTeller("time");
  const writing: Promise<void>[] = [];
  let run: string | null = null;
  let brokeAtMs: number | null = null;
  const keep = (written: Promise<void>): void => {
    writing.push(written);
    // Reported by written(); until then nobody handles it.
    written.catch(() => undefined);
  };
  return {
    events: {
      onEntry(entry) {
        if (entry.type === "run.started") {
          run = entry.run;
          began(Date.parse(entry.at) - entry.t);
          keep(journal.append("drill.running", { step, run }));
        }
        if (entry.type === "fault.intent" && progress.firstFaultMs === undefined)
          keep(journal.append("drill.broke", { step, faultAt: entry.at, says: entry.says }));
        if (entry.type === "fault.intent") brokeAtMs ??= Date.parse(entry.at);
        follow(progress, entry);
        const line = tellLine(entry, progress.firstFaultMs);
        if (line !== undefined) conversation.say(line);
      },
      onLine: (line) => conversation.say(line),
    },
    run: () => run,
    state: (wallMs) => stateOf(progress, brokeAtMs === null ? null : Math.max(0, wallMs - brokeAtMs)),
    written: async () => void (await Promise.all(writing)),
  };
}

function stateOf({ faults, missing }: Progress, sinceMs: number | null): string {
  // Names only, not what was done to them: what comes next shares the line.
  const inPlace = [...faults].filter(([, { stays, state }]) => stays && state !== "undone").map(([id]) => id);
  return stateInWords(sinceMs, inPlace, [...missing.keys()]);
}
