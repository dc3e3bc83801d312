import { formatDuration } from "../../../scenarios/duration.ts";
import { forEachConcurrently, withDeadline } from "../../core/index.ts";
import type { ProbeContext } from "../probe.ts";
import type { SettledWrite } from "../write-record.ts";
import { minReadTimeoutMs, type WriteStore } from "./store.ts";
import type { Writer } from "./writer.ts";

const batchSize = 1_000;
const maxConcurrentReads = 8;
const pollMs = 500;
/** More than one, as a service that still loses writes may lose a marker too. */
const maxMarkers = 3;
const [minRounds, maxRounds] = [2, 20];
/** With a request for each id, there are fewer rounds if they would take more requests than this. */
const maxRepeatedReads = 1_000;

interface ReaderInput extends Pick<ProbeContext, "clock" | "timeoutMs"> {
  readonly store: WriteStore;
  readonly writer: Writer;
  readonly noun: string;
  readonly maxLagMs: number;
  /** The time between two writes. */
  readonly spacingMs: number;
  readonly signal: AbortSignal;
}

type Copies = Map<string, number>;

/** @throws unless the first acknowledged write is found, and an id that was never written is not */
export async function verifyReads(input: ReaderInput): Promise<void> {
  const { writer, noun, maxLagMs } = input;
  const [id] = writer.acknowledged;
  if (id === undefined) throw new Error(`no ${noun} was acknowledged`);
  if (!(await poll(input, () => firstFound([id], input))))
    throw new Error(
      `${noun} ${id} was acknowledged, but was not found within maxLag (${formatDuration(maxLagMs)})${remedyOf(input)}`,
    );
  await rejectCatchAll(input);
}

/**
 * Reads every write back.
 *
 * @param found gets each result as soon as it is certain, so that it is kept if the rest fails
 * @throws if a read keeps failing, or the reader doesn't catch up
 */
export async function readAll(input: ReaderInput, found: Copies): Promise<void> {
  const { acknowledged, unacknowledged } = input.writer;
  const marker = await catchUp(input);
  await rejectCatchAll(input);
  found.set(marker, 1);
  await read([...acknowledged, ...unacknowledged], input, found);
  const absent = await confirmMissing(marker, input, found);
  for (const id of [...absent, ...unacknowledged]) if (!found.has(id)) found.set(id, 0);
}

/**
 * Waits until the reader shows a marker: a write that was sent after all others. Until then even a write that it has
 * proves nothing, as the reader may be a former primary.
 */
async function catchUp(input: ReaderInput): Promise<string> {
  const { writer, clock, noun, maxLagMs, spacingMs, signal } = input;
  const sent: SettledWrite[] = [];
  const markers: string[] = [];
  let marker = await poll(input, async () => {
    if (markers.length < maxMarkers && clock.now() >= (sent.at(-1)?.sentMs ?? -Infinity) + spacingMs) {
      const write = await writer.write(signal);
      sent.push(write);
      if (write.outcome === "acknowledged") markers.push(write.id);
    }
    return firstFound(markers, input);
  });
  // Later ones have no marker of their own, so they can't be judged.
  for (const write of sent.slice(0, sent.findIndex(({ id }) => id === marker) + 1)) writer.add(write);
  // Writes never came back, so there is nothing newer to wait for.
  if (markers.length === 0) marker = await firstFound(writer.acknowledged.slice(-1), input);
  if (marker !== undefined) return marker;
  throw new Error(
    `the last acknowledged ${noun} was not found within maxLag (${formatDuration(maxLagMs)}): either it is lost, or the reader is behind`,
  );
}

/** Asks for missing writes until `maxLag` is over: the marker only speaks for one replica, or one shard. */
async function confirmMissing(marker: string, input: ReaderInput, found: Copies): Promise<string[]> {
  const { writer, store, clock, noun, maxLagMs, signal } = input;
  let missing = writer.acknowledged.filter((id) => !found.has(id));
  const startMs = clock.now();
  const affordable = store.reads === "one" ? Math.floor(maxRepeatedReads / missing.length) : maxRounds;
  const rounds = Math.max(minRounds, Math.min(maxRounds, affordable));
  let isStale = false;
  for (let round = 1, isLast = false; missing.length > 0 && !isLast; round += 1) {
    await clock.sleep(startMs + (maxLagMs * round) / rounds - clock.now(), signal);
    const waitedMs = clock.now() - startMs;
    isLast = round >= (waitedMs >= maxLagMs ? minRounds : rounds);
    // The order varies, or a round-robin balancer could send an id to the same replica every time.
    const copies = await read(round % 2 === 0 ? [marker, ...missing] : [...missing, marker], input);
    if (!copies.delete(marker) && waitedMs >= maxLagMs / 2) isStale = true;
    for (const [id, count] of copies) found.set(id, count);
    missing = missing.filter((id) => !found.has(id));
  }
  if (isStale && missing.length > 0)
    throw new Error(`only some reads found the newest ${noun}, so a replica may be behind`);
  return missing;
}

async function rejectCatchAll(input: ReaderInput): Promise<void> {
  const { unusedId } = input.writer;
  if (await firstFound([unusedId], input))
    throw new Error(`${input.noun} ${unusedId} was never written, but was found${remedyOf(input)}`);
}

function remedyOf({ store }: ReaderInput): string {
  return store.remedy === undefined ? "" : `; ${store.remedy}`;
}

async function firstFound(ids: readonly string[], input: ReaderInput): Promise<string | undefined> {
  const copies = await read(ids, input);
  return ids.find((id) => copies.has(id));
}

/** Adds those that are there to `copies`. */
async function read(ids: readonly string[], input: ReaderInput, copies: Copies = new Map()): Promise<Copies> {
  const { reads } = input.store;
  const size = reads === "one" ? 1 : reads === "all" ? ids.length : batchSize;
  const batches: string[][] = [];
  for (let at = 0; at < ids.length; at += size) batches.push(ids.slice(at, at + size));
  const failures = await forEachConcurrently(batches, reads === "one" ? maxConcurrentReads : 1, async (batch) => {
    const counts = new Map(batch.map((id) => [id, 0]));
    for (const id of await readBatch(batch, input)) if (counts.has(id)) counts.set(id, counts.get(id)! + 1);
    for (const [id, count] of counts) if (count > 0) copies.set(id, count);
  });
  if (failures.length > 0) throw failures[0];
  return copies;
}

/** Retries for `maxLag`, and at least once: a pool may still have connections to the former primary. */
async function readBatch(ids: readonly string[], input: ReaderInput): Promise<readonly string[]> {
  const { store, clock, timeoutMs, maxLagMs, signal } = input;
  const call = (own: AbortSignal) => store.readBack(ids, own);
  let untilMs = Infinity;
  for (;;) {
    try {
      if (store.reads) return await call(signal);
      return await withDeadline(clock, Math.max(minReadTimeoutMs, timeoutMs), "a read", call, signal);
    } catch (error) {
      if (clock.now() >= untilMs) throw error;
      untilMs = Math.min(untilMs, clock.now() + maxLagMs);
      await clock.sleep(pollMs, signal);
    }
  }
}

/** Repeats `find` until it has a result, for at least `maxLag`. */
async function poll<T>({ clock, maxLagMs, signal }: ReaderInput, find: () => Promise<T | undefined>) {
  const untilMs = clock.now() + maxLagMs;
  for (;;) {
    const isLast = clock.now() >= untilMs;
    const result = await find();
    if (result !== undefined || isLast) return result;
    await clock.sleep(pollMs, signal);
  }
}
