/**
 * Each run is a `firedrill run` process of its own: its crash can't hurt other runs, and it carries on and undoes its
 * faults if the campaign is killed.
 */
import { spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { campaignWords } from "../../reports/words/gate.ts";
import type { CampaignHost, DrillCall, PlanReport, RunReport } from "../../runner/campaigns/index.ts";
import {
  exitCodes,
  ExpectedError,
  jsonOf,
  messageOf,
  privateFile,
  privateFolder,
  realClock,
} from "../../runner/core/index.ts";
import { followJournal, journalFileName, runId, type Entry } from "../../runner/journal/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { judgedJustNow } from "../results/judged-run.ts";
import { optionWords } from "../terminal/arguments.ts";
import { takeErrorFile } from "../terminal/error-file.ts";
import { childEnd, outputOf, runExitCode } from "../terminal/processes.ts";

interface LauncherInput {
  /** Node and its script. */
  readonly program: readonly string[];
  readonly variables: NodeJS.ProcessEnv;
  readonly out: string;
  /** Gets a log file for each run. */
  readonly logs: string;
  /** The drill and its platform, as arguments. */
  wordsOf(call: DrillCall): string[];
  scenarioOf(call: DrillCall): Promise<Scenario>;
}

export const logOf = (logs: string, run: string): string => join(logs, `${run}.log`);

export function processLauncher(input: LauncherInput): Pick<CampaignHost, "launch" | "plan"> {
  const { program, variables, out, logs, wordsOf } = input;
  const errorFileOf = (id: string): string => join(logs, `${id}.error.json`);
  const commandOf = (verb: string, call: DrillCall, id: string, ...more: string[]): string[] => {
    mkdirSync(logs, privateFolder);
    return [...program, verb, ...wordsOf(call), "--out", out, "--error-file", errorFileOf(id), ...more];
  };

  async function run(call: DrillCall, id: string, signal: AbortSignal): Promise<RunReport> {
    const [node, ...words] = commandOf("run", call, id, "--id", id, ...optionWords("--plan", call.plan), "--yes");
    const log = logOf(logs, id);
    // A file, not a pipe, so that the run survives the campaign.
    const file = openSync(log, "wx", privateFile.mode);
    const child = spawn(node!, words, { stdio: ["ignore", file, file], env: { ...process.env, ...variables } });
    closeSync(file);
    const end = await childEnd(child, signal, "SIGINT");
    const exitCode = runExitCode(end);
    const judged = (await judgedJustNow(join(out, id))) ?? null;
    const reasons = (await takeErrorFile(errorFileOf(id))).map((reason) =>
      reason.includes("\n") ? campaignWords.shortened(reason.split("\n")[0]!, log) : reason,
    );
    if (end.killedBy) return { exitCode, judged, killedBy: end.killedBy, error: campaignWords.killedBy(end.killedBy) };
    const isExplained = judged?.verdict.exitCode === exitCode;
    return { exitCode, judged, error: reasons.join("; ") || (isExplained ? "" : campaignWords.seeLog(log)) };
  }

  return {
    async launch(request, { id, signal, onEntry }) {
      const ended = new AbortController();
      const report = run(request, id, signal)
        .catch((error: unknown) => {
          // The process could not be started, or the disk is full.
          if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
          return { exitCode: exitCodes.inconclusive, judged: null, error: messageOf(error) };
        })
        .finally(() => ended.abort());
      // Whatever becomes of following it, the campaign waits for its run.
      const following = onEntry && follow(join(out, id, journalFileName), ended.signal, onEntry);
      await Promise.allSettled([report, following]);
      await following;
      return report;
    },
    async plan(call, signal) {
      const id = runId("plan", realClock.wall());
      const end = await outputOf(commandOf("plan", call, id, "--json", "--skip-probes"), signal, "SIGINT");
      const exitCode = runExitCode(end);
      const reasons = await takeErrorFile(errorFileOf(id));
      const printed = jsonOf(end.stdout) as Omit<NonNullable<PlanReport["planned"]>, "scenario"> | undefined;
      if (!printed)
        return {
          exitCode: exitCode || exitCodes.inconclusive,
          error: reasons.join("; ") || campaignWords.planFailed(exitCode),
        };
      try {
        const planned = { ...printed, scenario: await input.scenarioOf(call) };
        return { exitCode, error: printed.refusals.join("; "), planned };
      } catch (error) {
        if (!(error instanceof ExpectedError)) throw error;
        return { exitCode: error.exitCode, error: error.message };
      }
    },
  };
}

async function follow(journal: string, signal: AbortSignal, onEntry: (entry: Entry) => void): Promise<void> {
  for await (const { entries } of followJournal(journal, { clock: realClock, signal, toEnd: true }))
    for (const entry of entries) onEntry(entry);
}
