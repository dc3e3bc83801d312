import { randomUUID } from "node:crypto";
import {
  DeliverPolicy,
  JetStreamApiError,
  RetentionPolicy,
  type ConsumerMessages,
  type JetStreamManager,
  type StreamInfo,
  type StreamState,
} from "@nats-io/jetstream";
import { PermissionViolationError } from "@nats-io/transport-node";
import { messageOf, type Clock } from "../../core/index.ts";
import type { TopicReader } from "./event-log.ts";
import { retryUntil } from "./retry.ts";

/** The shortest that JetStream accepts. */
const heartbeatMs = 500;
/** The server that holds our consumer sends something this often, with or without events. */
const signEveryMs = 2 * heartbeatMs;
const silentMs = 3 * signEveryMs;
const lookEveryMs = 250;
const mostUnread = 4_000;
/** The servers drop a consumer that we couldn't delete after this long. */
const forgottenMs = 60_000;
const deletionsTried = 8;
const notFound = 404;

interface ReadInput {
  readonly manager: JetStreamManager;
  readonly topic: string;
  readonly stream: string;
  readonly clock: Clock;
  arrived(text: string): void;
}

/** A place in a stream: the next sequence number, and when the servers stored the event before it. */
interface Cursor {
  next: number;
  storedMs: number;
  /** The consumer has had nothing left to send. */
  isAtEnd?: boolean;
}

/** Reads a stream from its current end, each event once. */
export async function readStream(input: ReadInput): Promise<TopicReader> {
  const { manager, stream, clock } = input;
  const startMs = clock.now();
  const { state } = await manager.streams.info(stream);
  const start: Cursor = { next: state.last_seq + 1, storedMs: Date.parse(state.last_ts) };
  const infoFromLeader = async (): Promise<StreamInfo> => {
    const info = await manager.streams.info(stream);
    if (info.cluster && !info.cluster.leader) throw new Error("it has no leader");
    return info;
  };
  async function readAgain(arrived: ReadInput["arrived"], signal: AbortSignal): ReturnType<TopicReader["readAgain"]> {
    const { state: now } = await retryUntil(signal, clock, infoFromLeader);
    const first = hasRestarted(now, start) ? 1 : start.next;
    const cursor = { ...start, next: first };
    const stop = await retryUntil(signal, clock, () => follow({ ...input, arrived }, cursor));
    try {
      await retryUntil(signal, clock, async () => {
        if (!cursor.isAtEnd && cursor.next <= now.last_seq) throw new Error("it needs a longer readTimeout");
      });
    } finally {
      await stop();
    }
    return { isTrimmed: isTrimmed(await retryUntil(signal, clock, infoFromLeader), first, clock.now() - startMs) };
  }
  return {
    stop: await follow(input, { ...start }),
    readAgain: (found, signal) =>
      readAgain(found, signal).catch((error: unknown) => {
        throw new Error(`stream ${stream} was not read to its end: ${messageOf(error)}`, { cause: error });
      }),
  };
}

/** A stream that has lost all its data counts from 1 again. */
function hasRestarted({ messages, first_seq: first, first_ts: storedAt }: StreamState, cursor: Cursor): boolean {
  return messages > 0 && first < cursor.next && Date.parse(storedAt) > cursor.storedMs + 1;
}

/** Whether events from `first` on are gone, and the stream's own settings can explain that. */
function isTrimmed({ config, state }: StreamInfo, first: number, elapsedMs: number): boolean {
  const reaches = (value: number, limit: number): boolean => limit > 0 && value >= limit;
  if (config.retention !== RetentionPolicy.Limits || config.max_msgs_per_subject > 0)
    return state.first_seq > first || state.num_deleted > 0;
  return (
    state.first_seq > first &&
    (reaches(elapsedMs * 1e6, config.max_age) ||
      reaches(state.messages, config.max_msgs) ||
      reaches(2 * state.bytes, config.max_bytes))
  );
}

/**
 * One server holds our consumer. If that server goes away, the library would wait for it indefinitely, so we create a
 * new consumer on another server, after the last event received.
 *
 * @returns a function that stops reading
 */
async function follow(
  { manager, topic, stream, clock, arrived }: ReadInput,
  cursor: Cursor,
): Promise<() => Promise<void>> {
  let progressMs = clock.now();
  let signMs = clock.now();
  let place = 0;
  /** Each name is recorded before the request: a server may create the consumer and be killed before it answers. */
  const names: string[] = [];
  let messages: ConsumerMessages | undefined;
  const over = new AbortController();

  const begin = async (): Promise<void> => {
    const own = (place += 1);
    signMs = clock.now();
    const prefix = `firedrill-${randomUUID()}`;
    names.push(`${prefix}_1`);
    const consumer = await manager.jetstream().consumers.get(stream, {
      name_prefix: prefix,
      filter_subjects: topic,
      deliver_policy: DeliverPolicy.StartSequence,
      opt_start_seq: cursor.next,
      inactive_threshold: forgottenMs,
    });
    cursor.isAtEnd ||= (await consumer.info(true)).num_pending === 0;
    messages = await consumer.consume({
      max_messages: mostUnread,
      expires: signEveryMs,
      idle_heartbeat: heartbeatMs,
      callback: ({ seq, data, info }) => {
        // An abandoned consumer may still send events that the next one sends too.
        if (own !== place || seq < cursor.next) return;
        cursor.next = seq + 1;
        cursor.storedMs = info.timestampNanos / 1e6;
        cursor.isAtEnd ||= info.pending === 0;
        signMs = clock.now();
        progressMs = signMs;
        arrived(Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString());
      },
    });
    listen(messages, own, prefix).catch(ignore);
  };
  const listen = async (to: ConsumerMessages, own: number, prefix: string): Promise<void> => {
    let nth = 1;
    for await (const { type } of to.status()) {
      if (type === "next" && own === place) signMs = clock.now();
      // The library creates a new consumer, under the next name.
      if (type === "reset") names.push(`${prefix}_${(nth += 1)}`);
    }
  };
  const noticeRestart = async (): Promise<void> => {
    progressMs = clock.now();
    if (!hasRestarted((await manager.streams.info(stream)).state, cursor)) return;
    cursor.next = 1;
    place += 1;
    signMs = -Infinity;
  };
  const keep = async (): Promise<void> => {
    while (!over.signal.aborted) {
      await clock.sleep(lookEveryMs, over.signal).catch(ignore);
      if (clock.now() - progressMs > signEveryMs) noticeRestart().catch(ignore);
      if (over.signal.aborted || clock.now() - signMs < silentMs) continue;
      messages?.close().catch(ignore);
      await begin().catch(ignore);
    }
  };

  const forget = async (name: string): Promise<void> => {
    for (let tried = 0; tried < deletionsTried; tried += 1) {
      try {
        await manager.consumers.delete(stream, name);
        return;
      } catch (error) {
        const gone = error instanceof JetStreamApiError && error.status === notFound;
        const refused = error instanceof Error && error.cause instanceof PermissionViolationError;
        if (gone || refused) return;
        await clock.sleep(lookEveryMs);
      }
    }
  };

  const forgetAll = (): Promise<unknown> => Promise.all(names.map((name) => forget(name)));

  try {
    await begin();
  } catch (error) {
    await forgetAll();
    throw error;
  }
  const keeping = keep();
  return async () => {
    over.abort();
    await keeping;
    await messages?.close();
    await forgetAll();
  };
}

/** For failures that are retried, or that come after the end. */
function ignore(): void {}
