import { join } from "node:path";
import { dayRunOf, type DayRun, type PlannedDrill } from "../../runner/campaigns/index.ts";
import { exitCodes } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { parseEntry } from "../../runner/journal/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { longestDrillMs } from "../../runner/planning/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { approvalState } from "../approval/approval-state.ts";
import { drillWords, platformWords } from "../processes/drill-words.ts";
import { judgedJustNow, judgedRun } from "../report/judged-run.ts";
import { planText } from "../plan/plan.ts";
import { readPrintedPlan } from "../plan/printed-plan.ts";
import { followProgram } from "../processes/followed-program.ts";
import { terminalColumns } from "../terminal/terminal-columns.ts";
import type { DrillRunner } from "./drill-runner.ts";

export interface DrillProcessOptions {
  /** This program: Node, and the file that it runs. */
  readonly program: readonly string[];
  readonly platform: { readonly env?: string; readonly lab?: string };
  readonly environment: Environment;
  /** Where runs are kept. */
  readonly out: string;
  readonly allowProtected?: string | undefined;
  scenarioOf(drill: PlannedDrill): Promise<Scenario>;
}

/**
 * Each drill is a process of its own, the same command that is typed by hand: what ends one of them doesn't end the
 * day, and its exit code is that of `firedrill run`.
 */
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
        [...program, "plan", ...words(drill)],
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
        takesMs: longestDrillMs(scenario, seen.plan.faults),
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

/** Judges runs by their names, from their own journals as these are now. */
export function judgedIn(out: string): DrillRunner["judged"] {
  return async (run) => keptOf(await judgedRun(join(out, run)));
}

function keptOf(run: JudgedRun | undefined): DayRun | null {
  return run ? dayRunOf(run) : null;
}
