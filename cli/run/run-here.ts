import { join } from "node:path";
import { stopWords } from "../../reports/words/stop.ts";
import { exitCodes } from "../../runner/core/index.ts";
import { runDrill, type DrillInput } from "../../runner/execution/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { DrillFile } from "../../scenarios/find.ts";
import { watchPlatform } from "../inside.ts";
import { campaignIn } from "../platform/campaign.ts";
import { ownLab } from "../platform/environment-file.ts";
import { platformWords, type NamedPlatform } from "../terminal/arguments.ts";
import { exitNow } from "../terminal/exit.ts";
import { warn } from "../terminal/output.ts";
import { thisProgram } from "../terminal/processes.ts";
import { noteOwnRecord } from "../trust/agreements.ts";
import { whoRuns } from "../who-runs.ts";
import { drillOrigin, thisHost } from "./record.ts";

type Derived = "by" | "campaign" | "drillFile" | "host" | "watchdog";

/** Runs a drill in this process, as part of the campaign that holds the lock, if one does. @throws as `runDrill` does */
export async function runHere(
  options: NamedPlatform & { readonly watchdog?: boolean },
  { read, ...input }: Omit<DrillInput, Derived> & { readonly read: DrillFile },
): Promise<JudgedRun> {
  const { environment, out, id } = input;
  noteOwnRecord(join(out, id), environment);
  // A temporary lab ends with the run. Other drills of the same gate may be on real platforms.
  const isTemporary = ownLab() && environment.enter !== undefined;
  if (isTemporary) exitWithLab(input.interrupt);
  const hasWatchdog = options.watchdog !== false && !isTemporary;
  return runDrill({
    ...input,
    by: whoRuns(environment, process.env),
    campaign: campaignIn(environment),
    drillFile: await drillOrigin(read),
    host: thisHost(),
    watchdog: hasWatchdog ? [...thisProgram(), "watchdog", ...platformWords(options)] : undefined,
  });
}

/** A temporary lab dies with the process that started it, and an undo would then be retried in vain for minutes. */
function exitWithLab(interrupt: AbortSignal): void {
  const hasEnded = watchPlatform();
  setInterval(() => {
    if (!interrupt.aborted || !hasEnded()) return;
    warn(stopWords.labEnded);
    exitNow(exitCodes.interrupted);
  }, 250).unref();
}
