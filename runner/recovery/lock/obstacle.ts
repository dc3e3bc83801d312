// Why a lock can't be taken.
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { ExpectedError, readOwn, type Clock } from "../../core/index.ts";
import { journalFileName } from "../../journal/index.ts";
import type { MarkFinding } from "../marks.ts";
import { leftRunIn, NotBegun, type LeftRun, type Remark } from "../recover.ts";
import { whyOnHold } from "./hold.ts";
import { isAlive, isBetweenRuns, isLocal, isOver } from "./holder.ts";
import { endsAt, type LockRecord, type LockStore } from "./record.ts";

/** Another run that is in the way. `where`: the place of the lock that it holds. */
export type Obstacle =
  | { readonly code: "not-undone"; readonly run: LeftRun }
  | ({ readonly held: LockRecord; readonly where: string } & (
      | { readonly code: "in-progress" | "campaign" | "stopping" | "left" | "undoing" | "no-journal" }
      | { readonly code: "clocks-apart"; readonly byMs: number }
      | { readonly code: "died"; readonly expiresMs: number; readonly hasFolder: boolean }
    ));

/** `reports/words` provides them. */
export interface RecoveryWords {
  obstacle(fact: Obstacle): string;
  remark(fact: Remark): string;
  readonly mark: (fact: MarkFinding) => string;
  waiting(maxMs: number, reason: string): string;
  waited(forMs: number, reason: string): string;
}

interface LockStanding {
  /** Why nothing may be broken yet: dead runs may have left something behind, wherever their journals are. */
  readonly left: readonly Obstacle[];
  /** Why it can't be taken right now: somebody holds it. */
  readonly busy?: Obstacle;
  /** Why nothing may start: the environment is on hold. */
  readonly onHold?: string;
}

/**
 * Accesses the lock the way taking it would, but leaves it unchanged.
 *
 * @param campaign the one that asks, which is not in its own way
 * @throws ExpectedError when nobody could take it
 */
export async function lockStanding(store: LockStore, clock: Clock, campaign?: string): Promise<LockStanding> {
  await store.change((now) => now);
  const held = await store.read();
  const onHold = await whyOnHold(store.hold);
  const free = { left: [], ...(onHold !== undefined && { onHold }) };
  if (!held || held.run === campaign) return free;
  return isOver(held, clock)
    ? { ...free, left: await leftBy(held, store) }
    : { ...free, busy: whyNot(held, store, clock) };
}

/** What the runs behind an expired lock may have left broken. */
export async function leftBy(held: LockRecord, store: Pick<LockStore, "where">): Promise<Obstacle[]> {
  const others = held.displaced ? await leftBy(held.displaced, store) : [];
  if (held.leavesNothing) return others;
  const run = await journalOf(held);
  if (run === undefined) return [{ code: "no-journal", held, where: store.where }, ...others];
  return run instanceof NotBegun || run.open.length === 0 ? others : [{ code: "not-undone", run }, ...others];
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

/** Why it may not be taken over. */
export function whyNot(held: LockRecord, { where }: LockStore, clock: Clock): Obstacle {
  if (held.vacant) return { code: "stopping", held, where };
  if (isBetweenRuns(held)) return { code: "campaign", held, where };
  if (held.left) return { code: "left", held, where };
  if (held.undoing && !isOver(held, clock)) return { code: "undoing", held, where };
  if (!isLocal(held) || isAlive(held, clock)) return { code: "in-progress", held, where };
  // The journal is created before anything is broken, but it may have been deleted since.
  return { code: "died", held, where, expiresMs: endsAt(held), hasFolder: existsSync(held.folder) };
}
