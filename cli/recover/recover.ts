import { basename, join, resolve } from "node:path";
import { recoverWords, sweepWords, undoneText } from "../../reports/words/cleanup.ts";
import { howToRecover, obstacleInWords, recoverWith } from "../../reports/words/left-runs.ts";
import { advice, exitCodes, ExpectedError, notOurs, realClock, Refused } from "../../runner/core/index.ts";
import { platformDifference, lockHost, lockLeases, snapshotOf } from "../../runner/environment/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import {
  findCopy,
  freeDeadLock,
  freeLock,
  hasJournal,
  leftBy,
  localLockName,
  locksOfMachine,
  NotBegun,
  orphanedRuns,
  readLeftRun,
  runNames,
  type LeftRun,
  type LockRecord,
  type LockStore,
  type Obstacle,
} from "../../runner/recovery/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import {
  chooseEnvironment,
  isBadEnvironment,
  needsConfirming,
  type ChosenEnvironment,
} from "../platform/environment-file.ts";
import { withWorld } from "../platform/connect.ts";
import { noSuchRun } from "../terminal/mistyped.ts";
import { recordedEnvironment } from "./recorded-environment.ts";
import { undoRun } from "./undo-run.ts";
import { isUnderWay, leftHere, lives, ownRuns, recordsIn, withStores } from "../platform/locks.ts";
import { stepInside, steppedInto } from "../inside.ts";
import { optionIn, shellWords, type NamedPlatform } from "../terminal/arguments.ts";
import { isOwnRecord } from "../trust/agreements.ts";
import { inCheckout } from "../trust/from-branch.ts";
import { requireMayRun } from "../trust/may-run.ts";
import { programsOf } from "../trust/programs.ts";
import { sweepCommand } from "./sweep.ts";
import { confirmJournal, refusedFaults, wasStartedHere } from "./vet-journal.ts";
import type { OptionsOf } from "../options.ts";
import type { recover } from "./command.ts";
import { print, warn } from "../terminal/output.ts";

type RecoverOptions = OptionsOf<typeof recover>;

const by = "firedrill recover";

/**
 * Undoes what a dead run left, from its journal; with `--sweep`, what all dead runs left, from the ownership tags.
 *
 * @param name by default, the newest run that left something
 * @returns 0 if nothing is left, 6 if a human is needed
 */
export async function recoverCommand(name: string | undefined, options: RecoverOptions): Promise<number> {
  if (options.sweep) {
    if (name !== undefined)
      throw new ExpectedError(`--sweep undoes what all runs have left: omit either ${name} or --sweep`);
    return sweepCommand(options);
  }
  if (options.dryRun) throw new ExpectedError("--dry-run only works with --sweep");
  if (options.expired) throw new ExpectedError("--expired only works with --sweep");
  const left = await leftHere(options.out, await deadHere(options));
  const unseen = name === undefined && left.length === 0 ? await deadElsewhere(options) : [];
  if (unseen.length > 0) {
    warn([recoverWords.onlyElsewhere(options.out), ...unseen].join("\n"));
    return exitCodes.notUndone;
  }
  const run = await findRun(name, options.out, left);
  if (run instanceof NotBegun) return withStores(options, (stores) => tellNotBegun(run, stores, options.json));
  const code = await recoverRun(run, options);
  const others = left.filter(({ folder }) => resolve(folder) !== resolve(run.folder));
  for (const other of others) warn(howToRecover(other));
  return code;
}

/** The locks on this machine of the named environment, which may have been drilled from a checkout that is gone. */
async function deadHere(options: RecoverOptions): Promise<LockRecord[]> {
  if (options.env === undefined) return [];
  const held = (await recordsIn(locksOfMachine(process.env, realClock))).map(({ record }) => record);
  const dead = held.filter((record) => !isUnderWay(record));
  if (dead.length === 0) return [];
  const { environment } = (await chooseEnvironment(options, "name"))!;
  return dead.filter(
    (record) => record.firstPlace === localLockName(environment) || record.environment === environment.name,
  );
}

/** Dead runs that the locks reveal outside `--out`, each with a remedy. */
async function deadElsewhere(options: RecoverOptions): Promise<string[]> {
  const isOwn = options.env === undefined && options.lab === undefined ? await ownRuns(options.out) : () => true;
  try {
    return await withStores(options, async (stores) => {
      const dead = (await recordsIn(stores)).filter(
        (held) => isOwn(held) && !held.record.undoing && !lives(held.record),
      );
      const left = await Promise.all(dead.map(({ record, store }) => leftBy(record, store)));
      return Promise.all(left.flat().map(withRemedy));
    });
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(sweepWords.holderUnknown(error.message));
    return [];
  }
}

/** Somebody else's journal comes without its configuration, while a sweep needs only the user's own file. */
async function withRemedy(obstacle: Obstacle): Promise<string> {
  return obstacle.code === "not-undone" && !(await wasStartedHere(obstacle.run))
    ? recoverWith(advice("recover --sweep"), obstacle.run)
    : obstacleInWords(obstacle);
}

/**
 * @param options default to the run's own platform
 * @returns 0 if nothing is left, 6 if a human is needed
 */
export async function recoverRun(run: LeftRun, options: Omit<RecoverOptions, "out">): Promise<number> {
  const { started, open, leftovers } = run;
  const strange = journalNotOurs(run.folder);
  const isNamed = options.env !== undefined || options.lab !== undefined;
  if (strange !== undefined && !isNamed) throw new ExpectedError(strange);
  const isOwn = strange === undefined && (await wasStartedHere(run));
  if (open.length + leftovers.length === 0) {
    if (isOwn || (isNamed && options.yes)) await closeRun(run, isOwn, isNamed ? options : undefined);
    if (!options.json) print(recoverWords.nothingLeft(started.run));
    if (run.missing.length > 0) warn(recoverWords.notRecovered(run.missing));
    return exitCodes.held;
  }
  const [first, fallback] = await environmentsFor(run, isNamed ? options : undefined);
  stepInside(first!.environment, first!.file);
  const undoWith = (chosen: ChosenEnvironment) => undoIn(chosen, run, { ...options, isOwn, isNamed });
  if (!fallback) return undoWith(first!);
  try {
    if ((await undoWith(first!)) === exitCodes.held) return exitCodes.held;
  } catch (error) {
    if (!(error instanceof ExpectedError) || error instanceof Refused) throw error;
    warn(error.message);
  }
  warn(recoverWords.retryWith(fallback.file));
  return undoIn(fallback, await readLeftRun(run.folder), { ...options, isOwn, isNamed });
}

/**
 * The environments to undo a run with, in order. The run's own snapshot comes first. A file that the user has named
 * follows if it is different, as it may have a login or an address that works now.
 *
 * @throws ExpectedError if there is none, or the user has named the wrong platform
 */
async function environmentsFor(run: LeftRun, named: NamedPlatform | undefined): Promise<ChosenEnvironment[]> {
  const source = recordedEnvironment(run.folder);
  const recorded = source && (await chooseEnvironment(source, "undo"));
  if (recorded && steppedInto() === undefined && !named) await requireTrusted(recorded, run);
  if (recorded && !named) return [recorded];
  const { run: id, environment, command } = run.started;
  const isOwnFile = !named || (recorded && inCheckout(resolve(named.env ?? "")) === inCheckout(recorded.file));
  let current: ChosenEnvironment | undefined;
  try {
    current = await chooseEnvironment(named ?? platformOf(run), named ? "named undo" : "undo");
    const difference = current && platformDifference(current.environment, environment);
    if (difference !== undefined)
      throw new ExpectedError(
        `${current!.file} is not the platform of run ${id} (environment ${environment.name}): its ${difference}; nothing was touched`,
      );
  } catch (error) {
    if (!isBadEnvironment(error) || !isOwnFile) throw error;
    if (recorded) return [recorded];
    throw new ExpectedError(recoverWords.noEnvironment(id, error.message), exitCodes.notUndone, { cause: error });
  }
  if (!current)
    throw new ExpectedError(
      `run ${id} ran in environment ${environment.name}; name it with --env or --lab (its command was: ${command})`,
    );
  if (!named && steppedInto() === undefined) await requireTrusted(current, run);
  if (!recorded) return [current];
  return isSameConfiguration(recorded, current) ? [recorded] : [recorded, current];
}

function isSameConfiguration(
  { environment: recorded }: ChosenEnvironment,
  { environment }: ChosenEnvironment,
): boolean {
  // An undo loads the plugins of a named file only, for a fault whose own copy of its plugin is gone.
  return environment.plugins === undefined && snapshotOf(recorded)!.includes(snapshotOf(environment)!);
}

async function undoIn(
  chosen: ChosenEnvironment,
  run: LeftRun,
  { isOwn, isNamed, ...options }: Pick<RecoverOptions, "yes" | "json"> & { isOwn: boolean; isNamed: boolean },
): Promise<number> {
  const { started, open, leftovers } = run;
  // Only a platform named on the command line may skip the confirmation.
  if (!isOwn && needsConfirming(chosen.environment, { yes: isNamed && options.yes === true }))
    await confirmJournal(run, chosen);
  const refused = await refusedFaults(run, chosen.environment, isOwn);
  const onUndone: Parameters<typeof undoRun>[0]["onUndone"] = ({ of, id, kind }, { verified, said }) => {
    const line = { type: "undone", run: started.run, [of === "probe" ? "probe" : "fault"]: id, kind, verified, said };
    print(options.json ? JSON.stringify(line) : undoneText(`${of} ${id}`, line));
  };
  for (const { id, kind } of open.filter((one) => refused.has(one.id)))
    onUndone({ of: "fault", id, kind }, { verified: false, said: refused.get(id)! });
  // Taking the lock would only leave it blocked.
  if (refused.size === open.length + leftovers.length) return exitCodes.notUndone;

  const { environment } = chosen;
  if (await undoRun({ environment, run, refused: [...refused.keys()], by, say: warn, onUndone })) return exitCodes.held;
  warn(recoverWords.needsHuman(started.run));
  return exitCodes.notUndone;
}

/** For an environment file that only the run's record names. */
function requireTrusted(chosen: ChosenEnvironment, { folder }: LeftRun): Promise<void> {
  return requireMayRun({
    ...chosen,
    record: findCopy(folder, process.env)?.folder ?? folder,
    words: shellWords(["firedrill", "recover", folder, "--env", chosen.file]),
  });
}

/** For a run that has left nothing to undo: frees its lock, and completes its record if the environment file is known. */
async function closeRun(run: LeftRun, isOwn: boolean, named: NamedPlatform | undefined): Promise<void> {
  const recorded = run.started.environment;
  // A lab's lock is on this machine, and nothing in it can be reached from outside.
  const platform = recorded.enter ? undefined : (recordedEnvironment(run.folder) ?? named);
  try {
    const chosen = platform && (await chooseEnvironment(platform, "lock"));
    if (chosen && platformDifference(chosen.environment, recorded) === undefined) {
      if (!named) await requireTrusted(chosen, run);
      return void (await undoRun({ environment: chosen.environment, run, by, say: warn, onUndone() {} }));
    }
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(error.message);
  }
  // The journal says how to reach the lock, and the journal may have come with a checkout.
  const mayReach =
    isOwn &&
    ((lockLeases(recorded).length === 0 && !lockHost(recorded)) ||
      isOwnRecord(run.folder) ||
      (await programsOf(recorded)).length === 0);
  const id = run.started.run;
  if (mayReach) await withWorld(recorded, (world) => freeLock(id, { world, clock: realClock, say: warn }), id);
}

/** Why a run's journal must not be followed without the user's consent; undefined when it is this user's own. */
export function journalNotOurs(folder: string): string | undefined {
  const path = join(folder, journalFileName);
  const found = notOurs(path);
  return (
    found &&
    // Not about a run: a refusal to read a file.
    `${path} ${found.why}, and could point anywhere; if you trust it, name it and its platform: firedrill recover ${quoted(folder)} --env <file>`
  );
}

/** For a run that never began: frees its lock, if it holds one of these. */
export async function tellNotBegun(
  { run, message }: NotBegun,
  stores: readonly LockStore[],
  json = false,
): Promise<number> {
  for (const store of stores) await freeDeadLock(store, run, realClock);
  if (!json) print(message);
  return exitCodes.held;
}

async function findRun(name: string | undefined, out: string, left: readonly LeftRun[]): Promise<LeftRun | NotBegun> {
  if (name !== undefined) {
    const folder = [join(out, name), name].find(hasJournal);
    if (folder !== undefined) return readRun(folder);
    const [orphan] = await orphanedRuns(process.env, (copy) => basename(copy.folder) === basename(name));
    if (orphan) return orphan;
    throw noSuchRun(name, out);
  }
  const own = left.find(({ folder }) => journalNotOurs(folder) === undefined);
  if (own) return own;
  if (left[0]) throw new ExpectedError(journalNotOurs(left[0].folder)!);
  const newest = (await runNames(out)).find((run) => hasJournal(join(out, run)));
  if (newest === undefined)
    throw new ExpectedError(
      `there is no run in ${out}; specify where runs are kept with --out, or undo by the ownership tags on the platform with --sweep`,
    );
  return readRun(join(out, newest));
}

export async function readRun(folder: string): Promise<LeftRun | NotBegun> {
  try {
    return await readLeftRun(folder);
  } catch (error) {
    if (error instanceof NotBegun) return error;
    throw error;
  }
}

function platformOf({ started }: LeftRun): { env?: string; lab?: string } {
  return { env: optionIn(started.command, "--env"), lab: optionIn(started.command, "--lab") };
}
