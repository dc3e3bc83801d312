import { basename, join } from "node:path";
import { findRunOf, type OpenSlot } from "../../runner/campaigns/index.ts";
import { realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { howToRecover, isAlive, lockStore, NotBegun, type LeftRun } from "../../runner/recovery/index.ts";
import type { ChosenEnvironment } from "../platform/environment-file.ts";
import { readRun } from "../recover/recover.ts";
import { quoted } from "../../scenarios/shell.ts";
import { withWorld } from "../platform/connect.ts";

/** For a slot whose scheduler died: its run, if it got that far, and what a human should do. */
export async function whatItLeft(
  { begun }: OpenSlot,
  out: string,
  { environment, file }: ChosenEnvironment,
): Promise<{ run?: string; todo: string }> {
  const sweep = `to be sure that nothing is left broken: firedrill recover --sweep --env ${quoted(file)}`;
  if (!begun) return { todo: `none of its drills was running; ${sweep}` };
  const name = await findRunOf(out, begun.seed, Date.parse(begun.at));
  if (name === undefined) return { todo: `it had not broken anything yet; ${sweep}` };
  const run = join(out, name);
  return { run, todo: todoFor(await readRun(run), await isUnderWay(name, environment), run, out) };
}

function todoFor(left: LeftRun | NotBegun, underWay: boolean, run: string, out: string): string {
  if (underWay)
    return `run ${basename(run)} is still running on its own, and will undo its faults; afterwards: firedrill recover ${quoted(basename(run))} --out ${quoted(out)}`;
  if (left instanceof NotBegun) return left.message;
  if (left.open.length > 0) return howToRecover(left);
  return `run ${basename(run)} has left nothing to undo, according to its journal; to be sure: firedrill recover ${quoted(basename(run))} --out ${quoted(out)}`;
}

/**
 * Whether it holds the lock and is alive on this machine. A lock in the cluster reveals nothing that the journal
 * doesn't.
 */
async function isUnderWay(run: string, environment: Environment): Promise<boolean> {
  if (environment.lock?.lease) return false;
  return withWorld(environment, async (world) => {
    const held = await lockStore(environment, world, realClock).read();
    return held !== undefined && held.run === run && isAlive(held, realClock);
  });
}
