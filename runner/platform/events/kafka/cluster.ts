import { metadataV12, metadataV2, metadataV7, metadataV8 } from "@platformatic/kafka/apis";
import type { Clock } from "../../../core/index.ts";
import type { Address, Connections } from "./connections.ts";

/** What one broker believes. One that is cut off from the controllers keeps reporting the past. */
export type View = metadataV12.MetadataResponse;
export type Partition = metadataV12.MetadataResponsePartition;
export type Topic = metadataV12.MetadataResponseTopic;

const refreshMs = { calm: 500, troubled: 50 };
/** How long after a failure a new leader is expected at any moment. */
const troubledMs = 5_000;
/** Enough for a majority despite one broker that hangs or is out of date. */
const sampleSize = 3;

/** Knows the brokers, and who leads each partition of the topics in use, without depending on any one broker. */
export class Cluster {
  /** All that any broker has listed so far. */
  readonly brokers = new Map<number, metadataV12.MetadataResponseBroker>();
  readonly connections: Connections;
  readonly clock: Clock;
  readonly #bootstrap: readonly Address[];
  readonly #topics = new Map<string, Topic | undefined>();
  readonly #refreshing = new Set<string>();
  #turn = 0;
  #refreshedMs = -Infinity;
  #failedMs = -Infinity;

  constructor(connections: Connections, bootstrap: readonly Address[], clock: Clock) {
    this.connections = connections;
    this.#bootstrap = bootstrap;
    this.clock = clock;
  }

  /** Includes the bootstrap addresses, as every broker may have moved. */
  addresses(): Address[] {
    return [...new Map([...this.brokers.values(), ...this.#bootstrap].map((one) => [keyOf(one), one])).values()];
  }

  /** A few addresses, and others each time. */
  sample(): Address[] {
    const all = this.addresses();
    return all.slice(0, sampleSize).map(() => all[this.#turn++ % all.length]!);
  }

  /** @param topics null for all */
  async viewOf(broker: Address, topics: string[] | null, withRights = false): Promise<View> {
    const apis = [metadataV12.api, metadataV8.api, metadataV7.api, metadataV2.api] as const;
    const view = await this.connections.send(broker, apis, topics, false, withRights);
    for (const one of view.brokers) this.brokers.set(one.nodeId, one);
    for (const topic of view.topics) {
      topic.partitions.sort((a, b) => a.partitionIndex - b.partitionIndex);
      if (this.#topics.has(topic.name!) && topic.partitions.length > 0)
        this.#topics.set(topic.name!, merge(this.#topics.get(topic.name!), topic));
    }
    return view;
  }

  /** The views of all brokers that answer, by {@link keyOf} their address. @throws if none does */
  async views(topics: string[] | null): Promise<Map<string, View>> {
    const asked = this.addresses().map(async (one) => [keyOf(one), await this.viewOf(one, topics)] as const);
    await Promise.any(asked);
    return new Map((await Promise.allSettled(asked)).flatMap((one) => (one.status === "fulfilled" ? [one.value] : [])));
  }

  /** Keeps track of a topic's leaders from now on. The result has no partitions if no broker reports any. */
  async track(name: string): Promise<Topic> {
    this.#topics.set(name, this.#topics.get(name));
    let refused: Topic | undefined;
    const ask = async (broker: Address): Promise<Topic> => {
      const [topic] = (await this.viewOf(broker, [name], true)).topics;
      if (topic!.partitions.length > 0) return topic!;
      refused = topic;
      throw new Error("no partitions");
    };
    return Promise.any(this.addresses().map(ask)).catch((error: unknown) => {
      if (!refused) throw error;
      return refused;
    });
  }

  /** The latest that is known of a tracked topic. It never waits, but has it refreshed in the background. */
  topic(name: string): Topic | undefined {
    const nowMs = this.clock.now();
    if (nowMs - this.#refreshedMs >= refreshMs[nowMs - this.#failedMs < troubledMs ? "troubled" : "calm"]) {
      this.#refreshedMs = nowMs;
      this.#refresh();
    }
    return this.#topics.get(name);
  }

  /** A leader may have changed. */
  noteFailure(): void {
    this.#failedMs = this.clock.now();
  }

  #refresh(): void {
    const idle = this.addresses().filter((one) => !this.#refreshing.has(keyOf(one)));
    const broker = idle[this.#turn++ % idle.length];
    if (!broker) return;
    this.#refreshing.add(keyOf(broker));
    const release = (): boolean => this.#refreshing.delete(keyOf(broker));
    this.viewOf(broker, [...this.#topics.keys()]).then(release, release);
  }
}

export function keyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

/** For each partition, the later leader epoch wins. Epochs start again when a topic is recreated. */
export function merge(known: Topic | undefined, next: Topic, onTie = (_: Partition, later: Partition) => later): Topic {
  if (known?.topicId !== next.topicId) return next;
  const partitions = [...known.partitions];
  for (const [index, b] of next.partitions.entries()) {
    const a = partitions[index];
    if (!a || b.leaderEpoch > a.leaderEpoch) partitions[index] = b;
    else if (b.leaderEpoch === a.leaderEpoch) partitions[index] = onTie(a, b);
  }
  return { ...next, partitions };
}
