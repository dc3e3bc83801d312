import type { FailureKind } from "../http/index.ts";

export interface PublishedEvent {
  readonly topic: string;
  /** Events with the same key keep their order, if the log supports keys. */
  readonly key: string;
  readonly text: string;
  /** The first by default. */
  readonly partition?: number;
  /** How long the brokers may take to acknowledge it. */
  readonly timeoutMs?: number;
  /** Receives the explanation if it times out at a leader that has been replaced. */
  readonly onStaleLeader?: (text: string) => void;
}

/** No argument if the event was acknowledged. Otherwise it may still have been stored. */
export type OnPublished = (why?: FailureKind, message?: string) => void;

/** A Kafka topic or NATS stream, as its brokers store it. */
export interface KeptTopic {
  readonly kind: "topic" | "stream";
  readonly name: string;
  /** How many brokers should have a copy. */
  readonly copies: number;
  /** Nothing can be published with fewer in-sync copies than this. */
  readonly needs: number;
  /** The in-sync brokers of each partition; identical partitions are listed once. */
  readonly inSync: readonly (readonly string[])[];
  /** A subject that can be published to as is: a stream may hold many. */
  readonly subject?: string;
  /** Why none of this could be determined. */
  readonly silence?: string;
}

interface Broker {
  /** As {@link KeptTopic.inSync} names it. */
  readonly name: string;
  /** Names and addresses that its machine or pod may be known by, the most specific first. */
  readonly hosts: readonly string[];
  /** Its configured rack; omitted if it has none. */
  readonly rack?: string;
}

export interface KeptTopics {
  readonly topics: readonly KeptTopic[];
  readonly brokers: readonly Broker[];
}

export interface BrokerState extends Broker {
  /** Kafka's node id, or a NATS server's name. */
  readonly id: string;
  readonly port?: number;
  /** Kafka: it has just answered, and every broker that did lists it. NATS: no stream reports it as offline. */
  readonly isUp: boolean;
}

/** Brokers are given by name. A NATS stream is one partition. */
export interface PartitionState {
  /** Undefined while the partition is offline. */
  readonly leader: string | undefined;
  readonly replicas: readonly string[];
  /** Empty without a leader. */
  readonly inSync: readonly string[];
  readonly offline: readonly string[];
}

export interface TopicState {
  readonly name: string;
  /** Those of a NATS stream. */
  readonly subjects?: readonly string[];
  /** Indexed by number. */
  readonly partitions: readonly PartitionState[];
}

export interface ClusterState {
  /** Kafka doesn't list a broker that is down, so one that was never seen up is only known as a replica. */
  readonly brokers: readonly BrokerState[];
  readonly topics: readonly TopicState[];
}

/** Kafka's controllers, or JetStream's meta group. Members are named like brokers, even if they are none. */
export interface ControllerQuorum {
  readonly leader: string;
  readonly voters: readonly {
    readonly name: string;
    /** Empty for a dedicated controller before Kafka 3.9. */
    readonly hosts: readonly string[];
    readonly inSync: boolean;
  }[];
}

export interface UnknownQuorum {
  /** Why it can't be read. */
  readonly unknown: string;
  /** Asking again won't help: a right is missing, or the cluster has no such quorum. */
  readonly isPermanent: boolean;
}

export interface TopicDescription {
  readonly partitions: number;
  /** The rights that the brokers are known to deny. NATS doesn't tell in advance. */
  readonly denied: readonly ("Write" | "Read" | "DescribeConfigs")[];
  /** A NATS stream that deletes events once they are consumed. */
  readonly retention?: "interest" | "workqueue";
}

export interface TopicReader {
  stop(): Promise<void>;
  /**
   * Reads what the log holds now, from where this reader began.
   *
   * @returns whether retention or compaction has removed anything from that range
   * @throws when `signal` aborts first, with what could not be read
   */
  readAgain(found: (text: string) => void, signal: AbortSignal): Promise<{ readonly isTrimmed: boolean }>;
}

/** A group's work in one partition. */
export interface Backlog {
  readonly waiting: number;
  /** Grows as the group processes events. */
  readonly position: number;
}

export interface EventLog {
  /**
   * Sends an event once, without retries.
   *
   * @param done called at most once, and perhaps not while there is no response
   */
  publish(event: PublishedEvent, done: OnPublished): void;
  /** @throws ExpectedError when there is no such topic, or it may not be described */
  describe(topic: string): Promise<TopicDescription>;
  /**
   * Reads what is published to a topic from now on, in log order, each event once: after an outage it resumes where it
   * left off.
   *
   * @throws ExpectedError when there is no such topic
   */
  read(topic: string, arrived: (text: string) => void): Promise<TopicReader>;
  /**
   * What a group has not processed yet, by partition.
   *
   * @throws ExpectedError when there is no such topic or group, or it may not be described
   */
  backlog(topic: string, group: string): Promise<readonly Backlog[]>;
  /**
   * How many events consumers have received but not yet processed, over all topics and groups: each may still be
   * delivered after later ones. Zero if the events of a key are only handed out one at a time.
   */
  inHand(): Promise<number>;
  /**
   * Which brokers hold the topics, and how many are required.
   *
   * @param patterns of their names, with `*` for any text; all when left out
   * @throws ExpectedError when the brokers don't report it
   */
  kept(patterns?: readonly string[]): Promise<KeptTopics>;
  /**
   * The brokers and partitions right now. Takes a few seconds while a broker hangs.
   *
   * @param patterns as for {@link kept}
   * @throws ExpectedError when no broker reports it
   */
  state(patterns?: readonly string[]): Promise<ClusterState>;
  quorum(): Promise<ControllerQuorum | UnknownQuorum>;
  /** The consumer groups that may be seen, with the topics that each consumes. */
  groups(): Promise<readonly { readonly name: string; readonly topics: readonly string[] }[]>;
  close(): Promise<void>;
}
