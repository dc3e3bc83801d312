import { join } from "node:path";
import { lastRun, type LastRun } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { partsOfRunName } from "../../runner/journal/index.ts";
import { runNames, type LockRecord } from "../../runner/recovery/index.ts";
import { judgedOnce, summedRun } from "../history/read-runs.ts";
import { runningNow } from "./running.ts";

/**
 * The newest run of each drill that has one, newest first. Only those are read: journals are long.
 *
 * @param held locks known in addition to those of this machine
 */
export async function lastRuns(out: string, held: readonly LockRecord[]): Promise<LastRun[]> {
  const found = new Map<string, LastRun>();
  const judged = await judgedOnce(out);
  const isRunning = await runningNow(held);
  for (const name of await runNames(out)) {
    const drill = partsOfRunName(name)?.drill;
    if (drill === undefined || found.has(drill)) continue;
    try {
      const { summary, hasEnded } = await judged.of(name, summedRun);
      const running = !hasEnded && (await isRunning(join(out, name), summary.run));
      found.set(drill, { ...lastRun(summary), ...(running && { running }) });
    } catch (error) {
      // One that crashed during start-up says nothing of its drill.
      if (!(error instanceof ExpectedError)) throw error;
    }
  }
  await judged.keep();
  return [...found.values()];
}
