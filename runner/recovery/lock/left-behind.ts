import { hostname } from "node:os";
import { join } from "node:path";
import { quoted } from "../../../scenarios/shell.ts";
import { ExpectedError, readOwn, type Clock } from "../../core/index.ts";
import { journalFileName } from "../../journal/index.ts";
import { howToRecover, leftRunIn, NotBegun, type LeftRun } from "../recover.ts";
import { whyOnHold } from "./hold.ts";
import { isOver, whyNot } from "./holder.ts";
import type { LockRecord, LockStore } from "./record.ts";

/** The state of the lock for a run that wanted to take it now. */
export interface LockStanding {
  /**
   * Why nothing may be broken yet, each with a remedy: dead runs may have left something behind, wherever their
   * journals are.
   */
  readonly left: readonly string[];
  /** Why it can't be taken right now: somebody holds it. */
  readonly busy?: string;
  /** Why nothing may start: the environment is on hold. */
  readonly onHold?: string;
}

/**
 * Accesses the lock the way taking it would, but leaves it unchanged.
 *
 * @throws ExpectedError when nobody could take it
 */
export async function lockStanding(store: LockStore, clock: Clock): Promise<LockStanding> {
  const held = await store.change((now) => now);
  const onHold = await whyOnHold(store);
  const free = { left: [], ...(onHold !== undefined && { onHold }) };
  if (!held) return free;
  return isOver(held, clock)
    ? { ...free, left: await leftBy(held, store) }
    : { ...free, busy: whyNot(held, store, clock) };
}

/** The same, for an expired lock. */
export async function leftBy(held: LockRecord, store: Pick<LockStore, "where">): Promise<string[]> {
  const others = held.displaced ? await leftBy(held.displaced, store) : [];
  if (held.leavesNothing) return others;
  const run = await journalOf(held);
  if (run === undefined) return [whatItLeft(held, store), ...others];
  return run instanceof NotBegun || run.open.length === 0 ? others : [howToRecover(run), ...others];
}

/** @returns undefined when it can't be read from here */
async function journalOf({ run, host, folder }: LockRecord): Promise<LeftRun | NotBegun | undefined> {
  const text = host === hostname() ? await readOwn(join(folder, journalFileName)) : undefined;
  if (text === undefined) return undefined;
  try {
    const found = leftRunIn(text, folder);
    return found.started.run === run ? found : undefined;
  } catch (error) {
    if (error instanceof NotBegun) return error;
    if (error instanceof ExpectedError) return undefined;
    throw error;
  }
}

function whatItLeft({ run, host, folder, environment }: LockRecord, { where }: Pick<LockStore, "where">): string {
  return (
    `run ${run} died on ${host} holding the lock of environment ${environment} (${where}), and there is no way to tell from here what it left behind without its journal in ${folder}; ` +
    `undo it there: firedrill recover ${quoted(folder)}; if the journal is gone, use the tags: firedrill recover --sweep --env <file>; if you know that nothing is left: firedrill locks --env <file> --break ${quoted(run)}`
  );
}
