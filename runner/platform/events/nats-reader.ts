import { randomUUID } from "node:crypto";
import { DeliverPolicy, JetStreamApiError, type ConsumerMessages, type JetStreamManager } from "@nats-io/jetstream";
import { PermissionViolationError } from "@nats-io/transport-node";
import type { Clock } from "../../core/index.ts";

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

/**
 * Reads a stream from its current end, each event once. One server holds our consumer. If that server goes away, the
 * library would wait for it indefinitely, so we create a new consumer on another server, after the last event received.
 *
 * @returns a function that stops reading
 */
export async function readStream({ manager, topic, stream, clock, arrived }: ReadInput): Promise<() => Promise<void>> {
  const { state } = await manager.streams.info(stream);
  let next = state.last_seq + 1;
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
      opt_start_seq: next,
      inactive_threshold: forgottenMs,
    });
    messages = await consumer.consume({
      max_messages: mostUnread,
      expires: signEveryMs,
      idle_heartbeat: heartbeatMs,
      callback: ({ seq, data }) => {
        // An abandoned consumer may still send events that the next one sends too.
        if (own !== place || seq < next) return;
        next = seq + 1;
        signMs = clock.now();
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
  const keep = async (): Promise<void> => {
    while (!over.signal.aborted) {
      await clock.sleep(lookEveryMs, over.signal).catch(ignore);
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
