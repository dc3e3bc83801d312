import type { WatchRecord } from "../../../consistency/index.ts";
import type { Clock, Rng } from "../../../core/index.ts";
import {
  EtcdFailure,
  revisionOf,
  type EtcdStore,
  type WatchResponse,
  type WatchStream,
} from "../../../platform/index.ts";
import { sizeOf } from "./large-values.ts";
import type { Retention } from "./retention.ts";

/** What a client does with one short-lived stream. */
interface StreamPlan {
  /** See `WatchRequest.from`. */
  readonly from: readonly number[];
  /** How long the reader stalls after opening the stream. */
  readonly stallMs: number;
  readonly readMs: number;
  /** When progress is requested, counted from the end of the stall; ascending. */
  readonly progressAtMs: readonly number[];
}

/** etcd buffers 128 responses for a stream, so this many watchers can overflow it with a single change. */
const crowdSize = { least: 200, most: 300 };
/** How far an old or a future revision is from the newest. */
const reach = 200;

export function planStream(rng: Rng, { newest, compacted }: Retention, isCrowd: boolean): StreamPlan {
  const between = (least: number, most: number): number => least + Math.floor(rng.next() * (most - least + 1));
  const starts = {
    current: () => 0,
    old: () => between(Math.max(compacted, newest - reach), newest),
    justCompacted: () => compacted,
    gone: () => Math.max(1, compacted - between(1, reach)),
    future: () => newest + between(2, reach),
  };
  const anyStart = (): (() => number) => rng.sample(Object.values(starts), 1)[0]!;
  // The watchers of a crowd are like clients that reconnect together, after having missed nothing or too much.
  const crowdStart = rng.next() < 0.5 ? starts.gone : anyStart();
  const from = isCrowd
    ? Array.from({ length: between(crowdSize.least, crowdSize.most) }, crowdStart)
    : Array.from({ length: between(1, 3) }, () => anyStart()());
  const readMs = between(300, 1_500);
  return {
    from,
    stallMs: rng.next() < (isCrowd ? 0.5 : 0.1) ? between(1_000, 5_000) : 0,
    readMs,
    progressAtMs: [0, between(1, readMs)].filter(() => rng.next() < 0.5),
  };
}

interface StreamInput {
  /** The watchers are named after it. */
  readonly name: string;
  readonly member: string;
  readonly store: EtcdStore;
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Aborts when the workload stops. */
  readonly stopped: AbortSignal;
  time(clockMs: number): number;
  record(record: WatchRecord): void;
}

/** A stream is closed after this many messages and events, which bounds its cost in CPU and in the history. */
const mostMessages = 4_000;
/** A large value counts as one more event for each part of this size. */
const bytesPerMessage = 4096;

/** Opens a stream, records what its watchers are told, and closes it. It is never resumed. */
export async function runStream(
  { from, stallMs, readMs, progressAtMs }: StreamPlan,
  input: StreamInput,
): Promise<void> {
  const { store, timeoutMs, clock, stopped } = input;
  const finished = new AbortController();
  const over = AbortSignal.any([finished.signal, stopped]);
  const recorder = streamRecorder(from, input);
  let messages = 0;
  let stream: WatchStream;
  try {
    stream = await store.watch(
      { from },
      {
        told(response) {
          if (over.aborted) return;
          messages += recorder(response);
          if (messages > mostMessages) finished.abort();
        },
        ended: () => finished.abort(),
      },
      timeoutMs,
    );
  } catch (error) {
    if (error instanceof EtcdFailure) return;
    throw error;
  }
  try {
    if (stallMs > 0) {
      stream.pause();
      await clock.sleep(stallMs, over);
      stream.resume();
    }
    const startMs = clock.now();
    for (const atMs of progressAtMs) {
      await clock.sleep(startMs + atMs - clock.now(), over);
      stream.requestProgress();
    }
    await clock.sleep(startMs + readMs - clock.now(), over);
  } catch (error) {
    if (!over.aborted) throw error;
  } finally {
    stream.close();
  }
}

/** @returns a function that records a response, and returns how many messages it counts as */
function streamRecorder(
  starts: readonly number[],
  { name, member, clock, time, record }: StreamInput,
): (response: WatchResponse) => number {
  /** The watchers that the member has confirmed and not cancelled. */
  const active = new Set<number>();
  /** The watchers from the current revision that have had no message, with the revision of their confirmation. */
  const unanchored = new Map<number, number>();

  const recordFor = (watcher: number, { r, events, opened, compacted }: WatchResponse): void => {
    const named = { watch: starts.length === 1 ? name : `${name}.${watcher}`, m: member, t: time(clock.now()) };
    if (opened) {
      active.add(watcher);
      if (starts[watcher] === 0) unanchored.set(watcher, r);
      else record({ ...named, from: starts[watcher]! });
      return;
    }
    const confirmedAt = unanchored.get(watcher);
    if (confirmedAt !== undefined && events.length > 0) {
      // etcd may read the revision of the confirmation after the watcher has started, so earlier events are valid.
      record({ ...named, from: Math.min(confirmedAt + 1, revisionOf(events[0]!)) });
      unanchored.delete(watcher);
    }
    if (compacted !== undefined) {
      active.delete(watcher);
      record({ ...named, r, compacted });
    } else record(events.length > 0 ? { ...named, r, events } : { ...named, r });
  };

  return (response) => {
    const watchers = response.watcher === undefined ? [...active] : [response.watcher];
    for (const watcher of watchers) recordFor(watcher, response);
    return response.events.reduce(
      (sum, event) => sum + 1 + (event[0] === "put" ? Math.floor(sizeOf(event[2]) / bytesPerMessage) : 0),
      response.events.length === 0 ? watchers.length : 0,
    );
  };
}
