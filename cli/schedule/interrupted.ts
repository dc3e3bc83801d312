import { existsSync } from "node:fs";
import { join } from "node:path";
import { howToRecover } from "../../reports/words/left-runs.ts";
import { slotWords } from "../../reports/words/status.ts";
import type { OpenSlot } from "../../runner/campaigns/index.ts";
import { realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { journalFileName } from "../../runner/journal/index.ts";
import { isAlive, localLockOf, lockStore, NotBegun, type LeftRun } from "../../runner/recovery/index.ts";
import { advising, type ChosenEnvironment } from "../platform/environment-file.ts";
import { readRun } from "../recover/recover.ts";
import { withWorld } from "../platform/connect.ts";

/** For a slot whose scheduler died: its run, if it got that far, and what a human should do. */
export async function whatItLeft(
  { begun }: OpenSlot,
  out: string,
  { environment }: ChosenEnvironment,
): Promise<{ run?: string; todo: string }> {
  const name = begun?.run;
  if (name === undefined || !existsSync(join(out, name, journalFileName)))
    return { todo: advising(environment, () => slotWords.noRun(begun)) };
  const run = join(out, name);
  return { run, todo: todoFor(await readRun(run), await isUnderWay(name, environment), name, out) };
}

function todoFor(left: LeftRun | NotBegun, underWay: boolean, name: string, out: string): string {
  if (underWay) return slotWords.stillRuns(name, out);
  if (left instanceof NotBegun) return left.message;
  if (left.open.length > 0) return howToRecover(left);
  return slotWords.leftNothing(name, out);
}

/** Whether it holds the lock and is alive on this machine. */
async function isUnderWay(run: string, environment: Environment): Promise<boolean> {
  return withWorld(environment, async (world) => {
    const store = lockStore(environment, world, realClock);
    const held = await (localLockOf(store) ?? store).read();
    return held !== undefined && held.run === run && isAlive(held, realClock);
  });
}
