import { FetchIsolationLevels, IS_CONTROL, IS_TRANSACTIONAL } from "@platformatic/kafka";
import { fetchV11, offsetForLeaderEpochV3 } from "@platformatic/kafka/apis";
import type { TopicReader } from "../event-log.ts";
import { retryUntil } from "../retry.ts";
import type { Cluster } from "./cluster.ts";
import { requestTimeoutMs, type Address, type Connections } from "./connections.ts";
import { errorName, reasonOf, requireSuccess } from "./errors.ts";
import { listOffsets } from "./offsets.ts";

/** A place in one partition. */
interface Cursor {
  readonly partition: number;
  /** Where reading began, or further back if the log was truncated below that. */
  start: bigint;
  next: bigint;
  /** Offsets are only valid for this topic and leader epoch. */
  topicId: string;
  epoch: number;
  hasSkipped?: boolean;
  error?: string | undefined;
}

/** A broker answers as soon as there is something, or after this long. */
const maxWaitMs = 250;
const retryMs = 50;
/** Keeps a busy topic from costing a request for each event. */
const fetchEveryMs = 25;
const maxBytes = 1024 * 1024;

/** Reads a tracked topic from its current end, like a consumer with `read_committed` that is in no group. */
export async function readTopic(
  cluster: Cluster,
  topic: string,
  arrived: (text: string) => void,
): Promise<TopicReader> {
  const { clock } = cluster;
  const { topicId, partitions } = cluster.topic(topic)!;
  const offsets = await listOffsets(cluster, topic, "LATEST");
  const cursors = partitions.map(({ leaderEpoch: epoch }, partition): Cursor => {
    const start = offsets[partition]!;
    return { partition, start, next: start, topicId, epoch };
  });
  const live = new Fetcher(cluster, topic, cursors, arrived);
  return {
    stop: async () => live.stop(),
    async readAgain(found, signal) {
      const ends = await retryUntil(signal, clock, async () => {
        // A former leader that is cut off would still serve what has since been lost.
        await cluster.views([topic]);
        return listOffsets(cluster, topic, "LATEST");
      });
      const again = cursors.map((one): Cursor => ({ ...one, next: one.start, hasSkipped: false, error: "no answer" }));
      const fetcher = new Fetcher(cluster, topic, again, found);
      await retryUntil(signal, clock, async () => {
        const behind = again.find(
          ({ partition, next, error }) => error !== undefined || next < (ends[partition] ?? 0n),
        );
        if (behind)
          throw new Error(
            `partition ${behind.partition} of ${topic} was not read to its end: ${behind.error ?? "it has an open transaction, or needs a longer readTimeout"}`,
          );
      }).finally(() => fetcher.stop());
      return { isTrimmed: again.some(({ hasSkipped }) => hasSkipped) };
    },
  };
}

/** Moves cursors along, with one request at a time to each leader. */
class Fetcher {
  readonly #cluster: Cluster;
  readonly #connections: Connections;
  readonly #topic: string;
  readonly #cursors: Cursor[];
  readonly #arrived: (text: string) => void;
  readonly #busy = new Set<number>();
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(cluster: Cluster, topic: string, cursors: Cursor[], arrived: (text: string) => void) {
    this.#cluster = cluster;
    this.#connections = cluster.connections.fork();
    this.#topic = topic;
    this.#cursors = cursors;
    this.#arrived = arrived;
    this.#startFetching();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.#connections.close();
  }

  /** Picks up new leaders and partitions, and the leaders whose last request failed. */
  #startFetching(): void {
    const { clock, brokers } = this.#cluster;
    const { topicId, partitions } = this.#cluster.topic(this.#topic)!;
    for (const { partitionIndex: partition, leaderId, leaderEpoch: epoch } of partitions) {
      if (this.#cursors[partition]?.topicId !== topicId)
        this.#cursors[partition] = { partition, start: 0n, next: 0n, topicId, epoch };
      if (!brokers.has(leaderId)) this.#fail(this.#cursors[partition], "it has no leader");
      else if (!this.#busy.has(leaderId))
        this.#follow(leaderId).catch((error: unknown) => {
          if (!this.#isStopped) for (const { cursor } of this.#ledBy(leaderId)) this.#fail(cursor, reasonOf(error));
        });
    }
    this.#cancel = clock.schedule(clock.now() + retryMs, () => this.#startFetching());
  }

  #ledBy(leader: number): { cursor: Cursor; epoch: number }[] {
    return this.#cluster.topic(this.#topic)!.partitions.flatMap(({ leaderId, leaderEpoch: epoch }, partition) => {
      const cursor = this.#cursors[partition];
      return cursor && leaderId === leader ? [{ cursor, epoch }] : [];
    });
  }

  #fail(cursor: Cursor, error: string): void {
    cursor.error = error;
    this.#cluster.noteFailure();
  }

  async #follow(leader: number): Promise<void> {
    const { clock, brokers } = this.#cluster;
    this.#busy.add(leader);
    try {
      for (let round = 0; !this.#isStopped; round += 1) {
        const [startMs, broker, led] = [clock.now(), brokers.get(leader)!, this.#ledBy(leader)];
        for (const { cursor, epoch } of led) if (cursor.epoch !== epoch) await this.#enterEpoch(broker, cursor, epoch);
        const ready = led.filter(({ cursor, epoch }) => cursor.epoch === epoch).map(({ cursor }) => cursor);
        if (ready.length === 0) return;
        // A broker fills its response in the order of the request.
        ready.push(...ready.splice(0, round % ready.length));
        await this.#fetch(broker, ready);
        const hasFailed = ready.some(({ error }) => error !== undefined);
        await clock.sleep(startMs + (hasFailed ? retryMs : fetchEveryMs) - clock.now());
      }
    } finally {
      this.#busy.delete(leader);
    }
  }

  /** After an unclean election, new events get offsets that were already read: go back to where the logs diverge. */
  async #enterEpoch(broker: Address, cursor: Cursor, epoch: number): Promise<void> {
    const asked = { partitionIndex: cursor.partition, currentLeaderEpoch: epoch, leaderEpoch: cursor.epoch };
    const { topics } = await this.#connections.send(broker, [offsetForLeaderEpochV3.api], -1, [
      { name: this.#topic, partitions: [asked] },
    ]);
    const { errorCode, endOffset } = topics[0]!.partitions[0]!;
    if (cursor.epoch !== asked.leaderEpoch) return;
    if (errorCode !== 0) return this.#fail(cursor, errorName(errorCode));
    if (endOffset >= 0n) rewind(cursor, endOffset);
    cursor.epoch = epoch;
  }

  async #fetch(broker: Address, cursors: readonly Cursor[]): Promise<void> {
    const partitions = cursors.map(({ partition, next, epoch }) => ({
      partition,
      fetchOffset: next,
      currentLeaderEpoch: epoch,
      lastFetchedEpoch: -1,
      partitionMaxBytes: maxBytes,
    }));
    const limits = [maxWaitMs, 1, maxBytes] as const;
    const noSession = [0, -1] as const;
    const response = await this.#connections.send(
      { ...broker, timeoutMs: 2 * requestTimeoutMs },
      [fetchV11.api],
      ...limits,
      FetchIsolationLevels.READ_COMMITTED,
      ...noSession,
      [{ topicId: this.#topic, partitions }],
      [],
      "",
    );
    requireSuccess(response);
    for (const answer of response.responses[0]?.partitions ?? []) {
      const index = partitions.findIndex(({ partition }) => partition === answer.partitionIndex);
      const cursor = cursors[index]!;
      // Another leader has taken over meanwhile.
      if (this.#isStopped || cursor.epoch !== partitions[index]!.currentLeaderEpoch) continue;
      if (answer.errorCode === 0) takeRecords(cursor, answer, this.#arrived);
      else this.#fail(cursor, errorName(answer.errorCode));
      if (cursor.error === "OFFSET_OUT_OF_RANGE") await this.#moveIntoRange(cursor);
    }
  }

  async #moveIntoRange(cursor: Cursor): Promise<void> {
    const offsetAt = async (at: "EARLIEST" | "LATEST") =>
      (await listOffsets(this.#cluster, this.#topic, at, cursor.partition))[cursor.partition]!;
    const first = await offsetAt("EARLIEST");
    if (cursor.next < first) return skipTo(cursor, first);
    // No epoch tells where the log was cut, so new events may be anywhere in it.
    rewind(cursor, await offsetAt("LATEST"));
    cursor.start = first;
  }
}

function rewind(cursor: Cursor, offset: bigint): void {
  if (offset < cursor.next) cursor.next = offset;
  if (offset < cursor.start) cursor.start = offset;
}

/** Only retention and compaction leave offsets without a record. */
function skipTo(cursor: Cursor, offset: bigint): void {
  if (offset <= cursor.next) return;
  cursor.next = offset;
  cursor.hasSkipped = true;
}

/** A broker also sends aborted transactions: each lasts from its first offset to its producer's next control batch. */
function takeRecords(cursor: Cursor, answer: fetchV11.FetchResponsePartition, arrived: (text: string) => void): void {
  const aborted = [...(answer.abortedTransactions ?? [])];
  cursor.error = undefined;
  for (const { firstOffset, lastOffsetDelta, attributes, producerId, records } of answer.records ?? []) {
    const open = aborted.findIndex((one) => one.producerId === producerId && one.firstOffset <= firstOffset);
    const isControl = (attributes & IS_CONTROL) !== 0;
    const isAborted = open >= 0 && (attributes & IS_TRANSACTIONAL) !== 0;
    if (isControl && isAborted) aborted.splice(open, 1);
    for (const { offsetDelta, value } of records) {
      const offset = firstOffset + BigInt(offsetDelta);
      // A batch arrives whole, even if its first events were already read.
      if (offset < cursor.next) continue;
      skipTo(cursor, offset);
      cursor.next = offset + 1n;
      if (value && !isControl && !isAborted) arrived(value.toString());
    }
    skipTo(cursor, firstOffset + BigInt(lastOffsetDelta) + 1n);
  }
}
