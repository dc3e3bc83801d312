import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import {
  summaryOf,
  type ListedCampaign,
  type ListedRun,
  type Listing,
  type RunSummary,
} from "../../runner/campaigns/index.ts";
import { ExpectedError, messageOf } from "../../runner/core/index.ts";
import { journalFileName, readOnce, type ReadOnce } from "../../runner/journal/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { reportOf } from "../report/judged-run.ts";
import { runningNow } from "../status/running.ts";
import { readCampaign } from "./read-campaign.ts";

/** What a list shows of a run. */
export interface SummedRun {
  readonly summary: RunSummary;
  /** What is wrong with its journal, one line each. */
  readonly problems: readonly string[];
  readonly hasEnded: boolean;
}

/** @throws ExpectedError when it can't be judged */
export async function summedRun(folder: string): Promise<SummedRun> {
  const { run, problems } = await reportOf(folder);
  return summed(run, problems);
}

function summed(judged: JudgedRun, problems: readonly string[] = []): SummedRun {
  return { summary: summaryOf(judged), problems, hasEnded: judged.run.outcome !== null };
}

/** The runs in a folder of runs as {@link summedRun} has them, judged once. */
export function judgedOnce(out: string): Promise<ReadOnce<SummedRun>> {
  return readOnce(out, "judged");
}

/** Caches a run that has just ended, so that nobody has to judge it again. */
export async function keepJudged(out: string, run: JudgedRun): Promise<void> {
  const judged = await judgedOnce(out);
  await judged.of(run.run.id, async () => summed(run));
  await judged.keep();
}

/**
 * Everything in a folder of runs, each judged from its journal. Damaged or foreign folders are reported, and don't hold
 * back the rest.
 *
 * @param wanted by the folder's name, for those that are worth reading
 */
export async function readRuns(
  out: string,
  wanted: (folder: string) => boolean = () => true,
): Promise<{ runs: ListedRun[]; odd: Listing["odd"]; campaigns: ListedCampaign[] }> {
  const isRunning = await runningNow();
  const judged = await judgedOnce(out);
  const found = await readEach(out, wanted, async (name): Promise<ListedRun> => {
    const { summary, problems, hasEnded } = await judged.of(name, summedRun);
    const running = !hasEnded && (await isRunning(join(out, name), summary.run));
    return {
      summary: { ...summary, ...(running && { running }) },
      folder: name,
      hasPage: existsSync(join(out, name, "report.html")),
      problems,
    };
  });
  await judged.keep();
  return found;
}

/** The same, with what `read` makes of each by its name. */
export async function readEach<T>(
  out: string,
  wanted: (folder: string) => boolean,
  read: (folder: string) => Promise<T>,
): Promise<{ runs: T[]; odd: Listing["odd"]; campaigns: ListedCampaign[] }> {
  const campaigns: ListedCampaign[] = [];
  const runs: T[] = [];
  const odd: { folder: string; why: string }[] = [];
  for (const folder of await runNames(out)) {
    if (!existsSync(join(out, folder, journalFileName))) {
      const campaign = readCampaign(out, folder);
      if (campaign) campaigns.push(campaign);
      else odd.push({ folder, why: "it has no journal: it is not a firedrill run, or was refused before it began" });
      continue;
    }
    if (!wanted(folder)) continue;
    try {
      runs.push(await read(folder));
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      odd.push({ folder, why: messageOf(error) });
    }
  }
  return { runs, odd, campaigns };
}

/** Whether a path is that of a run's folder, as opposed to the name of one. */
export function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}
