import { existsSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { statusWords } from "../../reports/words/status.ts";
import { surveyHeadline } from "../../reports/words/survey.ts";
import type { Filter, ListedCampaign, ListedRun, Listing } from "../../runner/history/index.ts";
import { exitCodes, ExpectedError, messageOf, realClock } from "../../runner/core/index.ts";
import { journalFileName, partsOfRunName, runStamp } from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { isOnCalendar } from "../../scenarios/calendar.ts";
import { parseDuration } from "../../scenarios/duration.ts";
import { readRecord } from "./gate-record.ts";
import { runningNow } from "../platform/locks.ts";
import { readSurvey, surveyFile } from "./survey-record.ts";
import { onSignals, stopSignals } from "../terminal/processes.ts";
import type { JudgingProgress } from "./progress.ts";
import { judgedOnce, summedRun } from "./summaries.ts";

/**
 * Judges every run in a folder. Damaged or foreign folders are reported, and don't hold back the rest.
 *
 * @param wanted filters by folder name
 * @throws ExpectedError on Ctrl-C, after caching the runs that were judged
 */
export async function readRuns(
  out: string,
  wanted: (folder: string) => boolean = () => true,
  progress?: JudgingProgress,
): Promise<{ runs: ListedRun[]; odd: Listing["odd"]; campaigns: ListedCampaign[] }> {
  const isRunning = await runningNow();
  const judged = await judgedOnce(out);
  const folders = await listFolders(out);
  const total = folders.filter(({ folder, hasJournal }) => hasJournal && wanted(folder)).length;
  const runs: ListedRun[] = [];
  let done = 0;
  let isStopped = false;
  const read = async (name: string): Promise<void> => {
    done += 1;
    let isCached = true;
    const { summary, problems, hasEnded } = await judged.of(name, (folder) => {
      isCached = false;
      return summedRun(folder);
    });
    const running = !hasEnded && (await isRunning(join(out, name), summary.run));
    runs.push({
      summary: { ...summary, ...(running && { running }) },
      folder: name,
      hasPage: existsSync(join(out, name, "report.html")),
      problems,
    });
    if (isCached) return;
    await progress?.update(runs, done, total);
    await receiveSignals();
  };
  return onSignals(
    stopSignals,
    () => (isStopped = true),
    async () => {
      const found = await readEach(folders, (name) => !isStopped && wanted(name), read);
      await judged.keep();
      await receiveSignals();
      if (isStopped) throw new ExpectedError(statusWords.judgingInterrupted(done, total), exitCodes.interrupted);
      progress?.clear();
      return { ...found, runs };
    },
  );
}

/** Judging blocks the event loop, whose poll phase delivers signals. A single yield may come back before that phase. */
async function receiveSignals(): Promise<void> {
  await nextTurn();
  await nextTurn();
}

interface Folder {
  readonly parent: string;
  readonly folder: string;
  readonly hasJournal: boolean;
}

/** @param elsewhere further records, which replace any of the same name: the parent folder of each */
export async function listFolders(out: string, elsewhere: ReadonlyMap<string, string> = new Map()): Promise<Folder[]> {
  return [...new Set([...(await runNames(out)), ...elsewhere.keys()])].map((folder) => {
    const parent = elsewhere.get(folder) ?? out;
    return { parent, folder, hasJournal: existsSync(join(parent, folder, journalFileName)) };
  });
}

export async function readEach<T>(
  folders: readonly Folder[],
  wanted: (folder: string) => boolean,
  read: (folder: string) => Promise<T>,
): Promise<{ runs: T[]; odd: Listing["odd"]; campaigns: ListedCampaign[] }> {
  const campaigns: ListedCampaign[] = [];
  const runs: T[] = [];
  const odd: { folder: string; why: string }[] = [];
  for (const { parent, folder, hasJournal } of folders) {
    if (!hasJournal) {
      const campaign = readCampaign(parent, folder);
      if (campaign) campaigns.push(campaign);
      else odd.push({ folder, why: statusWords.noJournal });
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

/** Reads a folder without a run's journal as a campaign, such as a gate; undefined if it is none. */
export function readCampaign(out: string, folder: string): ListedCampaign | undefined {
  const has = (file: string): boolean => existsSync(join(out, folder, file));
  const page = has("report.html") ? "report.html" : null;
  const says = page ? "see its report" : statusWords.unfinished;
  if (has("day.ndjson")) return { kind: "game day", folder, says, page };
  if (/^\d{8}T\d{6}Z-margin-[0-9a-f]{4}$/.test(folder)) return { kind: "margin", folder, says, page };
  if (has("gate.json")) return { kind: "gate", folder, ...summaryOf(() => readRecord(out, folder)), page };
  if (has(surveyFile))
    return { kind: "survey", folder, ...summaryOf(() => surveySummary(join(out, folder))), page: "survey.html" };
  // A gate writes its record at its end.
  return /^\d{8}T\d{6}Z-gate-[0-9a-f]{4}$/.test(folder)
    ? { kind: "gate", folder, says: statusWords.unfinished, page }
    : undefined;
}

interface Summary {
  readonly headline: string;
  readonly exitCode?: number | undefined;
}

function surveySummary(folder: string): Summary {
  const result = readSurvey(folder);
  return result.unfinished ? { headline: statusWords.unfinished } : { ...result, headline: surveyHeadline(result) };
}

function summaryOf(read: () => Summary): Pick<ListedCampaign, "says" | "exitCode"> {
  try {
    const { headline, exitCode } = read();
    return exitCode === undefined ? { says: headline } : { says: `${headline} (exit ${exitCode})`, exitCode };
  } catch (error) {
    if (error instanceof ExpectedError) return { says: error.message };
    throw error;
  }
}

/** `2026-11-23`, `2026-11-23T10:00Z`, or `7d` ago. A time without a zone is UTC. */
export function momentOf(option: string, text: string): number {
  const agoMs = parseDuration(text);
  if (agoMs !== undefined) return realClock.wall() - agoMs;
  const zoned = /T.*(?:Z|[+-]\d\d:?\d\d)$/.test(text) || !text.includes("T");
  const wallMs =
    /^\d{4}-\d\d-\d\d(?:T[\d:.]+(?:Z|[+-]\d\d:?\d\d)?)?$/.test(text) && isOnCalendar(text)
      ? Date.parse(zoned ? text : `${text}Z`)
      : Number.NaN;
  if (Number.isNaN(wallMs))
    throw new ExpectedError(
      `${option} is ${JSON.stringify(text)}; give a date (2026-11-23), a time (2026-11-23T10:00Z) or how long ago (7d)`,
    );
  return wallMs;
}

/** Filters by a run's name, to avoid reading long journals. Runs that were named by hand are always read. */
export function mayPass({ drill, sinceMs = -Infinity, untilMs = Infinity }: Filter): (folder: string) => boolean {
  return (folder) => {
    const parts = partsOfRunName(folder);
    if (!parts) return true;
    const { stamp, drill: named } = parts;
    // A name's time is rounded to the second, and precedes the journal's first entry.
    const soonEnough = untilMs === Infinity || stamp <= runStamp(untilMs);
    const lateEnough = sinceMs === -Infinity || stamp >= runStamp(sinceMs - 60_000);
    return (drill === undefined || named === drill) && soonEnough && lateEnough;
  };
}
