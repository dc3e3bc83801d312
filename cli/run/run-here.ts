import { join } from "node:path";
import { runDrill, type DrillInput } from "../../runner/execution/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { DrillFile } from "../../scenarios/find.ts";
import { campaignIn } from "../platform/campaign.ts";
import { ownLab } from "../platform/environment-file.ts";
import { platformWords, type NamedPlatform } from "../terminal/arguments.ts";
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
  // A temporary lab ends with the run.
  const hasWatchdog = options.watchdog !== false && !ownLab();
  return runDrill({
    ...input,
    by: whoRuns(environment, process.env),
    campaign: campaignIn(environment),
    drillFile: await drillOrigin(read),
    host: thisHost(),
    watchdog: hasWatchdog ? [...thisProgram(), "watchdog", ...platformWords(options)] : undefined,
  });
}
