import type { FailureKind } from "../http/index.ts";

export interface PublishedEvent {
  readonly topic: string;
  /** Events with the same key keep their order, if the log supports keys. */
  readonly key: string;
  readonly text: string;
}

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

export interface EventLog {
  /**
   * Sends an event once, without buffering or retries.
   *
   * @param done called once: without an argument if the event was acknowledged, otherwise with the reason; after
   *   `reset` it may still have been stored. Not called while there is no response
   */
  publish(event: PublishedEvent, done: (why?: FailureKind) => void): void;
  /**
   * Reads what is published to a topic from now on, in log order, each event once: after an outage it resumes where it
   * left off.
   *
   * @returns a function that stops reading
   * @throws ExpectedError when there is no such topic
   */
  read(topic: string, arrived: (text: string) => void): Promise<() => Promise<void>>;
  /**
   * How many events of a topic a group has not processed yet.
   *
   * @throws ExpectedError when there is no such topic or group
   */
  backlog(topic: string, group: string): Promise<number>;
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
  close(): Promise<void>;
}
