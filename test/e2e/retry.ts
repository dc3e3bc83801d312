// The only rule by which tests and CI repeat a drill.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isSpoiledByStall, type JudgedRun } from "../../runner/judging/index.ts";
import { noteRetry } from "../notes.ts";

const maxRetriesPerDrill = 2;
const maxRetriesPerProcess = 5;
let totalRetries = 0;

/**
 * Whether a run may be repeated, and records the retry if so. It may if only a stall of firedrill kept it from a verdict.
 *
 * @param retries how often this drill was repeated already
 */
export function claimRetry(reportFile: string, retries: number): boolean {
  const report = JSON.parse(readFileSync(reportFile, "utf8")) as JudgedRun;
  if (!isSpoiledByStall(report) || retries >= maxRetriesPerDrill || totalRetries >= maxRetriesPerProcess) return false;
  totalRetries += 1;
  noteRetry(report.scenario.name, report.verdict.headline);
  return true;
}

/**
 * Calls `run`, and again if a stall spoiled the run that it wrote to `runsFolder`. The caller checks the last result.
 *
 * @param reset restores the platform before a retry
 */
export async function retryAfterStall<T>(
  runsFolder: string,
  run: () => Promise<T>,
  reset?: () => Promise<unknown>,
): Promise<T> {
  const reports = (): string[] => globSync("*/report.json", { cwd: runsFolder });
  for (let retries = 0; ; retries += 1) {
    const earlier = reports();
    const result = await run();
    const report = reports().find((file) => !earlier.includes(file));
    if (report === undefined || !claimRetry(join(runsFolder, report), retries)) return result;
    await reset?.();
  }
}
