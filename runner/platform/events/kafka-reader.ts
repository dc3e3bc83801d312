import { findErrorBy, ListOffsetTimestamps, type Consumer } from "@platformatic/kafka";
import type { Clock } from "../../core/index.ts";

export interface FollowInput {
  /** Joins no group: its offsets are tracked here. */
  readonly consumer: Consumer<Buffer, Buffer, Buffer, Buffer>;
  readonly topic: string;
  /** The next offset of each partition. */
  readonly from: ReadonlyMap<number, bigint>;
  arrived(text: string): void;
  readonly clock: Clock;
}

type Batches = NonNullable<
  Awaited<ReturnType<FollowInput["consumer"]["fetch"]>>["responses"][number]["partitions"][number]["records"]
>;

/** A broker answers as soon as there is something, or after this long. */
const waitMs = 500;
const againMs = 100;
const mostBytes = 4 * 1024 * 1024;
/** Marks a transaction control batch, which holds no events. */
const control = 0b10_0000;

/**
 * Reads a topic from its partition leaders, with one request at a time per broker, since a broker answers a
 * connection's requests in order. Resumes where it left off when the leader changes.
 *
 * @returns a function that stops reading
 */
export function followTopic({ consumer, topic, from, arrived, clock }: FollowInput): () => Promise<void> {
  const next = new Map(from);
  /** The partitions that are read from each broker. */
  const led = new Map<number, Set<number>>();
  const reading: Promise<void>[] = [];
  let closed = false;
  consumer.topics.track(topic);

  async function keepReading(partitions: readonly number[]): Promise<void> {
    while (!closed) {
      try {
        return await findLeaders(partitions);
      } catch (error) {
        if (!(error instanceof Error)) throw error;
        consumer.clearMetadata();
        await clock.sleep(againMs);
      }
    }
  }

  async function findLeaders(partitions: readonly number[]): Promise<void> {
    const { id, partitions: all } = (await consumer.metadata({ topics: [topic] })).topics.get(topic)!;
    for (const partition of partitions) {
      const { leader } = all[partition]!;
      const known = led.get(leader);
      if (known) known.add(partition);
      else {
        led.set(leader, new Set([partition]));
        reading.push(readFrom(leader, id));
      }
    }
  }

  async function readFrom(node: number, topicId: string): Promise<void> {
    const own = led.get(node)!;
    try {
      while (!closed) {
        const asked = [...own].map((partition) => ({
          partition,
          fetchOffset: next.get(partition)!,
          currentLeaderEpoch: -1,
          lastFetchedEpoch: -1,
          partitionMaxBytes: mostBytes,
        }));
        const { responses } = await consumer.fetch({
          node,
          topics: [{ topicId, partitions: asked }],
          minBytes: 1,
          maxBytes: mostBytes,
          maxWaitTime: waitMs,
        });
        for (const { partitionIndex, records } of responses.flatMap(({ partitions }) => partitions))
          take(partitionIndex, records ?? []);
      }
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      led.delete(node);
      if (closed) return;
      consumer.clearMetadata();
      await clock.sleep(againMs);
      if (findErrorBy(error, "apiId", "OFFSET_OUT_OF_RANGE")) await backIntoLog();
      await keepReading([...own]);
    }
  }

  function take(partition: number, batches: Batches): void {
    for (const { firstOffset, lastOffsetDelta, attributes, records } of batches) {
      const position = next.get(partition)!;
      for (const { offsetDelta, value } of (attributes & control) === 0 ? records : []) {
        // A batch arrives whole, even if its first events were already read.
        if (firstOffset + BigInt(offsetDelta) >= position && value) arrived(value.toString());
      }
      const behind = firstOffset + BigInt(lastOffsetDelta) + 1n;
      if (behind > position) next.set(partition, behind);
    }
  }

  /** What was read may since have been truncated by a leader that lacked it, or deleted by retention. */
  async function backIntoLog(): Promise<void> {
    const [first, end] = await Promise.all(
      [ListOffsetTimestamps.EARLIEST, ListOffsetTimestamps.LATEST].map((timestamp) =>
        consumer.listOffsets({ topics: [topic], timestamp }),
      ),
    );
    for (const [partition, position] of next) {
      const [least, most] = [first!.get(topic)![partition]!, end!.get(topic)![partition]!];
      if (position < least) next.set(partition, least);
      else if (position > most) next.set(partition, most);
    }
  }

  reading.push(keepReading([...from.keys()]));
  return async () => {
    closed = true;
    await consumer.close(true);
    for (const one of reading) await one;
  };
}
