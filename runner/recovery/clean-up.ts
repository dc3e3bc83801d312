// Cleaning up after a run from its journal: the same for the watchdog, `recover` and `stop`.
import { ExpectedError, messageOf, Refused } from "../core/index.ts";
import { keepReceipt, openJournal, signEnd, type EntryBodies } from "../journal/index.ts";
import type { RecoveryWords } from "./lock/obstacle.ts";
import { lockStore } from "./lock/lock-store.ts";
import { freeDeadLock, takeLock } from "./lock/shared-lock.ts";
import { deleteLeftovers, probesAreSilent, readLeftRun, recover, type LeftRun, type RecoverInput } from "./recover.ts";
import { refreshCopy, releaseCopy } from "./run-copy.ts";

export interface CleanUpInput extends Omit<RecoverInput, "note"> {
  readonly words: RecoveryWords;
  /** The ids of open faults that must not be undone from here. */
  readonly refused?: readonly string[] | undefined;
  /** Tells the receivers what is still broken, or that nothing is any more. Called with the lock held. */
  notifyLeft(run: LeftRun): Promise<void>;
  /** Tells them, once, that a run has died and was cleaned up. */
  notifyLost(run: LeftRun): Promise<void>;
  say(line: string): void;
}

/**
 * Undoes what a dead run left, under its environment's lock, completes its record, and notifies.
 *
 * @returns whether nothing is left
 * @throws Refused if the lock is held; ExpectedError for another account or cluster. Never if nothing was left
 */
export async function cleanUp(input: CleanUpInput): Promise<boolean> {
  const { run, world, clock, say } = input;
  if (run.open.length + run.leftovers.length > 0) return undoAndClose(input);
  try {
    if (run.isClosed) releaseCopy(run.folder, world.environment, world.variables);
    else await undoAndClose(input);
  } catch (error) {
    // Whoever holds the lock is the run itself, is cleaning up after it, or comes next.
    if (!(error instanceof ExpectedError)) throw error;
    if (!(error instanceof Refused)) say(error.message);
  }
  await freeLock(run.started.run, { world, clock, say });
  return true;
}

/** Releases the lock that a run died holding, if it can be reached from here; otherwise it expires. Never throws. */
export async function freeLock(
  run: string,
  { world, clock, say }: Pick<CleanUpInput, "world" | "clock" | "say">,
): Promise<void> {
  try {
    await freeDeadLock(lockStore(world.environment, world, clock), run, clock);
  } catch (error) {
    say(`the lock of environment ${world.environment.name} could not be read: ${messageOf(error)}`);
  }
}

async function undoAndClose(input: CleanUpInput): Promise<boolean> {
  const { world, clock, words, refused = [], say } = input;
  const { environment, variables } = world;
  const { started, folder } = input.run;
  const note: RecoverInput["note"] = (fact) => say(words.remark(fact));
  const lock = await takeLock({
    environment,
    store: lockStore(environment, world, clock),
    run: started.run,
    folder,
    clock,
    restoring: true,
    undoing: true,
    words,
    note,
  });
  let isBroken = true;
  let lost: LeftRun | undefined;
  try {
    // Somebody else may have been at work until the lock was free.
    const run = await readLeftRun(folder);
    await recover({ ...input, note, run: { ...run, open: run.open.filter(({ id }) => !refused.includes(id)) } });
  } finally {
    try {
      const run = await readLeftRun(folder);
      isBroken = run.open.length > 0;
      if (!isBroken && !run.isClosed) lost = await closeRecord(run, input);
      await input.notifyLeft(lost ?? run);
      await refreshCopy(folder, variables);
    } catch (error) {
      say(`the record of run ${started.run} could not be completed: ${messageOf(error)}`);
    }
    await (isBroken ? lock.leave() : lock.release());
  }
  if (lost) await input.notifyLost(lost);
  await probesAreSilent(input.run, clock);
  const leftovers = await deleteLeftovers({ ...input, note, run: await readLeftRun(folder) });
  if (isBroken || leftovers.length > 0) return false;
  // Undoing is retried: only the last attempt ends the journal.
  await Promise.all([signEnd(folder, environment, say), keepReceipt(folder, variables, say)]);
  releaseCopy(folder, environment, variables);
  return true;
}

export type RecordInput = Pick<CleanUpInput, "world" | "clock" | "by" | "words">;

/** Notes in the journal of a run that died who has cleaned up after it. Returns the run as it is then. */
export function closeRecord(run: LeftRun, input: RecordInput): Promise<LeftRun> {
  const { by, words } = input;
  return appendTo(run, input, "note", [{ text: words.remark({ code: "cleaned-up", by }), cleanedUpBy: by }]);
}

export async function appendTo<T extends "note" | "fault.undone">(
  { folder, last }: LeftRun,
  { world, clock }: RecordInput,
  type: T,
  bodies: readonly EntryBodies[T][],
): Promise<LeftRun> {
  const journal = await openJournal({ folder, clock, mask: world.mask, after: last });
  for (const body of bodies) journal.append(type, body);
  await journal.close();
  journal.failed.throwIfAborted();
  return readLeftRun(folder);
}
