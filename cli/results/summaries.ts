import { summaryOf, type RunSummary } from "../../runner/history/index.ts";
import { readOnce, type ReadOnce } from "../../runner/journal/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { reportOf } from "./judged-run.ts";

interface SummedRun {
  readonly summary: RunSummary;
  readonly problems: readonly string[];
  readonly hasEnded: boolean;
}

export async function summedRun(folder: string): Promise<SummedRun> {
  const { run, problems } = await reportOf(folder);
  return summed(run, problems);
}

function summed(judged: JudgedRun, problems: readonly string[] = []): SummedRun {
  return { summary: summaryOf(judged), problems, hasEnded: judged.run.outcome !== null };
}

/** {@link summedRun} for the runs in a folder, cached. */
export function judgedOnce(out: string): Promise<ReadOnce<SummedRun>> {
  return readOnce(out, "judged");
}

/** Caches a run that has just ended. */
export async function keepJudged(out: string, run: JudgedRun): Promise<void> {
  const judged = await judgedOnce(out);
  await judged.of(run.run.id, async () => summed(run));
  await judged.keep();
}
