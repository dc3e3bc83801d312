import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { stopWords, undoneText } from "../../reports/words/cleanup.ts";
import { obstacleInWords } from "../../reports/words/endings.ts";
import { ActNames } from "../../reports/words/live.ts";
import { exitCodes, ExpectedError, realClock, type ExitCode } from "../../runner/core/index.ts";
import { journalFileName, readJournal } from "../../runner/journal/index.ts";
import { askToStop, brokenBy, NotBegun, whyNot, type LockRecord, type LockStore } from "../../runner/recovery/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { quoted } from "../../scenarios/shell.ts";
import type { OptionsOf } from "../options.ts";
import { heldLocks, lives, ownRuns, withStores } from "../platform/locks.ts";
import { journalNotOurs, readRun, recoverRun, tellNotBegun } from "../recover/recover.ts";
import { userAtHost } from "../run/who-runs.ts";
import { print } from "../terminal/output.ts";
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
        ) ?? "firedrill status --locks lists the current locks";
      throw new ExpectedError(`run ${options.run} is not under way here; ${hint}`);
    }
    if (held.length === 0) {
      print(stopWords.nothingRuns(stores.map(({ where }) => where)));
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
  print(stopWords.asked(record));
  for (;;) {
    const now = await store.read();
    // The run is over once no lock names it: its watchdog, or a sweep, takes the lock while faults are still in force.
    if (!now || (now.run !== record.run && !brokenBy(now).some(({ run }) => run === record.run)))
      return outcome(record, here);
    const isHere = now.host === hostname();
    const isItself = here && isHere && now.pid === record.pid;
    const dead = !lives(now);
    if (now.left && !isItself)
      throw new ExpectedError(obstacleInWords(whyNot(now, store, realClock)), exitCodes.notUndone);
    if (dead && isItself) {
      print(stopWords.died(record.run));
      if (!existsSync(record.folder))
        throw new ExpectedError(obstacleInWords(whyNot(now, store, realClock)), exitCodes.notUndone);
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
async function outcome(record: LockRecord, here: boolean): Promise<ExitCode> {
  const { folder } = record;
  if (!here || !existsSync(join(folder, journalFileName)) || journalNotOurs(folder) !== undefined) {
    print(stopWords.endedUnread(record, here));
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
    if (entry.type === "fault.intent" && entry.undo === null) print(stopWords.noUndo(names.called(entry.fault)));
  const end = entries.findLast((entry) => entry.type === "run.ended");
  print(stopWords.ended(record, end));
  return undone.every(({ verified }) => verified) ? exitCodes.held : exitCodes.notUndone;
}
