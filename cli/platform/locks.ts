import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { hostname } from "node:os";
import { basename, dirname, join, relative, resolve } from "node:path";
import { ignoreError, realClock } from "../../runner/core/index.ts";
import { hasLocalLock, platformDifference, type Environment } from "../../runner/environment/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import {
  allOf,
  holdersOf,
  oneForEachRun,
  isOver,
  leftBy,
  isBetweenRuns,
  seemsAlive,
  isCounterpart,
  localLockName,
  localLockOf,
  locksOfMachine,
  lockStore,
  leftRuns,
  NotBegun,
  orphanedRuns,
  snapshotOfRun,
  readLeftRun,
  type Hold,
  type LeftRun,
  type LockRecord,
  type LockStore,
} from "../../runner/recovery/index.ts";
import { stepInside } from "../inside.ts";
import { usualEnvironmentFile } from "../options.ts";
import { userName } from "../who-runs.ts";
import { warn } from "../terminal/output.ts";
import { withWorld } from "./connect.ts";
import { defaultEnvironment } from "./default-environment.ts";
import { chooseEnvironment, isBadEnvironment, type ChosenEnvironment } from "./environment-file.ts";
import type { NamedPlatform } from "../terminal/arguments.ts";

/** Gives `work` the named environment's lock, or all locks of this machine if none is named. */
export async function withStores<T>(
  options: NamedPlatform,
  work: (stores: readonly LockStore[], environment?: Environment) => Promise<T>,
): Promise<T> {
  return withLockOf(await chooseEnvironment(options, "lock"), work);
}

/** The same, for an environment that has been read. */
export function withLockOf<T>(
  chosen: ChosenEnvironment | undefined,
  work: (stores: readonly LockStore[], environment?: Environment) => Promise<T>,
): Promise<T> {
  if (!chosen) return work(locksOfMachine(process.env, realClock));
  stepInside(chosen.environment, chosen.file);
  return withWorld(
    chosen.environment,
    (world) => work([lockStore(chosen.environment, world, realClock)], chosen.environment),
    "locks",
  );
}

/**
 * Those of the named environment. If none is named: those of this machine, and of this folder's environment. `unread`
 * says why the latter are missing.
 */
export async function locksAndHolds(options: NamedPlatform) {
  const read = (named: NamedPlatform) =>
    withStores(named, async (stores) => ({ locks: await heldLocks(stores), holds: await holdsIn(stores) }));
  const found = { ...(await read(options)), unread: [] as string[] };
  if (options.env !== undefined || options.lab !== undefined) return found;
  try {
    const environment = await defaultEnvironment("lock");
    if (!environment || hasLocalLock(environment)) return found;
    const shared = await read({ env: usualEnvironmentFile });
    return {
      ...found,
      locks: [
        ...found.locks,
        ...shared.locks.filter((one) => !found.locks.some(({ record }) => record.run === one.record.run)),
      ],
      holds: [
        ...found.holds,
        ...shared.holds.filter((one) => !found.holds.some(({ hold }) => hold.since === one.hold.since)),
      ],
    };
  } catch (error) {
    if (!isBadEnvironment(error)) throw error;
    return { ...found, unread: [`the lock of ${usualEnvironmentFile} was not read: ${error.message}`] };
  }
}

export async function heldLocks(stores: readonly LockStore[]): Promise<{ store: LockStore; record: LockRecord }[]> {
  for (const store of stores) {
    const others = store.others?.();
    if (others) warn(others.says);
  }
  return recordsIn(stores);
}

export async function recordsIn(stores: readonly LockStore[]): Promise<{ store: LockStore; record: LockRecord }[]> {
  const held = await Promise.all(stores.map((store) => holdersOf(store, realClock)));
  return oneForEachRun(held.flat().filter(({ record }) => hasHolder(record)));
}

/** A campaign that died between two runs has left nothing. */
function hasHolder(record: LockRecord): boolean {
  return !record.vacant && (!isBetweenRuns(record) || lives(record));
}

/** Runs whose lock has expired, and that may have left something of which this machine has no journal. */
export async function lostRuns(locks: readonly { store: LockStore; record: LockRecord }[]): Promise<LockRecord[]> {
  const expired = locks.filter(({ record }) => record.left || isOver(record, realClock));
  const left = await Promise.all(expired.map(({ record, store }) => leftBy(record, store)));
  return left.flat().flatMap((one) => (one.code === "no-journal" ? one.held : []));
}

/**
 * The runs in `out` that have left a fault, newest first. Those whose folder was deleted are read from their copies, as
 * are those that hold one of these locks.
 */
export async function leftHere(
  out: string,
  held: readonly LockRecord[],
  chosen?: { readonly environment: Environment; readonly file: string },
): Promise<LeftRun[]> {
  const orphans = await orphanedRuns(
    process.env,
    ({ folder }) => dirname(folder) === resolve(out) || held.some(({ run }) => run === basename(folder)),
  );
  // A run that began with the chosen file counts even if that now describes another platform.
  const isHere = ({ started, folder }: LeftRun): boolean =>
    chosen === undefined ||
    platformDifference(chosen.environment, started.environment) === undefined ||
    snapshotOfRun(folder, process.env)?.environmentFile === resolve(chosen.file);
  return [...(await leftRuns(out)), ...orphans].filter((run) => run.open.length > 0 && isHere(run));
}

export interface HoldInForce {
  readonly store: Pick<LockStore, "hold" | "where">;
  readonly hold: Hold;
  /** The part of it that was set in a shared lock's counterpart on this machine, where nobody else looks. */
  readonly onlyHere: { readonly hold: Hold; readonly where: string } | undefined;
}

/** A hold that was set in several of this machine's locks counts once. */
export async function holdsIn(stores: readonly LockStore[]): Promise<HoldInForce[]> {
  const read = await Promise.all(
    stores.map(async (store) => ({ store, hold: await store.hold.read(), onlyHere: await holdInCounterpart(store) })),
  );
  const held = read.flatMap(({ hold, ...rest }) => (hold ? [{ ...rest, hold }] : []));
  return [...Map.groupBy(held, ({ hold }) => JSON.stringify(hold)).values()].map((same) => ({
    store: { where: same[0]!.store.where, hold: allOf(() => same.map(({ store }) => store.hold)) },
    hold: same[0]!.hold,
    onlyHere: same.find(({ onlyHere }) => onlyHere)?.onlyHere,
  }));
}

async function holdInCounterpart(store: LockStore): Promise<HoldInForce["onlyHere"]> {
  const local = isCounterpart(store) ? store : localLockOf(store);
  const hold = await local?.hold.read();
  return local && hold && { hold, where: local.where };
}

/** Probe results are written every second or so: if a run is silent for this long, it or its machine is dead. */
const silentMs = 15_000;

/** A holder on another machine is only known by its renewals. */
export function lives(record: LockRecord): boolean {
  return seemsAlive(record, realClock);
}

/** Whether the lock is held by a live run, as opposed to a process that undoes what the run left. */
export function isUnderWay(record: LockRecord): boolean {
  return lives(record) && !record.undoing && !record.left;
}

/**
 * Whether a run whose journal has no end is still going: by its lock or, if that is on another machine or another
 * user's, by whether its journal grows.
 * @param more locks besides this machine's
 */
export async function runningNow(
  more: readonly LockRecord[] = [],
): Promise<(folder: string, run: string) => Promise<boolean>> {
  const records = [...more, ...(await withStores({}, recordsIn)).map(({ record }) => record)];
  return async (folder, run) => {
    const record = records.find((one) => one.run === run);
    if (record) return isUnderWay(record);
    const { mtimeMs } = await stat(join(folder, journalFileName));
    return Math.abs(realClock.wall() - mtimeMs) < silentMs && !(await wouldHoldLockHere(folder));
  };
}

async function wouldHoldLockHere(folder: string): Promise<boolean> {
  try {
    const { environment, by } = (await readLeftRun(folder)).started;
    return (
      environment.lock === undefined &&
      (by === undefined || (by.host === hostname() && by.user === userName(environment)))
    );
  } catch (error) {
    if (error instanceof NotBegun) return false;
    throw error;
  }
}

interface Held {
  readonly store: Pick<LockStore, "where">;
  readonly record: Pick<LockRecord, "folder" | "host">;
}

/**
 * A run belongs to this working folder if its records are below it or one of `folders`, or it is on the platform of the
 * folder's environment file.
 */
export async function ownRuns(...folders: readonly string[]): Promise<(held: Held) => boolean> {
  const lock = await lockHere();
  return ({ store, record }) =>
    isBelow(record, process.cwd(), ...folders) || (lock !== undefined && store.where.endsWith(lock));
}

export function isBelow({ folder, host }: Held["record"], ...folders: readonly string[]): boolean {
  return host === hostname() && folders.some((one) => !relative(one, folder).startsWith(".."));
}

async function lockHere(): Promise<string | undefined> {
  if (!existsSync(usualEnvironmentFile)) return undefined;
  // A mistake in the file must not keep anybody from stopping a run.
  const chosen = await ignoreError(isBadEnvironment, chooseEnvironment({ env: usualEnvironmentFile }, "lock"));
  return chosen && localLockName(chosen.environment);
}
