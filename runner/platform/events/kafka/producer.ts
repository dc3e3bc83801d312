import { ProduceAcks } from "@platformatic/kafka";
import { produceV7 } from "@platformatic/kafka/apis";
import { time } from "../../../core/index.ts";
import type { OnPublished, PublishedEvent } from "../event-log.ts";
import type { Cluster } from "./cluster.ts";
import { requestTimeoutMs } from "./connections.ts";
import { errorName, failureOf, reasonOf } from "./errors.ts";

interface Pending extends Required<Omit<PublishedEvent, "timeoutMs">> {
  readonly deadlineMs: number;
  readonly done: OnPublished;
}

/** Where a partition's events go. */
interface Route {
  readonly leader: number;
  /** When the first request was sent that the leader has neither acknowledged nor refused. */
  waitingSinceMs?: number | undefined;
}

interface Routed {
  readonly event: Pending;
  readonly route: Route;
}

/** The default `request.timeout.ms` of Apache's producer and of librdkafka. */
const defaultLeaderTimeoutMs = 30_000;
/** At high rates, events share a request to their leader this often: CPU time goes by requests, not by events. */
const batchEveryMs = 25;
/** Well below the brokers' default `message.max.bytes`. */
const maxBatchChars = 250_000;

/**
 * Sends each event once, with `acks=all`. Each leader has its own queue, so one that hangs holds up no other.
 *
 * @param leaderTimeoutMs how long it stays with a leader that doesn't answer. Real producers don't look for another
 *   before their request times out, so following the election at once would measure a shorter outage than theirs.
 */
export function createProducer(
  cluster: Cluster,
  leaderTimeoutMs = defaultLeaderTimeoutMs,
): (event: PublishedEvent, done: OnPublished) => void {
  const { clock, connections } = cluster;
  const queues = new Map<string, Routed[]>();
  const routes = new Map<string, Route>();

  const leaderOf = ({ topic, partition }: Pending): number =>
    cluster.topic(topic)?.partitions[partition]?.leaderId ?? -1;

  function routeOf(event: Pending): Route {
    const key = `${event.topic} ${event.partition}`;
    const [known, leader] = [routes.get(key), leaderOf(event)];
    const isWaiting = clock.now() < (known?.waitingSinceMs ?? -Infinity) + leaderTimeoutMs;
    if (known?.leader !== leader && !isWaiting) routes.set(key, { leader });
    return routes.get(key)!;
  }

  function noteIfStale({ event, route: { leader } }: Routed): void {
    if ([leader, -1].includes(leaderOf(event))) return;
    event.onStaleLeader(
      `broker ${leader} was replaced as a leader of ${event.topic}, but producers wait up to ${time(leaderTimeoutMs)} for its answer; if yours have another request.timeout.ms, set events.kafka.requestTimeout`,
    );
  }

  function enqueue(event: Pending): void {
    const { topic, partition, done } = event;
    const routed = { event, route: routeOf(event) };
    const { leader } = routed.route;
    if (!cluster.brokers.has(leader)) {
      cluster.noteFailure();
      return done("unreachable", `partition ${partition} of ${topic} has no leader`);
    }
    const channel = `produce ${topic} ${leader}`;
    if (queues.has(channel)) return void queues.get(channel)!.push(routed);
    queues.set(channel, [routed]);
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

  async function send(batch: readonly Routed[], leader: number, channel: string): Promise<void> {
    const timeoutMs = Math.ceil(batch.reduce((ms, { event }) => Math.max(ms, event.deadlineMs), 0) - clock.now());
    const records = batch.map(({ event: { topic, partition, key, text } }) => ({
      topic,
      partition,
      key: Buffer.from(key),
      value: Buffer.from(text),
    }));
    for (const { route } of batch) route.waitingSinceMs ??= clock.now();
    let codes: Map<number, number>;
    try {
      const to = { channel, timeoutMs, ...cluster.brokers.get(leader)! };
      const response = await connections.send(to, [produceV7.api], ProduceAcks.ALL, timeoutMs, records, {});
      // It is a boolean only with acks=0.
      const { responses } = response as produceV7.ProduceResponse;
      codes = new Map(responses[0]!.partitionResponses.map(({ index, errorCode }) => [index, errorCode]));
    } catch (error) {
      cluster.noteFailure();
      const [why, message] = [failureOf(error), reasonOf(error)];
      // An established connection doesn't notice that its host has become unreachable.
      const isSilent = why === "timeout" || (why === "unreachable" && !message.includes("ECONNREFUSED"));
      for (const routed of batch) {
        if (isSilent) noteIfStale(routed);
        else routed.route.waitingSinceMs = undefined;
        routed.event.done(why, message);
      }
      return;
    }
    for (const routed of batch) {
      const { topic, partition, done } = routed.event;
      const name = errorName(codes.get(partition) ?? -1);
      const isSilent = name === "REQUEST_TIMED_OUT";
      if (isSilent) noteIfStale(routed);
      else routed.route.waitingSinceMs = undefined;
      if (codes.get(partition) === 0) done();
      else {
        cluster.noteFailure();
        done(isSilent ? "timeout" : "refused", `${name} for partition ${partition} of ${topic}`);
      }
    }
  }

  return ({ topic, key, text, partition = 0, timeoutMs = requestTimeoutMs, onStaleLeader = () => {} }, done) => {
    const event = { topic, key, text, partition, deadlineMs: clock.now() + timeoutMs, onStaleLeader, done };
    if (cluster.topic(topic)) return enqueue(event);
    cluster.track(topic).then(
      ({ errorCode }) => (errorCode === 0 ? enqueue(event) : event.done("refused", errorName(errorCode))),
      (error: unknown) => event.done(failureOf(error), reasonOf(error)),
    );
  };
}

/** Fails the events whose time ran out in the queue. */
function takeBatch(queue: Routed[], nowMs: number): Routed[] {
  let count = 1;
  for (let chars = queue[0]!.event.text.length; count < queue.length; count += 1)
    if ((chars += queue[count]!.event.text.length) > maxBatchChars) break;
  const taken = queue.splice(0, count);
  for (const { event } of taken) if (event.deadlineMs <= nowMs) event.done("timeout");
  return taken.filter(({ event }) => event.deadlineMs > nowMs);
}
