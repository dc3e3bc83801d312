import { existsSync } from "node:fs";
import { join } from "node:path";
import { exitCodes, ExpectedError, messageOf, realClock } from "../../runner/core/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import { NotBegun, readLeftRun, untilDone } from "../../runner/recovery/index.ts";
import type { ChosenEnvironment } from "../platform/environment-file.ts";
import { freeLockOf } from "./free-lock.ts";
import { undoRun } from "./undo-run.ts";
import { undoneText } from "./undone-text.ts";

/**
 * Undoes what a run has left, retrying until nothing is left.
 *
 * @param folder with the run's journal
 * @param isOver whether the platform itself is gone for good
 * @throws ExpectedError when the journal or the platform is gone
 */
export async function undoAllFaults(
  folder: string,
  chosen: ChosenEnvironment,
  isOver = (): boolean => false,
): Promise<number> {
  await untilDone(realClock, () => {
    if (isOver())
      throw new ExpectedError(`${chosen.environment.name} has ended, and what was broken on it is gone with it`);
    return undoOnce(folder, chosen);
  });
  return exitCodes.held;
}

/** @returns whether nothing is left */
async function undoOnce(folder: string, chosen: ChosenEnvironment): Promise<boolean> {
  if (!existsSync(join(folder, journalFileName)))
    throw new ExpectedError(`${folder} no longer has a journal: undo by ownership tags with firedrill recover --sweep`);
  try {
    const run = await readLeftRun(folder);
    const left = [...run.open, ...run.leftovers];
    if (left.length === 0) {
      await freeLockOf(run, say);
      return true;
    }
    say(`the harness of run ${run.started.run} is gone; undoing ${left.map(({ id }) => id).join(", ")}`);
    const notBack = await undoRun({
      ...chosen,
      run,
      by: "firedrill watchdog",
      note: say,
      onUndone: ({ of, id }, undone) => say(undoneText(`${of} ${id}`, undone)),
    });
    return notBack.length === 0;
  } catch (error) {
    if (error instanceof NotBegun) return true;
    // Somebody else recovers it, or the platform can't be reached yet. Whatever it is, the fault is still there.
    say(messageOf(error));
    return false;
  }
}

/** Goes to watchdog.log in the run's folder, or to the pod's log. */
export function say(line: string): void {
  process.stdout.write(`${new Date(realClock.wall()).toISOString()} ${line}\n`);
}
