import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { recoverIn } from "../../reports/words/left-runs.ts";
import { statusWords } from "../../reports/words/status.ts";
import {
  lastRun,
  nextSlots,
  readRecords,
  stateOf,
  type Breaking,
  type Broken,
  type LastRun,
  type Status,
} from "../../runner/campaigns/index.ts";
import { advice, exitCodes, ExpectedError, realClock } from "../../runner/core/index.ts";
import { journalFileName, partsOfRunName, readJournal } from "../../runner/journal/index.ts";
import {
  brokenBy as runsBehind,
  holdText,
  isBetweenRuns,
  isLocal,
  runNames,
  waitersOf,
  type LockRecord,
} from "../../runner/recovery/index.ts";
import { stepInside } from "../inside.ts";
import { follow, newProgress } from "../live/progress.ts";
import { out as defaultOut, usualEnvironmentFile, type OptionsOf } from "../options.ts";
import { defaultEnvironment } from "../platform/default-environment.ts";
import { chooseEnvironment, isBadEnvironment } from "../platform/environment-file.ts";
import { isUnderWay, leftHere, lives, locksAndHolds, lostRuns, ownRuns, runningNow } from "../platform/locks.ts";
import { judgedOnce, summedRun } from "../results/summaries.ts";
import { stateLockStore } from "../schedule/state-lock.ts";
import { withStoredRuns } from "../store/last-runs.ts";
import { printJson, terminalColumns, visibleLines } from "../terminal/output.ts";
import { sentenceLines } from "../../reports/terminal/columns.ts";
import type { status as declared } from "./command.ts";
import { diedWithLocks } from "./dead-holders.ts";
import { onlyHereText, shownHolds } from "./holds.ts";
import { checkOpenFaults, hasEndedLab, searchPlatform, type PlatformSearch } from "./platform-check.ts";

/**
 * Read-only.
 * @returns 0 if nothing is broken, 6 if something is, 4 if that is unknown, as when no platform was searched, or if
 *   a hold has not reached the shared lock
 */
export async function statusCommand(options: OptionsOf<typeof declared>): Promise<number> {
  const out = (options.out === defaultOut.default && (await outOfSchedule(options.state))) || options.out;
  const chosen = await chooseEnvironment(options);
  if (chosen) stepInside(chosen.environment, chosen.file);
  const { locks: all, holds, unread } = await locksAndHolds(options);
  const isOwn = chosen ? () => true : await ownRuns(resolve(out));
  const locks = all.filter(isOwn);
  const running = locks.filter(({ record }) => isUnderWay(record)).map(({ record }) => record);
  const underWay = running.filter((record) => !isBetweenRuns(record)).map(({ run }) => run);
  const left = await leftHere(
    out,
    locks.map(({ record }) => record),
    chosen,
  );
  const alive = [...underWay, ...running.flatMap(({ campaign }) => campaign?.run ?? [])];
  const holders = all.flatMap(({ record }) => runsBehind(record)).map(({ run }) => run);
  const search = chosen
    ? await searchPlatform(chosen.environment, alive, holders)
    : await searchDefault(alive, holders);
  const dead = left.filter((run) => !underWay.includes(run.started.run) && !hasEndedLab(run));
  const checked = await Promise.all(dead.map((run) => checkOpenFaults(run, search)));
  const broken: Broken[] = [
    ...dead.map(({ started, open, folder }, index) => ({
      what: statusWords.notUndone({ started, open }),
      todo: recoverIn(basename(folder), dirname(folder)),
      since: open.map(({ since }) => since).sort()[0]!,
      tried: open.flatMap(({ tried }) => tried ?? []),
      checked: checked[index]!,
    })),
    ...(await diedWithLocks(
      locks.filter(({ record }) => !left.some(({ started }) => started.run === record.run)),
      search.environment !== undefined,
    )),
    ...(search.environment ? await lostRuns(locks) : [])
      .filter(({ run }) => !left.some(({ started }) => started.run === run))
      .map((record) => ({
        what: statusWords.lost(record),
        todo: advice("recover --sweep"),
      })),
    // Recovering a dead run also removes the marks of its faults.
    ...search.broken.flatMap(({ mark, ...found }) =>
      dead.some(({ started, open }) => started.run === mark?.run && open.some(({ id }) => id === mark.fault))
        ? []
        : found,
    ),
  ];
  const campaigns = running.flatMap(({ run, campaign }) =>
    campaign
      ? { id: campaign.run, kind: campaign.kind, host: campaign.host, run: run === campaign.run ? null : run }
      : [],
  );
  const waiting = locks.flatMap(({ record }) => waitersOf(record, realClock));
  const status: Status = {
    ...(options.state === undefined ? {} : { schedule: await scheduleStatus(options.state) }),
    ...(holds.length > 0 && { holds: shownHolds(holds) }),
    last: await withStoredRuns(
      await lastRuns(
        out,
        all.map(({ record }) => record),
      ),
      chosen?.environment,
    ),
    underWay,
    ...(campaigns.length > 0 && { campaigns }),
    ...(waiting.length > 0 && { waiting }),
    breaking: running.flatMap(brokenBy),
    elsewhere: all
      .filter((one) => !isOwn(one))
      .map(({ record }) => ({
        run: record.run,
        environment: record.environment,
        folder: record.folder,
        underWay: isUnderWay(record),
      })),
    broken,
    // A file that can't be used is reported once.
    unknown: [...(search.environment ? unread : []), ...search.unknown],
    notChecked: search.notChecked,
  };
  if (options.json) printJson(status);
  else process.stdout.write(visibleLines(statusText(status, terminalColumns(process.stdout))));
  if (broken.length > 0) return exitCodes.notUndone;
  const isPartlyHeld = holds.some(({ onlyHere }) => onlyHere);
  return isPartlyHeld || status.unknown.length > 0 || !search.environment ? exitCodes.inconclusive : exitCodes.held;
}

/** Where a schedule put its last run. Its scheduler often runs in another folder than whoever asks. */
async function outOfSchedule(state: string | undefined): Promise<string | undefined> {
  const records = state === undefined ? [] : await readRecords(state);
  return records.flatMap((record) => (record.type === "finished" && record.run ? dirname(record.run) : [])).at(-1);
}

async function scheduleStatus(folder: string): Promise<NonNullable<Status["schedule"]>> {
  const records = await readRecords(folder);
  const held = await stateLockStore(folder, realClock).read();
  const atWork = held !== undefined && lives(held);
  return {
    scheduler: atWork
      ? { pid: held.pid, host: held.host, since: held.since, ...(!isLocal(held) && { lastSeen: held.renewed }) }
      : null,
    next: nextSlots(records, realClock.wall()),
    open: stateOf(records).open.map(({ claimed }) => claimed.slot),
  };
}

/**
 * Reads only the newest run of each drill: journals are long.
 * @param held locks besides this machine's
 */
async function lastRuns(out: string, held: readonly LockRecord[]): Promise<LastRun[]> {
  const found = new Map<string, LastRun>();
  const judged = await judgedOnce(out);
  const isRunning = await runningNow(held);
  for (const name of await runNames(out)) {
    const drill = partsOfRunName(name)?.drill;
    if (drill === undefined || found.has(drill)) continue;
    try {
      const { summary, hasEnded } = await judged.of(name, summedRun);
      const running = !hasEnded && (await isRunning(join(out, name), summary.run));
      found.set(drill, { ...lastRun(summary), ...(running ? { running } : !hasEnded && { died: true }) });
    } catch (error) {
      // A run that crashed during start-up has no verdict for its drill.
      if (!(error instanceof ExpectedError)) throw error;
    }
  }
  await judged.keep();
  return [...found.values()];
}

/** What a live run has broken and what isn't back yet, from its journal. */
function brokenBy({ run, folder, host }: LockRecord): Breaking[] {
  if (host !== hostname() || !existsSync(join(folder, journalFileName))) return [];
  const progress = newProgress();
  for (const entry of readJournal(folder).entries) follow(progress, entry);
  return [...progress.faults].flatMap(([fault, { says, stays, state, targets }]) => {
    const isBroken = stays ? state !== "undone" : targets.some((name) => progress.missing.has(name));
    return isBroken ? [{ run, fault, says }] : [];
  });
}

/** Searches the platform of this folder's environment file, unless there is a reason not to, which it reports. */
async function searchDefault(alive: readonly string[], holders: readonly string[]): Promise<PlatformSearch> {
  const nothing = { marked: [], broken: [], unknown: [], notChecked: [] };
  try {
    const environment = await defaultEnvironment();
    if (!environment) return { ...nothing, notChecked: [statusWords.noPlatform] };
    // Entering it would hide the rest of this machine.
    if (environment.enter) return { ...nothing, notChecked: [statusWords.defaultIsLab(usualEnvironmentFile)] };
    return await searchPlatform(environment, alive, holders);
  } catch (error) {
    if (!isBadEnvironment(error)) throw error;
    return {
      ...nothing,
      unknown: [statusWords.notSearched({ what: `the platform of ${usualEnvironmentFile}`, why: error.message })],
    };
  }
}

export function statusText(
  {
    holds,
    schedule,
    last,
    underWay,
    campaigns = [],
    waiting = [],
    breaking,
    elsewhere,
    broken,
    unknown,
    notChecked = [],
  }: Status,
  columns?: number,
): string {
  const or = (texts: readonly string[], none: string): readonly string[] => (texts.length > 0 ? texts : [none]);
  const { scheduler, next = [], open = [] } = schedule ?? {};
  const lines = Object.entries({
    "on hold":
      holds?.map((hold) =>
        hold.isOnlyHere
          ? onlyHereText(hold)
          : `${holdText(hold)}, in ${hold.where}; lift it with: ${advice("stop --release")}`,
      ) ?? [],
    ...(schedule && {
      scheduler: [statusWords.scheduler(scheduler)],
      "next slots": or(next.map(slotText), "none"),
      unfinished: open,
    }),
    "last verdicts": or(last.map(statusWords.last), "no runs yet"),
    "under way": [...campaigns.map(statusWords.campaign), ...underWay.map((run) => `run ${run}`)],
    waiting: waiting.map(statusWords.waiting),
    "active faults": or(
      [
        ...broken.flatMap((one) => [statusWords.broken(one), ...(one.checked ?? [])]),
        ...breaking.map(statusWords.breaking),
      ],
      statusWords.nothingKnown(underWay.length > 0),
    ),
    elsewhere: elsewhere.map(statusWords.elsewhere),
    unknown,
    "not checked": notChecked,
  });
  const beside = columns === undefined ? undefined : columns - titleWidth;
  return lines
    .flatMap(([title, texts]) =>
      texts
        .flatMap((text) => text.split("\n"))
        .flatMap((text) => sentenceLines(text, beside))
        .map((text, index) => `${(index === 0 ? title : "").padEnd(titleWidth)}${text}\n`),
    )
    .join("");
}

const titleWidth = 15;

function slotText({ of, wall, timeZone, at, begins }: NonNullable<Status["schedule"]>["next"][number]): string {
  return `${of}: ${wall.replace("T", " ")} ${timeZone} (${at}${begins === at ? "" : `, begins ${begins}`})`;
}
