import { join, resolve } from "node:path";
import type { Environment } from "../../runner/environment/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { keepJudged } from "../history/read-runs.ts";
import { writeSummary } from "./step-summary.ts";
import { closingText, writeReports } from "../report/write-reports.ts";

/**
 * Writes the reports of a run that has just ended, prints how it went, and caches the verdict.
 *
 * @param runs the folder that contains the run's folder
 * @param out where to print: standard output sometimes belongs to something else
 */
export async function tellRun(
  judged: JudgedRun,
  environment: Environment,
  runs: string,
  out: NodeJS.WriteStream,
): Promise<void> {
  const folder = resolve(runs, judged.run.id);
  const { paths, failures } = await writeReports(folder, judged);
  await writeSummary(environment, judged, process.env, out);
  out.write(await closingText(judged, out, [...paths, join(folder, journalFileName)]));
  for (const failure of failures) process.stderr.write(`${failure}\n`);
  await keepJudged(runs, judged);
}
