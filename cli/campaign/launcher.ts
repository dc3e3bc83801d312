/**
 * Each run is a `firedrill run` process of its own: its crash can't hurt other runs, and it can still undo its faults
 * if whoever started it is killed.
 */
import { spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { campaignWords } from "../../reports/words/gate.ts";
import type { CampaignHost, DrillCall, Launcher, PlanReport, RunReport } from "../../runner/campaigns/index.ts";
import {
  exitCodes,
  ExpectedError,
  jsonOf,
  messageOf,
  privateFile,
  privateFolder,
  realClock,
} from "../../runner/core/index.ts";
import { savedSnapshot } from "../../runner/environment/index.ts";
import { followJournal, journalFileName, runId, type Entry } from "../../runner/journal/index.ts";
import type { ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { reportedRun } from "../results/judged-run.ts";
import { optionWords } from "../terminal/arguments.ts";
import { takeErrorFile, type Failure } from "../terminal/error-file.ts";
import { ownedBy } from "../terminal/owner.ts";
import { childEnd, runExitCode } from "../terminal/processes.ts";

export interface ProcessSetup {
  /** Node and its script. */
  readonly program: readonly string[];
  /** What a run calls this process, should it die: `its gate 20260131T093000Z-gate-7f3a`. */
  readonly owner: string;
  /** Added to those of this process. */
  readonly variables?: NodeJS.ProcessEnv | undefined;
  readonly out: string;
  /** Gets a log file for each run. */
  readonly logs: string;
  /** The configuration that the process uses, in place of the current files. */
  readonly snapshot?: ConfigSnapshot | undefined;
}

export const logOf = (logs: string, run: string): string => join(logs, `${run}.log`);

/** Starts firedrill, and resolves with its exit code, its error, and what it printed if that went to a pipe. */
async function execute(
  { program: [node, ...script], owner, variables, out, logs, snapshot }: ProcessSetup,
  words: readonly string[],
  { id, signal, to }: { id: string; signal: AbortSignal; to: "log" | "pipe" },
) {
  const errorFile = join(logs, `${id}.error.json`);
  mkdirSync(logs, privateFolder);
  const config = optionWords("--config-from", snapshot && savedSnapshot(snapshot, process.env));
  const log = to === "log" ? openSync(logOf(logs, id), "wx", privateFile.mode) : undefined;
  const child = spawn(node!, [...script, ...words, ...config, "--out", out, "--error-file", errorFile], {
    stdio: ["ignore", log ?? "pipe", log ?? "ignore"],
    env: { ...process.env, ...variables, ...ownedBy(owner) },
  });
  if (log !== undefined) closeSync(log);
  const [end, printed] = await Promise.all([childEnd(child, signal, "SIGINT"), child.stdout ? text(child.stdout) : ""]);
  return { exitCode: runExitCode(end), killedBy: end.killedBy, printed, failure: await takeErrorFile(errorFile) };
}

/** Runs a command that only reads the platform. `printed` is its JSON. */
export async function query(
  setup: ProcessSetup,
  words: readonly string[],
  signal: AbortSignal,
): Promise<{ exitCode: number; printed: unknown; error: string }> {
  const id = runId("query", realClock.wall());
  const { exitCode, printed, failure } = await execute(setup, [...words, "--json"], { id, signal, to: "pipe" });
  const error = failure?.reasons.join("; ") || campaignWords.commandFailed(words[0]!, exitCode);
  return { exitCode, printed: jsonOf(printed), error };
}

/** @param words the drill and its options */
export async function runProcess(
  setup: ProcessSetup,
  words: readonly string[],
  { id, signal, onEntry }: Parameters<Launcher>[1],
): Promise<Omit<RunReport, "error"> & { failure: Failure | undefined }> {
  const folder = join(setup.out, id);
  const ended = new AbortController();
  // A file, not a pipe, so that the run can still write if this process dies.
  const running = execute(setup, ["run", ...words, "--id", id, "--yes"], { id, signal, to: "log" })
    .catch((error: unknown) => {
      // The process could not be started, or the disk is full.
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
      const message = messageOf(error);
      return { exitCode: exitCodes.inconclusive, killedBy: null, failure: { message, reasons: [message] } };
    })
    .finally(() => ended.abort());
  // Whatever becomes of following it, the caller waits for its run.
  const following = onEntry && follow(join(folder, journalFileName), ended.signal, onEntry);
  await Promise.allSettled([running, following]);
  await following;
  const { exitCode, killedBy, failure } = await running;
  return { exitCode, ...(killedBy && { killedBy }), failure, judged: (await reportedRun(folder)) ?? null };
}

async function follow(journal: string, signal: AbortSignal, onEntry: (entry: Entry) => void): Promise<void> {
  for await (const { entries } of followJournal(journal, { clock: realClock, signal, toEnd: true }))
    for (const entry of entries) onEntry(entry);
}

interface LauncherInput extends ProcessSetup {
  /** The drill and its platform, as arguments. */
  wordsOf(call: DrillCall): string[];
  scenarioOf(call: DrillCall): Promise<Scenario>;
}

export function processLauncher(input: LauncherInput): Pick<CampaignHost, "launch" | "plan"> {
  return {
    async launch(request, options) {
      const words = [...input.wordsOf(request), ...optionWords("--plan", request.plan)];
      const { failure, ...ended } = await runProcess(input, words, options);
      const report = { ...ended, ...(failure?.failedAfterStart && { failedAfterStart: true }) };
      const { exitCode, killedBy, judged } = report;
      if (killedBy) return { ...report, error: campaignWords.killedBy(killedBy) };
      const log = logOf(input.logs, options.id);
      const error = failure?.reasons.map((reason) => campaignWords.inOneLine(reason, log)).join("; ");
      return { ...report, error: error || (judged?.verdict.exitCode === exitCode ? "" : campaignWords.seeLog(log)) };
    },
    async plan(call, signal) {
      const { exitCode, error, ...said } = await query(
        input,
        ["plan", ...input.wordsOf(call), "--skip-probes"],
        signal,
      );
      const printed = said.printed as Omit<NonNullable<PlanReport["planned"]>, "scenario"> | undefined;
      if (!printed) return { exitCode: exitCode || exitCodes.inconclusive, error };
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
