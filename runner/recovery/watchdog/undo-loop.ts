// What a watchdog does once its harness is gone.
import { open } from "node:fs/promises";
import { basename, join } from "node:path";
import { advice, exitCodes, ExpectedError, hasCode, Refused, type Clock } from "../../core/index.ts";
import { journalFileName } from "../../journal/index.ts";
import type { LockStore } from "../lock/record.ts";
import { freeDeadLock } from "../lock/shared-lock.ts";
import { NotBegun, readLeftRun, type LeftRun } from "../recover.ts";
import { currentFolder, hasJournal, temporaryRun } from "../run-copy.ts";
import { untilDone } from "./process.ts";

/** The folder that has a run's journal now; undefined if none does. */
export type Locate = () => Promise<string | undefined>;

/** Keeps a run's journal open, so that it can be read even if its copy is deleted too, as with a home in the workspace. */
export async function holdJournal(folder: string, variables: NodeJS.ProcessEnv) {
  const path = join(currentFolder(folder, variables), journalFileName);
  const file = await open(path, "r").catch((error: unknown) => {
    if (!hasCode(error, "ENOENT")) throw error;
  });
  let rescued: string | undefined;
  const locate: Locate = async () => {
    const now = currentFolder(rescued ?? folder, variables);
    if (hasJournal(now)) return now;
    if (!file || rescued !== undefined) return undefined;
    return (rescued = await temporaryRun(basename(folder), await file.readFile()));
  };
  // Before that, the harness is still writing to the file, and a rescued copy would fall behind.
  const whileAlive = async (): Promise<LeftRun> => readLeftRun(currentFolder(folder, variables));
  return { locate, whileAlive, close: async () => file?.close() };
}

export interface UndoLoopInput {
  readonly clock: Clock;
  readonly locate: Locate;
  /** @throws ExpectedError if the platform is gone for good */
  requirePlatform(): void;
  /** One attempt. @returns whether nothing is left */
  cleanUp(run: LeftRun): Promise<boolean>;
  onError(error: unknown): void;
  /** Tells the receivers that the undo can't even be tried. `cleanUp` reports one that was tried and failed. */
  notifyStuck(error: unknown, run: LeftRun | undefined): Promise<void>;
}

/** Whoever else is recovering the run gets this long. */
const maxRefusedMs = 5 * 60_000;
/** One error may be a lost answer, or the workspace being deleted just then. */
const maxFailingMs = 2_000;
const remindAfterMs = 60 * 60_000;
/** Once no fault is left, a platform or a store that is gone for good must not keep a process alive for ever. */
const maxOutageMs = 6 * 3_600_000;

/**
 * Cleans up after a run. It never gives up on a fault.
 *
 * @throws ExpectedError if its journal or its platform is gone, or if what its probes wrote can't be deleted for hours
 */
export async function undoUntilDone(input: UndoLoopInput): Promise<void> {
  const { clock, notifyStuck } = input;
  let failingSinceMs: number | undefined;
  let notifiedMs = -Infinity;
  let run: LeftRun | undefined;
  let undoneMs: number | undefined;
  await untilDone(clock, async () => {
    input.requirePlatform();
    if (run?.open.length === 0 && clock.now() - (undoneMs ??= clock.now()) > maxOutageMs)
      throw new ExpectedError(
        `no fault is left, but the clean-up keeps failing; finish it with ${advice("recover")}`,
        exitCodes.notUndone,
      );
    const folder = await input.locate();
    if (folder === undefined) {
      const error = new ExpectedError("the run's journal is gone; undo its faults with a sweep", exitCodes.notUndone);
      await notifyStuck(error, run);
      throw error;
    }
    try {
      run = await readLeftRun(folder);
      const isDone = await input.cleanUp(run);
      failingSinceMs = undefined;
      return isDone;
    } catch (error) {
      if (error instanceof NotBegun) return true;
      input.onError(error);
      const nowMs = clock.now();
      const isStuck = nowMs - (failingSinceMs ??= nowMs) > (error instanceof Refused ? maxRefusedMs : maxFailingMs);
      // What probes leave is harmless.
      if (isStuck && run?.open.length !== 0 && nowMs - notifiedMs > remindAfterMs) {
        notifiedMs = nowMs;
        await notifyStuck(error, run);
      }
      return false;
    }
  });
}

/**
 * Releases the lock of a run that has left nothing, once its process is gone and the store answers again.
 *
 * @throws ExpectedError, the store's last one, if it stays down
 */
export async function releaseUntilDone(store: LockStore, run: string, clock: Clock): Promise<void> {
  const untilMs = clock.now() + maxOutageMs;
  await untilDone(clock, async () => {
    try {
      await freeDeadLock(store, run, clock).catch((error: unknown) => {
        // A lock file may have been deleted with its folder. Reading tells whether it is still held.
        if (!(error instanceof ExpectedError && hasCode(error.cause, "ENOENT"))) throw error;
      });
      return (await store.read())?.run !== run || clock.now() > untilMs;
    } catch (error) {
      if (!(error instanceof ExpectedError) || clock.now() > untilMs) throw error;
      return false;
    }
  });
}
