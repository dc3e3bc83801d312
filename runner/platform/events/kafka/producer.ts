import { ProduceAcks, produceV7 } from "@platformatic/kafka";
import type { OnPublished, PublishedEvent } from "../event-log.ts";
import type { Cluster } from "./cluster.ts";
import { requestTimeoutMs } from "./connections.ts";
import { errorName, failureOf, reasonOf } from "./errors.ts";

interface Pending extends Required<Omit<PublishedEvent, "timeoutMs">> {
  readonly deadlineMs: number;
  readonly done: OnPublished;
}

/** At high rates, events share a request to their leader this often: CPU time goes by requests, not by events. */
const batchEveryMs = 10;
/** Well below the brokers' default `message.max.bytes`. */
const maxBatchChars = 250_000;

/** Sends each event once, with `acks=all`. Each leader has its own queue, so one that hangs holds up no other. */
export function createProducer(cluster: Cluster): (event: PublishedEvent, done: OnPublished) => void {
  const { clock, connections } = cluster;
  const queues = new Map<string, Pending[]>();

  function enqueue(event: Pending): void {
    const { topic, partition, done } = event;
    const leader = cluster.topic(topic)?.partitions[partition]?.leaderId ?? -1;
    if (!cluster.brokers.has(leader)) {
      cluster.noteFailure();
      return done("unreachable", `partition ${partition} of ${topic} has no leader`);
    }
    const channel = `produce ${topic} ${leader}`;
    if (queues.has(channel)) return void queues.get(channel)!.push(event);
    queues.set(channel, [event]);
    drain(leader, channel).catch((error: unknown) => event.done("error", reasonOf(error)));
  }

  async function drain(leader: number, channel: string): Promise<void> {
    const queue = queues.get(channel)!;
    while (queue.length > 0) {
      const startMs = clock.now();
      const batch = takeBatch(queue, startMs);
      if (batch.length > 0) await send(batch, leader, channel);
      await clock.sleep(startMs + batchEveryMs - clock.now());
    }
    queues.delete(channel);
  }

  async function send(batch: readonly Pending[], leader: number, channel: string): Promise<void> {
    const timeoutMs = Math.ceil(batch.reduce((ms, { deadlineMs }) => Math.max(ms, deadlineMs), 0) - clock.now());
    const records = batch.map(({ topic, partition, key, text }) => ({
      topic,
      partition,
      key: Buffer.from(key),
      value: Buffer.from(text),
    }));
    let codes: Map<number, number>;
    try {
      const to = { ...cluster.brokers.get(leader)!, channel, timeoutMs };
      const response = await connections.send(to, [produceV7.api], ProduceAcks.ALL, timeoutMs, records, {});
      // It is a boolean only with acks=0.
      const { responses } = response as produceV7.ProduceResponse;
      codes = new Map(responses[0]!.partitionResponses.map(({ index, errorCode }) => [index, errorCode]));
    } catch (error) {
      cluster.noteFailure();
      const [why, message] = [failureOf(error), reasonOf(error)];
      for (const { done } of batch) done(why, message);
      return;
    }
    for (const { topic, partition, done } of batch) {
      if (codes.get(partition) === 0) done();
      else {
        cluster.noteFailure();
        const name = errorName(codes.get(partition) ?? -1);
        done(name === "REQUEST_TIMED_OUT" ? "timeout" : "refused", `${name} for partition ${partition} of ${topic}`);
      }
    }
  }

  return ({ topic, key, text, partition = 0, timeoutMs = requestTimeoutMs }, done) => {
    const event = { topic, key, text, partition, deadlineMs: clock.now() + timeoutMs, done };
    if (cluster.topic(topic)) return enqueue(event);
    cluster.track(topic).then(
      ({ errorCode }) => (errorCode === 0 ? enqueue(event) : event.done("refused", errorName(errorCode))),
      (error: unknown) => event.done(failureOf(error), reasonOf(error)),
    );
  };
}

/** Fails the events whose time ran out in the queue. */
function takeBatch(queue: Pending[], nowMs: number): Pending[] {
  let count = 1;
  for (let chars = queue[0]!.text.length; count < queue.length; count += 1)
    if ((chars += queue[count]!.text.length) > maxBatchChars) break;
  const taken = queue.splice(0, count);
  for (const { deadlineMs, done } of taken) if (deadlineMs <= nowMs) done("timeout");
  return taken.filter(({ deadlineMs }) => deadlineMs > nowMs);
}
