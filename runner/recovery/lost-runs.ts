// Completing the records of runs that nobody has recovered from their journal: after a sweep, or after a later run.
import { rm } from "node:fs/promises";
import { dirname } from "node:path";
import { messageOf, type Clock } from "../core/index.ts";
import { platformKey } from "../environment/index.ts";
import { StoreUnavailable } from "../platform/index.ts";
import { appendTo, closeRecord, type RecordInput } from "./clean-up.ts";
import { seemsAlive } from "./lock/holder.ts";
import { lockStore } from "./lock/lock-store.ts";
import type { LockRecord } from "./lock/record.ts";
import { orphanedRuns, readLeftRun, type LeftRun } from "./recover.ts";
import { findCopy, removeCopy, temporaryRun } from "./run-copy.ts";
import type { StartedRuns } from "./started-runs.ts";

/** What a sweep has found out about runs. */
export interface SweepFindings {
  readonly undone: readonly Readonly<Record<"run" | "drill" | "fault" | "said", string>>[];
  /** Whether it would have found a fault of this run and kind if that were still in force. */
  rulesOut(run: string, kind: string): boolean;
}

export interface LostRunsInput extends RecordInput {
  readonly swept?: SweepFindings | undefined;
  /** Undefined without a store. */
  readonly store?:
    | {
        readonly started: StartedRuns;
        /** Fetches a run's uploaded record into a folder, if there is one. */
        download(run: string, folder: string): Promise<void>;
        upload(folder: string): Promise<void>;
      }
    | undefined;
  /** The folder of a run that this user has started here, if it still has its journal. */
  ownFolder(run: string): string | undefined;
  /** @param run only its name and drill, if no record of it is within reach */
  notifyLost(run: LeftRun | Readonly<Record<"run" | "drill", string>>): Promise<void>;
  say(line: string): void;
}

/**
 * Completes, uploads and reports each run that began, never ended, and no longer holds the lock. A fault only counts as
 * undone if the sweep shows that.
 *
 * @throws ExpectedError if the store or the lock can't be used
 */
export async function completeLostRuns(input: LostRunsInput): Promise<void> {
  const { world, clock, store, swept, words, say } = input;
  const { environment } = world;
  const copies = new Map(
    (await orphanedRuns(world.variables))
      .filter(({ started }) => platformKey(started.environment) === platformKey(environment))
      .map(({ started, folder }) => [started.run, folder]),
  );
  const list = async () => (await store?.started.list()) ?? new Map<string, boolean>();
  const runs = new Set([...copies.keys(), ...[...(await list())].flatMap(([run, hasEnded]) => (hasEnded ? [] : run))]);
  for (const [run, drill] of new Map(swept?.undone.map((one) => [one.run, one.drill])))
    if (!runs.has(run) && input.ownFolder(run) === undefined) await input.notifyLost({ run, drill });
  if (runs.size === 0) return;
  const holders = runsIn(await lockStore(environment, world, clock).read(), clock);
  // A run marks its end before it releases the lock.
  const ended = await list();
  for (const run of runs) {
    const isHeld = holders.includes(run);
    if (isHeld && !swept?.undone.some((one) => one.run === run)) continue;
    const copy = copies.get(run);
    if (ended.get(run) && copy === undefined) continue;
    try {
      const state = { isHeld, hasEnded: ended.get(run) === true };
      const local = copy ?? input.ownFolder(run);
      await (local === undefined ? completeStored(run, state, input) : completeLocal(local, state, input));
    } catch (error) {
      if (error instanceof StoreUnavailable) throw error;
      say(words.remark({ code: "not-completed", run, why: messageOf(error) }));
    }
  }
}

/** A live campaign uploads its runs at its end. */
function runsIn(held: LockRecord | undefined, clock: Clock): string[] {
  if (!held) return [];
  const { run, campaign, displaced } = held;
  return [run, ...(campaign && seemsAlive(campaign, clock) ? campaign.runs : []), ...runsIn(displaced, clock)];
}

interface RunState {
  /** The lock still names it, so the cleanup isn't over. */
  readonly isHeld: boolean;
  /** According to the store. */
  readonly hasEnded: boolean;
}

async function completeLocal(folder: string, state: RunState, input: LostRunsInput): Promise<void> {
  const before = await readLeftRun(folder);
  const isCopy = findCopy(folder, input.world.variables)?.path === folder;
  // Another machine has cleaned up after it.
  if (isCopy && state.hasEnded && before.open.length > 0) return removeCopy(folder);
  // A journal in the folder of runs is for `recover`, as it may know more than the marks on the platform.
  if (!isCopy && before.open.length > 0) return;
  const run = await withFindings(before, state, input);
  if (run.isClosed && !before.isClosed) await input.notifyLost(run);
  await upload(run, input);
  const copy = findCopy(folder, input.world.variables);
  if (copy && run.isClosed && run.open.length + run.leftovers.length === 0) removeCopy(copy.path);
}

async function completeStored(name: string, state: RunState, input: LostRunsInput): Promise<void> {
  const store = input.store!;
  const folder = await temporaryRun(name, await store.started.lastCheckpoint(name));
  try {
    await store.download(name, folder);
    const before = await readLeftRun(folder);
    if (before.started.run !== name) throw new Error(`its journal is that of ${before.started.run}`);
    const run = await withFindings(before, state, input);
    // Only the store remembers that the receivers were told.
    await upload(run, input);
    if (run.isClosed && !before.isClosed) await input.notifyLost(run);
  } finally {
    await rm(dirname(folder), { recursive: true });
  }
}

async function withFindings(before: LeftRun, { isHeld }: RunState, input: LostRunsInput): Promise<LeftRun> {
  const { swept, by, words } = input;
  const { run: name } = before.started;
  const undone = new Map(swept?.undone.filter(({ run }) => run === name).map(({ fault, said }) => [fault, said]));
  for (const { id, kind } of isHeld ? [] : before.open)
    if (!undone.has(id) && swept?.rulesOut(name, kind)) undone.set(id, words.remark({ code: "no-marks" }));
  const bodies = [...undone].map(([fault, said]) => ({ fault, verified: true, said: `${said} (by ${by})` }));
  const run = bodies.length > 0 ? await appendTo(before, input, "fault.undone", bodies) : before;
  return run.isClosed || isHeld ? run : closeRecord(run, input);
}

async function upload({ folder, started, isClosed, open }: LeftRun, { store }: LostRunsInput): Promise<void> {
  await store?.upload(folder);
  // Otherwise a later sweep may still show that the rest is undone.
  if (isClosed && open.length === 0) await store?.started.mark(started.run, "ended");
}
