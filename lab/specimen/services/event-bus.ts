import { setTimeout as pause } from "node:timers/promises";
import {
  AckPolicy,
  DeliverPolicy,
  jetstream,
  jetstreamManager,
  type Consumer,
  type JetStreamClient,
  type JetStreamManager,
} from "@nats-io/jetstream";
import { connect, type NatsConnection } from "@nats-io/transport-node";
import type { Wrong } from "./event-settings.ts";
import { messageOf } from "../../errors.ts";

export interface EventBus {
  /** Publishes to `payments.made` and the like: retries until a broker has it, without duplicates. */
  publish(topic: string, id: string, event: unknown): Promise<void>;
  /** Receives each event of a topic from now on, as does every pod that calls this. */
  follow(topic: string, hear: (text: string) => void): Promise<void>;
  /** The events of a topic that are shared out among the pods of a group. */
  consumer(topic: string, group: string): Promise<Consumer>;
  close(): Promise<void>;
}

interface BusOptions {
  readonly servers: readonly string[];
  readonly wrong: ReadonlySet<Wrong>;
  readonly log: (line: string) => void;
}

/**
 * Each is stored on all three brokers. Under sabotage, each is stored on a different single broker, so losing any
 * broker loses one.
 */
const streams = ["payments", "ledger", "notifications"];
const againMs = 250;
const answerWithinMs = 2_000;
/** An event that a pod has taken and not acknowledged for this long is given to another. */
const ackWithinMs = 5_000;

export async function connectBus({ servers, wrong, log }: BusOptions): Promise<EventBus> {
  const connection = await connect({
    servers: [...servers],
    waitOnFirstConnect: true,
    maxReconnectAttempts: -1,
    reconnectTimeWait: againMs,
    reconnectJitter: 0,
    pingInterval: 1_000,
    timeout: answerWithinMs,
  });
  const manager = await jetstreamManager(connection, { checkAPI: false, timeout: answerWithinMs });
  const client = jetstream(connection, { timeout: answerWithinMs });
  const replicas = wrong.has("unreplicated") ? 1 : streams.length;
  const patiently = patience(connection, log);
  const anew = (name: string): Promise<void> => makeStream(manager, name, replicas, true);
  /** Brokers that have all lost their disks know of no stream any more. */
  const withStream = <T>(what: string, topic: string, work: () => Promise<T>): Promise<T> =>
    patiently(`${what} ${topic}`, work, () => makeStream(manager, streamOf(topic), replicas, false));
  for (const name of streams) await patiently(`make the stream ${name}`, () => anew(name));
  return {
    publish(topic, id, event) {
      let msgID = `${topic} ${id}`;
      return withStream("publish to", topic, async () => {
        const { seq } = await client.publish(topic, JSON.stringify(event), { msgID, retries: 0 });
        if (seq > 0) return;
        // Before nats-server 2.11, a broker that stops leading may remember the id of a message that it didn't store,
        // and treat each retry as a duplicate.
        msgID += " again";
        throw new Error("a broker has its id, but not the event");
      });
    },
    follow: (topic, hear) => withStream("follow", topic, () => follow(client, topic, hear)),
    consumer: (topic, group) => withStream("consume", topic, () => makeConsumer(manager, client, topic, group)),
    close: () => connection.close(),
  };
}

/** Tries again until it works: brokers may be down for a while, and elect a leader after that. */
function patience(connection: NatsConnection, log: BusOptions["log"]) {
  return async <T>(
    what: string,
    work: () => Promise<T>,
    beforeAgain: () => Promise<void> = async () => {},
  ): Promise<T> => {
    for (let said = ""; ; await pause(againMs)) {
      try {
        if (said !== "") await beforeAgain();
        return await work();
      } catch (error) {
        if (connection.isClosed()) throw error;
        const message = messageOf(error);
        if (message !== said) log(`can't ${what} yet: ${message}`);
        said = message;
      }
    }
  };
}

const streamOf = (topic: string): string => topic.split(".")[0]!;

/** @param anew whether one that is kept by another number of brokers is replaced */
async function makeStream(manager: JetStreamManager, name: string, replicas: number, anew: boolean): Promise<void> {
  const there = (await manager.streams.list().next()).find(({ config }) => config.name === name);
  if (there && (!anew || there.config.num_replicas === replicas)) return;
  // One that is kept elsewhere can't be moved while a broker is down.
  if (there) await manager.streams.delete(name);
  const placement = replicas === 1 ? { placement: { cluster: "", tags: [`nats-${streams.indexOf(name)}`] } } : {};
  await manager.streams.add({
    name,
    subjects: [`${name}.>`],
    num_replicas: replicas,
    max_bytes: 32 * 1024 * 1024,
    ...placement,
  });
}

async function makeConsumer(
  manager: JetStreamManager,
  client: JetStreamClient,
  topic: string,
  group: string,
): Promise<Consumer> {
  const stream = streamOf(topic);
  await manager.consumers.add(stream, {
    durable_name: group,
    filter_subject: topic,
    ack_policy: AckPolicy.Explicit,
    ack_wait: ackWithinMs * 1e6,
    max_ack_pending: 5_000,
  });
  return client.consumers.get(stream, group);
}

async function follow(client: JetStreamClient, topic: string, hear: (text: string) => void): Promise<void> {
  const consumer = await client.consumers.get(streamOf(topic), {
    filter_subjects: topic,
    deliver_policy: DeliverPolicy.New,
  });
  await consumer.consume({ callback: (message) => hear(message.string()) });
}
