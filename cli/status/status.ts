import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { recoverIn } from "../../reports/words/endings.ts";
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
  findMarks,
  holdText,
  isBetweenRuns,
  isOver,
  waitersOf,
  runNames,
  type LockRecord,
} from "../../runner/recovery/index.ts";
import { leftObservers, nameOf } from "../../runner/undoing/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { stepInside } from "../inside.ts";
import { follow, newProgress } from "../live/progress.ts";
import { out as defaultOut, type OptionsOf } from "../options.ts";
import { withWorld } from "../platform/connect.ts";
import { chooseEnvironment, type ChosenEnvironment } from "../platform/environment-file.ts";
import { isUnderWay, leftHere, lives, locksAndHolds, lostRuns, ownRuns, runningNow } from "../platform/locks.ts";
import { judgedOnce, summedRun } from "../results/summaries.ts";
import { stateLockStore } from "../schedule/state-lock.ts";
import { withStoredRuns } from "../store/last-runs.ts";
import { printJson, terminalColumns, visibleLines } from "../terminal/output.ts";
import { sentenceLines } from "../../reports/words/columns.ts";
import type { status as declared } from "./command.ts";

/**
 * Read-only.
 * @returns 0 if nothing is broken, 6 if something is, 4 if that is unknown
 */
export async function statusCommand(options: OptionsOf<typeof declared>): Promise<number> {
  const out = (options.out === defaultOut.default && (await outOfSchedule(options.state))) || options.out;
  const chosen = await chooseEnvironment(options);
  if (chosen) stepInside(chosen.environment, chosen.file);
  const { locks: all, holds } = await locksAndHolds(options);
  const isOwn = chosen ? () => true : await ownRuns(resolve(out));
  const locks = all.filter(isOwn);
  const running = locks.filter(({ record }) => isUnderWay(record)).map(({ record }) => record);
  const underWay = running.filter((record) => !isBetweenRuns(record)).map(({ run }) => run);
  const left = await leftHere(
    out,
    locks.map(({ record }) => record),
    chosen?.environment,
  );
  const alive = [...underWay, ...running.flatMap(({ campaign }) => campaign?.run ?? [])];
  const marks = chosen ? await platformTags(chosen, alive) : { broken: [], unknown: [] };
  const broken: Broken[] = [
    ...left
      .filter(({ started }) => !underWay.includes(started.run))
      .map(({ started, open, folder }) => ({
        what: statusWords.notUndone({ started, open }),
        todo: recoverIn(basename(folder), dirname(folder)),
        since: open.map(({ since }) => since).sort()[0]!,
        tried: open.flatMap(({ tried }) => tried ?? []),
      })),
    ...locks
      .filter(
        ({ record }) =>
          !lives(record) && !isOver(record, realClock) && !left.some(({ started }) => started.run === record.run),
      )
      .map(({ record, store }) => ({
        what: statusWords.diedWithLock(record, store.where),
        todo: `firedrill recover ${quoted(record.folder)}`,
      })),
    ...(chosen ? await lostRuns(locks) : [])
      .filter(({ run }) => !left.some(({ started }) => started.run === run))
      .map((record) => ({
        what: statusWords.lost(record),
        todo: advice("recover --sweep"),
      })),
    ...marks.broken,
  ];
  const campaigns = running.flatMap(({ run, campaign }) =>
    campaign
      ? { id: campaign.run, kind: campaign.kind, host: campaign.host, run: run === campaign.run ? null : run }
      : [],
  );
  const waiting = locks.flatMap(({ record }) => waitersOf(record, realClock));
  const status: Status = {
    ...(options.state === undefined ? {} : { schedule: await scheduleStatus(options.state) }),
    ...(holds.length > 0 && { holds: holds.map(({ store, hold }) => ({ ...hold, where: store.where })) }),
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
    unknown: marks.unknown,
  };
  if (options.json) printJson(status);
  else process.stdout.write(visibleLines(statusText(status, terminalColumns(process.stdout))));
  if (broken.length > 0) return exitCodes.notUndone;
  return status.unknown.length > 0 ? exitCodes.inconclusive : exitCodes.held;
}

/** Where a schedule put its last run. Its scheduler often runs in another folder than whoever asks. */
async function outOfSchedule(state: string | undefined): Promise<string | undefined> {
  const records = state === undefined ? [] : await readRecords(state);
  return records.flatMap((record) => (record.type === "finished" && record.run ? dirname(record.run) : [])).at(-1);
}

async function scheduleStatus(folder: string): Promise<NonNullable<Status["schedule"]>> {
  const records = await readRecords(folder);
  const held = await stateLockStore(folder, realClock).read();
  const atWork = held !== undefined && !isOver(held, realClock);
  return {
    scheduler: atWork ? { pid: held.pid, host: held.host, since: held.since } : null,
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

/**
 * What `firedrill recover --sweep` would find.
 * @param underWay live runs and campaigns, whose tags are not leftovers
 */
async function platformTags(
  { environment }: ChosenEnvironment,
  underWay: readonly string[],
): Promise<{ broken: Broken[]; unknown: string[] }> {
  return withWorld(environment, async (world) => {
    const { faults, unseen } = await findMarks(world);
    const observers = await leftObservers(world);
    return {
      broken: [
        ...faults
          .filter(({ run }) => !underWay.includes(run))
          .map((one) => statusWords.tagsLeft(one, one.things.map(nameOf))),
        ...observers.left.filter(({ run }) => !underWay.includes(run)).map(statusWords.observersLeft),
      ].map((what) => ({
        what,
        todo: advice("recover --sweep"),
      })),
      unknown: [...unseen, ...observers.unseen].map(statusWords.notSearched),
    };
  });
}

export function statusText(
  { holds, schedule, last, underWay, campaigns = [], waiting = [], breaking, elsewhere, broken, unknown }: Status,
  columns?: number,
): string {
  const or = (texts: readonly string[], none: string): readonly string[] => (texts.length > 0 ? texts : [none]);
  const { scheduler, next = [], open = [] } = schedule ?? {};
  const running = scheduler
    ? `running: process ${scheduler.pid} on ${scheduler.host}, since ${scheduler.since}`
    : "not running";
  const lines = Object.entries({
    "on hold":
      holds?.map((hold) => `${holdText(hold)}, in ${hold.where}; lift it with: ${advice("stop --release")}`) ?? [],
    ...(schedule && { scheduler: [running], "next slots": or(next.map(slotText), "none"), unfinished: open }),
    "last verdicts": or(last.map(statusWords.last), "no runs yet"),
    "under way": [...campaigns.map(statusWords.campaign), ...underWay.map((run) => `run ${run}`)],
    waiting: waiting.map(statusWords.waiting),
    "broken now": or(
      [...broken.map(statusWords.broken), ...breaking.map(statusWords.breaking)],
      statusWords.nothingKnown(underWay.length > 0),
    ),
    elsewhere: elsewhere.map(statusWords.elsewhere),
    unknown,
  });
  const beside = columns === undefined ? undefined : columns - titleWidth;
  return lines
    .flatMap(([title, texts]) =>
      texts
        .flatMap((text) => sentenceLines(text, beside))
        .map((text, index) => `${(index === 0 ? title : "").padEnd(titleWidth)}${text}\n`),
    )
    .join("");
}

const titleWidth = 15;

function slotText({ of, wall, timeZone, at, begins }: NonNullable<Status["schedule"]>["next"][number]): string {
  return `${of}: ${wall.replace("T", " ")} ${timeZone} (${at}${begins === at ? "" : `, begins ${begins}`})`;
}
