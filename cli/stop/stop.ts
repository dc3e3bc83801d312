import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { undoneText } from "../../reports/words/cleanup.ts";
import { stopWords } from "../../reports/words/stop.ts";
import { obstacleInWords } from "../../reports/words/left-runs.ts";
import { ActNames } from "../../reports/words/live.ts";
import { advice, exitCodes, ExpectedError, realClock, Refused } from "../../runner/core/index.ts";
import { journalFileName, readJournal } from "../../runner/journal/index.ts";
import {
  currentFolder,
  freeDeadLock,
  openFaults,
  holdersOf,
  oneForEachRun,
  type Held,
  idsOf,
  isBetweenRuns,
  isCounterpart,
  isResponsive,
  localLockOf,
  NotBegun,
  stopHolder,
  waitersOf,
  whyNot,
  type StopResult,
  type LockRecord,
  type LockStore,
} from "../../runner/recovery/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { usualEnvironmentFile, type OptionsOf } from "../options.ts";
import { defaultEnvironment } from "../platform/default-environment.ts";
import { isBadEnvironment } from "../platform/environment-file.ts";
import { ownRuns, withLockOf } from "../platform/locks.ts";
import { journalNotOurs, readRun, recoverRun, tellNotBegun } from "../recover/recover.ts";
import { userAtHost } from "../who-runs.ts";
import { print, warn } from "../terminal/output.ts";
import type { stop as declared } from "./command.ts";
import { nothingHeld } from "./nothing-held.ts";
import { earlierLocks, tryEnvironment, type EarlierLock } from "./started-from.ts";

type StopOptions = OptionsOf<typeof declared>;

/**
 * The emergency stop: ends the current run and the campaign that it is part of, and waits until everything is undone,
 * or undoes what a dead run left.
 *
 * @returns 0 if it has ended and nothing is broken any more, 4 if that is unknown, 6 if a human is needed
 */
export async function stopCommand(options: StopOptions, isNamed = true): Promise<number> {
  const { env, run } = options;
  const { chosen, error } = await tryEnvironment(options);
  if (error) return stopWithoutFile(env!, error, run);
  const earlier =
    chosen && (await stopEarlier(await earlierLocks({ file: chosen.file, current: chosen.environment }), run));
  if (earlier !== undefined && run !== undefined) return earlier;
  return withLockOf(chosen, async (stores, environment) => {
    const all = oneForEachRun((await Promise.all(stores.map(readLock))).flat());
    const held = all.filter((one) => isMeant(one, run));
    // Runs on different platforms of one environment may be under way at once.
    if (held.length > 0 && chosen) return worstOf([earlier ?? exitCodes.held, await stopAll(held, run)]);
    if (held.length > 0) {
      const one = run !== undefined ? theOneMeant(held, await ownRuns()) : await announceChoice(held);
      return worstOf([earlier ?? exitCodes.held, await stop(one, run)]);
    }
    if (earlier !== undefined) return earlier;
    if (!environment) {
      const { error: ofDefault } = await tryEnvironment({ env: usualEnvironmentFile });
      const stopped = ofDefault && (await stopEarlier(await earlierLocks({ file: usualEnvironmentFile, run }), run));
      if (stopped !== undefined) return stopped;
      if (await mayUseDefault()) return stopCommand({ ...options, env: usualEnvironmentFile }, false);
    }
    if (run === undefined) return nothingHeld(stores, environment, isNamed);
    const hint =
      meant(
        run,
        all.flatMap(({ record }) => namesIn(record)),
      ) ?? `${advice("status --locks")} lists the current locks`;
    throw new ExpectedError(`run ${run} is not under way here; ${hint}`);
  });
}

/** A mistake in the file must not keep anybody from stopping a run. @param error why the file can't be used */
async function stopWithoutFile(file: string, error: Error, run: string | undefined): Promise<number> {
  const locks = await earlierLocks({ file, run });
  // Its name is probably mistyped.
  if (locks.length === 0 && !existsSync(file)) throw error;
  warn(stopWords.badFile(file, error.message));
  const exitCode = await stopEarlier(locks, run);
  if (exitCode === undefined) warn(stopWords.notReached(file));
  return exitCode ?? exitCodes.inconclusive;
}

/** @returns the exit code; undefined if none of the locks is held by a run that is meant */
export async function stopEarlier(locks: readonly EarlierLock[], run?: string): Promise<number | undefined> {
  const stopHolderOf = async (store: LockStore, lock: EarlierLock): Promise<number[]> => {
    const [held] = (await readLock(store)).filter((one) => isMeant(one, run));
    if (!held || !lock.isOwnHolder(held.record)) return [];
    print(stopWords.earlierLock(held.record, held.store.where));
    return [await stop(held, run)];
  };
  const unreached = (error: unknown): number[] => {
    if (!(error instanceof ExpectedError)) throw error;
    warn(error.message);
    return [exitCodes.inconclusive];
  };
  const codes = (
    await Promise.all(locks.map((lock) => lock.withStore((store) => stopHolderOf(store, lock)).catch(unreached)))
  ).flat();
  return codes.length > 0 ? worstOf(codes) : undefined;
}

export async function stopAll(held: readonly Held[], only?: string): Promise<number> {
  return worstOf(await Promise.all(held.map((one) => stop(one, only))));
}

/** For the exit codes of `stop`, a higher one is worse. */
export const worstOf = (codes: readonly number[]): number => Math.max(...codes);

/** Chooses the run for a command that names none. One that this folder has nothing to do with is named first. */
export async function announceChoice(held: readonly Held[]): Promise<Held> {
  const isOwn = await ownRuns();
  const one = theOneMeant(held, isOwn);
  if (!isOwn(one) && !one.record.vacant) print(stopWords.onlyOneHere(one.record));
  return one;
}

function isMeant({ record }: Held, run: string | undefined): boolean {
  return run === undefined || namesIn(record).includes(run);
}

function namesIn(record: LockRecord): string[] {
  return [...idsOf(record), ...waitersOf(record, realClock).map(({ run }) => run)];
}

/** While a store is down, a run on this machine is reached through the lock's counterpart here. */
async function readLock(store: LockStore): Promise<Held[]> {
  const local = localLockOf(store);
  const here = local ? await readLock(local) : [];
  if (here.length > 0 && !(await isResponsive(store, realClock))) return here;
  const others = store.others?.();
  if (others) warn(others.says);
  try {
    // A campaign that looks dead may only be asleep, and still needs the request.
    const held = (await holdersOf(store, realClock)).filter(({ record }) => namesIn(record).length > 0);
    return held.length > 0 ? held : here;
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    if (here.length > 0) return here;
    throw new ExpectedError(stopWords.unreadable(error.message, false), exitCodes.inconclusive, { cause: error });
  }
}

/** Whether this folder has an environment file that may be used without being named. */
async function mayUseDefault(): Promise<boolean> {
  try {
    return (await defaultEnvironment("lock")) !== undefined;
  } catch (error) {
    if (!isBadEnvironment(error)) throw error;
    throw new ExpectedError(stopWords.notSearched(error.message), exitCodes.inconclusive, { cause: error });
  }
}

/**
 * The only run, or the only one that belongs to this folder.
 * @throws ExpectedError if that is ambiguous
 */
export function theOneMeant<T extends { readonly record: Pick<LockRecord, "run" | "environment" | "folder" | "host"> }>(
  held: readonly T[],
  isOwn: (one: T) => boolean,
): T {
  const own = held.filter(isOwn);
  const meant = own.length > 0 ? own : held;
  if (meant.length === 1) return meant[0]!;
  const which = meant
    .map(({ record }) => `\n  ${record.run} in ${record.environment}, kept in ${record.folder}`)
    .join("");
  const whose = own.length > 0 ? "" : ", and none belongs to this folder or its environment";
  throw new ExpectedError(
    `several runs are under way${whose}; choose one with --run, or its environment with --env or --lab:${which}`,
  );
}

/** @param only the run, campaign or waiter to stop; by default, the holder and all who wait for its lock */
export async function stop({ store }: Held, only?: string): Promise<number> {
  let hasRecovered = false;
  const result = await stopHolder({
    store,
    clock: realClock,
    by: userAtHost(),
    only,
    onAsked: (held) => print(stopWords.asked(held)),
    recover(dead) {
      hasRecovered = true;
      return recoverDead(dead, store);
    },
  });
  const exitCode = report(result, store, hasRecovered);
  for (const waiter of result.cancelled) print(stopWords.cancelled(waiter));
  for (const waiter of result.waiting) warn(stopWords.startsNext(waiter));
  if (isCounterpart(store)) warn(stopWords.waitersUnseen());
  return exitCode;
}

async function recoverDead({ run, folder: own, leavesNothing }: LockRecord, store: LockStore): Promise<boolean> {
  const folder = currentFolder(own, process.env);
  print(stopWords.died(run));
  if (!existsSync(folder) && !leavesNothing) return false;
  try {
    if (existsSync(folder)) {
      const left = await readRun(folder);
      const exitCode = await (left instanceof NotBegun ? tellNotBegun(left, [store]) : recoverRun(left, {}));
      if (exitCode !== exitCodes.held) return false;
    }
    await freeDeadLock(store, run, realClock);
  } catch (error) {
    // Its watchdog may have been quicker: the lock will show.
    if (!(error instanceof Refused)) throw error;
    warn(error.message);
  }
  return true;
}

/** @param hasRecovered the recovery has already said what it undid */
function report({ outcome, asked, cancelled }: StopResult, store: LockStore, hasRecovered: boolean): number {
  const failed = (text: string, exitCode: number): number => (warn(text), exitCode);
  if (outcome.code === "unreadable")
    return failed(stopWords.unreadable(outcome.why, asked !== undefined), exitCodes.inconclusive);
  if (outcome.code === "left")
    return failed(obstacleInWords(whyNot(outcome.held, store, realClock)), exitCodes.notUndone);
  if (outcome.code === "silent")
    return failed(
      stopWords.silent(outcome.held),
      outcome.held.leavesNothing ? exitCodes.inconclusive : exitCodes.notUndone,
    );
  if (!asked) {
    if (cancelled.length === 0) print(stopWords.endedMeanwhile);
    return exitCodes.held;
  }
  const isRun = !isBetweenRuns(asked) && !hasRecovered;
  const isUndone = isRun ? reportJournal(asked) : undefined;
  if (outcome.code === "not-undone") return failed(stopWords.notUndone(outcome.run), exitCodes.notUndone);
  if (isUndone === false) return exitCodes.notUndone;
  if (outcome.code === "unconfirmed" && (!isUndone || asked.campaign))
    return failed(stopWords.unconfirmed(asked), exitCodes.inconclusive);
  if (isRun && isUndone === undefined) print(stopWords.confirmed(asked));
  if (asked.campaign) print(stopWords.campaignEnded(asked.campaign));
  return exitCodes.held;
}

/** Says how a run ended, and returns whether all of it is undone; undefined if its journal can't be read from here. */
function reportJournal(record: LockRecord): boolean | undefined {
  const { folder, host } = record;
  if (host !== hostname() || !existsSync(join(folder, journalFileName)) || journalNotOurs(folder) !== undefined)
    return undefined;
  const entries = [...readJournal(folder).entries];
  // What counts is how the last attempt went.
  const undone = [
    ...new Map(
      entries.flatMap((entry) => (entry.type === "fault.undone" ? [[entry.fault, entry] as const] : [])),
    ).values(),
  ];
  const names = new ActNames();
  for (const entry of entries) names.hear(entry);
  for (const { fault, verified, said } of undone) print(undoneText(names.called(fault), { verified, said }));
  for (const entry of entries)
    if (entry.type === "fault.intent" && entry.undo === null) print(stopWords.noUndo(names.called(entry.fault)));
  const end = entries.findLast((entry) => entry.type === "run.ended");
  print(stopWords.ended(record, end));
  const started = entries.find((entry) => entry.type === "run.started");
  return undone.every(({ verified }) => verified) && (!started || openFaults(entries, started).length === 0);
}
