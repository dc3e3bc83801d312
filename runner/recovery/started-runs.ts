/**
 * A run is in the team's store before its first fault, so that it is known even if its machine is lost. No object is
 * ever changed or deleted, and earlier versions don't look here:
 *
 *     started/<run>.started
 *     started/<run>/<bytes>.ndjson.gz       its journal so far
 *     started/<run>.ended                   it has left nothing, and nobody else has to complete its record
 */
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { ExpectedError, messageOf, Refused, withDeadline, type Clock } from "../core/index.ts";
import { isRunId, journalFileName, type Journal } from "../journal/index.ts";
import { Objects, runsPrefix, type SharedStore, type World } from "../platform/index.ts";
import { currentFolder } from "./run-copy.ts";

const deadlineMs = 10_000;
const retryMs = 1_000;
/** As long as a lock's release waits for the store. */
const graceMs = 2_000;
/** Compressing more would disturb the measurement. */
const maxCheckpointBytes = 2 * 1024 * 1024;
const maxReadBytes = 256 * 1024 * 1024;

/** Its methods throw StoreUnavailable if the store fails. */
export class StartedRuns {
  readonly #objects: Objects;

  constructor(store: SharedStore, environment: string, clock: Clock, stop?: AbortSignal) {
    this.#objects = new Objects(store, { clock, stop, prefix: `${runsPrefix(environment)}started/` });
  }

  /** Each run, and whether it has ended. */
  async list(): Promise<Map<string, boolean>> {
    const names = new Set(await this.#objects.names(""));
    const runs = [...names].flatMap((name) => /^(.+)\.started$/.exec(name)?.[1] ?? []).filter(isRunId);
    return new Map(runs.map((run) => [run, names.has(`${run}.ended`)]));
  }

  async mark(run: string, as: "started" | "ended"): Promise<void> {
    await this.#objects.put(`${run}.${as}`, "\n", undefined);
  }

  /** If the object exists, an earlier attempt has written the same. */
  async checkpoint(run: string, journal: Buffer): Promise<void> {
    await this.#objects.put(`${run}/${journal.length}.ndjson.gz`, gzipSync(journal, { level: 1 }), undefined);
  }

  /** The longest part of its journal that has arrived. */
  async lastCheckpoint(run: string): Promise<Buffer> {
    const sizes = (await this.#objects.names(`${run}/`)).map((name) => Number.parseInt(name, 10));
    const key = `${run}/${Math.max(0, ...sizes.filter(Number.isInteger))}.ndjson.gz`;
    const found = await this.#objects.get(key);
    if (!found) throw new ExpectedError(`${this.#objects.where}/${key} is missing`);
    return gunzipSync(found.body, { maxOutputLength: maxReadBytes });
  }
}

export interface SharedRun {
  /** Resolves once the run is in the store. @throws Refused if it can't be stored; the signal's reason */
  stored(signal: AbortSignal): Promise<void>;
  /** For a run that has left nothing, while it still holds its lock. Never throws. */
  end(): Promise<void>;
}

/** Sends a run's journal to the store in the background: with its plan, and whenever a fault begins or ends. */
export function shareRun(run: string, journal: Journal, world: World, clock: Clock): SharedRun | undefined {
  const { stores, environment, variables } = world;
  if (!stores.shared) return undefined;
  const runs = new StartedRuns(stores.shared, environment.name, clock);
  let [isStored, isQueued, isOver] = [false, false, false];
  let failure: unknown;
  let sending: Promise<void> = Promise.resolve();
  const send = async (): Promise<void> => {
    isQueued = false;
    await journal.written();
    const path = join(currentFolder(journal.folder, variables), journalFileName);
    if (isStored && (await stat(path)).size > maxCheckpointBytes) return;
    const bytes = await readFile(path);
    // Later lines may name files beside the journal, which aren't sent.
    if (isOver) return;
    await runs.checkpoint(run, bytes.subarray(0, bytes.lastIndexOf("\n") + 1));
    if (!isStored) await runs.mark(run, "started");
    isStored = true;
  };
  const queue = (): void => {
    if (!isQueued) sending = sending.then(send).catch((error: unknown) => void (failure = error));
    isQueued = true;
  };
  journal.listen((entry) => {
    if (entry.type === "phase" && entry.phase === "done") isOver = true;
    if (["plan", "fault.intent", "fault.injected", "fault.undone"].includes(entry.type)) queue();
  });
  const untilStored = async (signal: AbortSignal): Promise<void> => {
    for (;;) {
      await sending;
      if (isStored) return;
      await clock.sleep(retryMs, signal);
      queue();
    }
  };
  return {
    async stored(signal) {
      try {
        if (!isStored) await withDeadline(clock, deadlineMs, stores.shared!.where, untilStored, signal);
      } catch (error) {
        signal.throwIfAborted();
        throw new Refused([`the run can't be stored, so no fault is injected: ${messageOf(failure ?? error)}`]);
      }
    },
    async end() {
      // Without the mark, whoever comes next finds the run's uploaded record, and sets it.
      await Promise.allSettled([withDeadline(clock, graceMs, run, () => runs.mark(run, "ended"))]);
    },
  };
}
