import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { recoverWords, undoneText } from "../../reports/words/cleanup.ts";
import { howToRecover, obstacleInWords } from "../../reports/words/endings.ts";
import { exitCodes, ExpectedError, messageOf, notOurs, realClock } from "../../runner/core/index.ts";
import { differenceOf } from "../../runner/environment/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import {
  freeDeadLock,
  leftBy,
  leftRuns,
  NotBegun,
  readLeftRun,
  runNames,
  type LeftRun,
  type LockStore,
} from "../../runner/recovery/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { chooseEnvironment, needsConfirming } from "../platform/environment-file.ts";
import { queueUpload } from "../platform/upload-queue.ts";
import { noSuchRun } from "../terminal/mistyped.ts";
import { freeLockOf, undoRun } from "./undo-run.ts";
import { lives, ownRuns, recordsIn, withStores } from "../platform/locks.ts";
import { stepInside, steppedInto } from "../inside.ts";
import { optionIn, shellWords } from "../terminal/arguments.ts";
import { isOwnRecord } from "../trust/agreements.ts";
import { requireMayRun } from "../trust/may-run.ts";
import { programsOf } from "../trust/programs.ts";
import { sweepCommand } from "./sweep.ts";
import { confirmJournal, refusedFaults, wasStartedHere } from "./vet-journal.ts";
import type { OptionsOf } from "../options.ts";
import type { recover } from "./command.ts";
import { print, warn } from "../terminal/output.ts";

type RecoverOptions = OptionsOf<typeof recover>;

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
  const unseen = name === undefined ? await deadElsewhere(options) : [];
  if (unseen.length > 0) {
    warn([recoverWords.onlyElsewhere(options.out), ...unseen].join("\n"));
    return exitCodes.notUndone;
  }
  const run = await findRun(name, options.out);
  if (run instanceof NotBegun) return withStores(options, (stores) => tellNotBegun(run, stores, options.json));
  const code = await recoverRun(run, options);
  const others = (await leftRuns(options.out)).filter(({ folder }) => folder !== run.folder);
  for (const other of others) warn(howToRecover(other));
  return code;
}

/** Dead runs that the locks reveal outside `--out`, each with a remedy; empty while a run in `--out` needs undoing. */
async function deadElsewhere(options: RecoverOptions): Promise<string[]> {
  if ((await leftRuns(options.out)).length > 0) return [];
  const isOwn = options.env === undefined && options.lab === undefined ? await ownRuns(options.out) : () => true;
  try {
    return await withStores(options, async (stores) => {
      const dead = (await recordsIn(stores)).filter(
        (held) => isOwn(held) && !held.record.undoing && !lives(held.record),
      );
      return (await Promise.all(dead.map(({ record, store }) => leftBy(record, store)))).flat().map(obstacleInWords);
    });
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(`can't tell whether a run died holding the lock: ${messageOf(error)}`);
    return [];
  }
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
    // The journal says how to reach the lock, and the journal may have come with a checkout.
    const mayReach =
      isOwn &&
      (!(started.environment.lock?.lease ?? started.environment.lock?.ssh) ||
        isOwnRecord(run.folder) ||
        (await programsOf(started.environment)).length === 0);
    // A store's own credentials are masked in the journal.
    const named = started.environment.store && isOwn && (await chooseEnvironment(options, "lock"));
    if (named) queueUpload(named.environment, dirname(run.folder));
    if (named) await freeLockOf(started.run, named.environment, warn);
    else if (mayReach) await freeLockOf(started.run, started.environment, warn);
    if (!options.json) print(recoverWords.nothingLeft(started.run));
    if (run.missing.length > 0) warn(recoverWords.notRecovered(run.missing));
    return exitCodes.held;
  }
  const chosen = await chooseEnvironment(isNamed ? options : platformOf(run), "undo");
  if (!chosen) {
    throw new ExpectedError(
      `run ${started.run} ran in environment ${started.environment.name}; name it with --env or --lab (its command was: ${started.command})`,
    );
  }
  const difference = differenceOf(chosen.environment, started.environment);
  if (difference !== undefined) {
    throw new ExpectedError(
      `${chosen.file} is not the platform of run ${started.run} (environment ${started.environment.name}): its ${difference}; nothing was touched`,
    );
  }
  if (!isNamed && steppedInto() === undefined)
    await requireMayRun({
      ...chosen,
      record: run.folder,
      words: shellWords(["firedrill", "recover", run.folder, "--env", chosen.file]),
    });
  stepInside(chosen.environment, chosen.file);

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

  const left = await undoRun({
    ...chosen,
    run: { ...run, open: open.filter(({ id }) => !refused.has(id)) },
    refused: [...refused.values()],
    by: "firedrill recover",
    note: warn,
    onUndone,
  });
  queueUpload(chosen.environment, dirname(run.folder), started.run);
  if (left.length === 0) return exitCodes.held;
  warn(recoverWords.needsHuman(started.run));
  return exitCodes.notUndone;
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

async function findRun(name: string | undefined, out: string): Promise<LeftRun | NotBegun> {
  if (name !== undefined) {
    const folder = [join(out, name), name].find((one) => existsSync(join(one, journalFileName)));
    if (folder !== undefined) return readRun(folder);
    throw noSuchRun(name, out);
  }
  const left = await leftRuns(out);
  const own = left.find(({ folder }) => journalNotOurs(folder) === undefined);
  if (own) return own;
  if (left[0]) throw new ExpectedError(journalNotOurs(left[0].folder)!);
  const newest = (await runNames(out)).find((run) => existsSync(join(out, run, journalFileName)));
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
