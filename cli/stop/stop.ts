import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { ActNames } from "../../reports/words/live.ts";
import { exitCodes, ExpectedError, realClock, type ExitCode } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { journalFileName, readJournal } from "../../runner/journal/index.ts";
import {
  askToStop,
  brokenBy,
  holdText,
  NotBegun,
  whyNot,
  type LockRecord,
  type LockStore,
} from "../../runner/recovery/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { quoted } from "../../scenarios/shell.ts";
import type { OptionsOf } from "../options.ts";
import { heldLocks, holdsIn, lives, ownRuns, withStores } from "../platform/locks.ts";
import { journalNotOurs, readRun, recoverRun, tellNotBegun } from "../recover/recover.ts";
import { undoneText } from "../recover/undo-run.ts";
import { userAtHost } from "../run/who-runs.ts";
import { platformWords, shellWords, type NamedPlatform } from "../terminal/arguments.ts";
import { mask, print } from "../terminal/output.ts";
import type { stop as declared } from "./command.ts";

const lookEveryMs = 200;

/**
 * The emergency stop: ends the current run and waits until everything is undone, or undoes what a dead run left.
 *
 * @returns 0 if nothing is broken any more, 6 if a human is needed
 */
export async function stopCommand(options: OptionsOf<typeof declared>): Promise<number> {
  return withStores(options, async (stores) => {
    const all = await heldLocks(stores);
    const held = options.run === undefined ? all : all.filter(({ record }) => record.run === options.run);
    if (held.length === 0 && options.run !== undefined) {
      const hint =
        meant(
          options.run,
          all.map(({ record }) => record.run),
        ) ?? "firedrill status --locks shows those that are";
      throw new ExpectedError(`run ${options.run} is not under way here; ${hint}`);
    }
    if (held.length === 0) {
      print(
        `nothing is running: nobody holds ${stores.map(({ where }) => where).join(" or ") || "a lock on this machine"}; to undo what a dead run left: firedrill recover`,
      );
      return exitCodes.held;
    }
    return stop(theOneMeant(held, await ownRuns()));
  });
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

export async function stop({ store, record }: { store: LockStore; record: LockRecord }): Promise<number> {
  // No signal: the run polls for this request, and the process id in a lock may belong to another process by now.
  await askToStop(store, userAtHost(), realClock);
  const here = record.host === hostname();
  print(`asked run ${record.run} (process ${record.pid} on ${record.host}) to stop and undo its faults`);
  for (;;) {
    const now = await store.read();
    // The run is over once no lock names it: its watchdog, or a sweep, takes the lock while faults are still in force.
    if (!now || (now.run !== record.run && !brokenBy(now).some(({ run }) => run === record.run)))
      return outcome(record, here);
    const isHere = now.host === hostname();
    const isItself = here && isHere && now.pid === record.pid;
    const dead = !lives(now);
    if (now.left && !isItself) throw new ExpectedError(whyNot(now, store, realClock), exitCodes.notUndone);
    if (dead && isItself) {
      print(`run ${record.run} had died`);
      if (!existsSync(record.folder)) throw new ExpectedError(whyNot(now, store, realClock), exitCodes.notUndone);
      const left = await readRun(record.folder);
      return left instanceof NotBegun ? tellNotBegun(left, [store]) : recoverRun(left, {});
    }
    if (dead) {
      throw new ExpectedError(
        `run ${record.run} on ${record.host} is not responding; on that machine, undo what it left: firedrill recover ${quoted(record.folder)}`,
        exitCodes.notUndone,
      );
    }
    await realClock.sleep(lookEveryMs);
  }
}

/** How the run ended according to its journal, if that can be read from here. */
async function outcome({ run, folder, host }: LockRecord, here: boolean): Promise<ExitCode> {
  if (!here || !existsSync(join(folder, journalFileName)) || journalNotOurs(folder) !== undefined) {
    print(`run ${run} has ended${here ? "" : `; its report is on ${host} in ${folder}`}`);
    return exitCodes.held;
  }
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
    if (entry.type === "fault.intent" && entry.undo === null)
      print(
        `${names.called(entry.fault)} has no undo: the platform has to recover by itself; check: firedrill status --health`,
      );
  const end = entries.findLast((entry) => entry.type === "run.ended");
  print(`run ${run} has ended${end ? ` (${end.outcome}: ${end.reason})` : ""}; its report is in ${folder}`);
  return undone.every(({ verified }) => verified) ? exitCodes.held : exitCodes.notUndone;
}

/** Stops the current run in an environment and blocks new ones. Returns the same exit codes as `firedrill stop`. */
export async function holdCommand(reason: string, options: NamedPlatform): Promise<number> {
  if (reason.trim() === "") throw new ExpectedError('--hold is empty; give a reason, such as --hold "incident 42"');
  return withStores(options, async (stores, environment) => {
    const store = environment ? stores[0]! : await lockOfRun(stores);
    const earlier = await store.readHold();
    const hold = { reason: mask.text(reason), by: userAtHost(), since: new Date(realClock.wall()).toISOString() };
    await store.setHold(hold);
    if (!(await store.readHold()))
      throw new ExpectedError(
        `the hold can't be written next to ${store.where}; name a lock in the environment file: ${sharedLock}`,
      );
    print(
      `on hold: ${holdText(hold)}; nothing will start until you run: ${shellWords(["firedrill", "stop", "--release", ...platformWords(options)])}`,
    );
    if (earlier) print(`it was already on hold: ${holdText(earlier)}`);
    if (!environment?.lock?.lease) print(howFarItHolds(environment));
    const record = await store.read();
    if (!record) return exitCodes.held;
    const exitCode = await stop({ store, record });
    // A run of an earlier version deletes its Lease, with all that is in it.
    if (environment?.lock?.lease && !(await store.readHold())) await store.setHold(hold);
    return exitCode;
  });
}

const sharedLock = "lock: { lease: { namespace: firedrill } }";

function howFarItHolds(environment: Environment | undefined): string {
  const file = environment?.lock?.file;
  const whom =
    file === undefined
      ? "the hold only applies to this machine"
      : `the hold only applies to this machine, unless others share ${file}`;
  return `${whom}; to hold CI and all other machines, give the environment file a shared lock: ${sharedLock}`;
}

/** If no environment is named, uses that of the run that `firedrill stop` would stop. */
async function lockOfRun(stores: readonly LockStore[]): Promise<LockStore> {
  const held = await heldLocks(stores);
  if (held.length === 0)
    throw new ExpectedError("nothing is running here, so specify the environment to hold with --env or --lab");
  return theOneMeant(held, await ownRuns()).store;
}

/** Lifts a hold, so that drills can start again. */
export async function releaseCommand(options: NamedPlatform): Promise<number> {
  return withStores(options, async (stores, environment) => {
    const holds = await holdsIn(stores);
    if (holds.length > 1)
      throw new ExpectedError(
        `several environments are on hold; choose one with --env or --lab:${holds.map(({ hold }) => `\n  ${holdText(hold)}`).join("")}`,
      );
    const [one] = holds;
    await one?.store.setHold(undefined);
    if (one) print(`released: ${holdText(one.hold)}`);
    else
      print(
        environment
          ? `${environment.name} is not on hold`
          : "nothing is on hold on this machine; for an environment with a shared lock, add --env",
      );
    return exitCodes.held;
  });
}
