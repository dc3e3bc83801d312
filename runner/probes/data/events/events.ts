import { z } from "zod";
import { formatRate, positiveDuration, rate } from "../../../../scenarios/values.ts";
import { ExpectedError, matchesPattern, time } from "../../../core/index.ts";
import { defineProbe } from "../../../kinds/index.ts";
import { valueOfWindow, type EventLog, type World } from "../../../platform/index.ts";
import { EventFlow } from "./event-flow.ts";

const schema = z.strictObject({
  topic: z
    .string()
    .min(1)
    .describe("The topic to publish to (a subject in NATS); the environment must list it in `events.topics`"),
  readFrom: z
    .string()
    .min(1)
    .optional()
    .describe(
      "The topic to read back from, where a consumer publishes a message containing the id of each event. Defaults to `topic` itself",
    ),
  rate: rate.prefault("50/s").describe("The publishing rate, such as `50/s`; at least one event per `every`"),
  keys: z
    .int()
    .min(1)
    .max(10_000)
    .default(10)
    .describe(
      "How many keys the events rotate through. firedrill raises this number if the topic has more partitions. Events with the same key must stay in order",
    ),
  text: z
    .string()
    .includes("{id}", { error: "must contain {id}, which identifies the event" })
    .default('{"id":"{id}","key":"{key}"}')
    .describe("The body of each event, with `{id}` and `{key}` as placeholders"),
  overdueAfter: positiveDuration
    .prefault("2s")
    .describe(
      "Delivery is bad once an acknowledged event has been undelivered for this long. It stays bad until the event arrives or counts as lost. At a low `rate`, `overdueAfter` is raised to 2.5 times the interval between events",
    ),
  lostAfter: positiveDuration
    .prefault("10s")
    .describe(
      "How long to wait for an undelivered event before it can count as lost. The probe also waits this long at the end of the run",
    ),
  readTimeout: positiveDuration
    .optional()
    .describe("How long reading the topic again after the recovery may take; a minute by default"),
});
type Spec = z.output<typeof schema>;

const defaults = { everyMs: 100, timeoutMs: 2000 };
const defaultReadTimeoutMs = 60_000;

export default defineProbe<Spec>({
  summary: "publishes events and reads them back",
  description:
    "Publishing and delivery are measured separately, and the results for delivery are named `<probe>/delivery`. The SLOs `lossless` and `rpo` judge what the topic has after the recovery; `duplicates`, `ordered` and `latency` judge what arrived.",
  notes: [
    "Without `readFrom`, a duplicate means that the event is in the log twice. With `readFrom`, events go through your consumers, so an event that they duplicate or lose counts too.",
    "The probe never retries a publish, so it causes no duplicates itself. An unacknowledged event may or may not have been stored, so it never counts as missing or lost.",
    "With Kafka, it publishes with `acks=all` to every partition, and reads committed events only. It needs `Write` on `topic`, and `Read` on the topic that it reads.",
    "After the recovery it reads everything again. An acknowledged event counts as lost if it is missing although later events are there. With `readFrom`, an event is lost if it is missing although a later event with the same message key has arrived. If a partition can't be read, or retention or compaction has removed events, the SLOs `lossless` and `rpo` are inconclusive.",
    "The order of two events is checked only if the second was published after the first was acknowledged.",
    "`latency` is the time from publishing to delivery, `availability` covers publishing only, and `longestOutage` and `recoversWithin` cover both. A delivery outage begins when the first missing event should have arrived.",
  ],
  example: { topic: "drills.events", rate: "50/s" },
  schema,
  needs: ["events"],
  events: {
    rights: ({ topic, readFrom = topic }) => [
      { resource: "topic", name: topic, operation: "Write" },
      { resource: "topic", name: readFrom, operation: "Read" },
    ],
  },
  traits: {
    wording: {
      failed: "events were held up",
      still: "events were still held up",
      stalled: "events were held up",
      fine: "events kept flowing",
    },
  },
  followsEvents: true,
  sideEffect: () => "publishes events",
  footprint: (spec, _environment, takesMs) =>
    `up to ${Math.ceil((spec.rate * takesMs) / 1_000)} events at ${formatRate(spec.rate)}, to ${spec.topic}; its consumers get them, and firedrill does not remove them`,
  defaults,
  streamRate: (spec) => spec.rate,

  async preflight(spec, { world, name }) {
    check(spec, name, world);
    const { topic, readFrom = topic, readTimeout = defaultReadTimeoutMs } = spec;
    const { partitions, retention } = await describeTopics(spec, name, await world.events());
    const turnMs = (1_000 * partitions) / spec.rate;
    return {
      extraMs: readTimeout,
      caveats:
        partitions > 1 && turnMs > spec.overdueAfter
          ? [`reaches each of ${partitions} partitions only every ${time(turnMs)}, and can miss a shorter outage`]
          : [],
      warnings: retention
        ? [`can't prove that no event is lost, as the stream of ${readFrom} deletes them once they are consumed`]
        : [],
    };
  },

  async open(spec, context) {
    const { world, clock, run, name, timeoutMs } = context;
    const log = await world.events();
    check(spec, name, world);
    const { topic, readFrom = topic, text, keys, rate: perSecond, overdueAfter, lostAfter } = spec;
    const { partitions } = await describeTopics(spec, name, log);
    const noted = new Set<string>();
    const onStaleLeader = (note: string): void => {
      if (!noted.has(note)) context.note(note);
      noted.add(note);
    };
    const flow = new EventFlow({
      log: { publish: (event, done) => log.publish({ ...event, onStaleLeader }, done), inHand: () => log.inHand() },
      topic,
      text,
      keys: Math.max(keys, partitions),
      partitions,
      timeoutMs,
      clock,
      isConsumed: readFrom !== topic,
      prefix: `${run.id}.${name}.`,
      overdueMs: Math.max(overdueAfter, 2_500 / perSecond),
      lostMs: lostAfter,
      record: (fates) => context.events(fates),
    });
    const reader = await log.read(readFrom, (arrived) => flow.arrived(arrived));
    return {
      streams: [{ name: `${name}/delivery`, check: async () => flow.delivery() }],
      requests: [{ name, sender: flow.sender, perSecond, answerOf: (window) => valueOfWindow(window, 0) }],
      readBack: (stop) => flow.readBack(reader, spec.readTimeout ?? defaultReadTimeoutMs, stop),
      closeWaitMs: lostAfter,
      async close() {
        await flow.finish();
        await reader.stop();
      },
    };
  },
});

/** The partitions that it publishes to, and the retention of what it reads. @throws ExpectedError if it can't */
async function describeTopics({ topic, readFrom = topic }: Spec, name: string, log: EventLog) {
  const written = await log.describe(topic);
  const read = readFrom === topic ? written : await log.describe(readFrom);
  const denied = [
    ...(written.denied.includes("Write") ? [`Write on topic ${topic}`] : []),
    ...(read.denied.includes("Read") ? [`Read on topic ${readFrom}`] : []),
  ];
  if (denied.length > 0)
    throw ExpectedError.ofProbe(name, `Kafka's ACLs deny ${denied.join(" and ")}; allow it for firedrill's user`);
  if (read.retention === "workqueue")
    throw new ExpectedError(
      `probe ${name} would take events away from the work queue that holds ${readFrom}; set readFrom to a subject that its consumers publish to`,
    );
  return { partitions: written.partitions, retention: read.retention };
}

function check(
  { topic, rate: perSecond, every: everyMs = defaults.everyMs }: Spec & { every?: number | undefined },
  name: string,
  { environment }: Pick<World, "environment">,
): void {
  const { topics = [], maxRate = 0 } = environment.events ?? {};
  if (!topics.some((pattern) => matchesPattern(topic, pattern))) {
    const listed = topics.length === 0 ? "lists none" : `lists ${topics.join(", ")}`;
    throw new ExpectedError(
      `probe ${name} would publish to ${topic}, but environment ${environment.name} ${listed} in events.topics; add it there, or publish elsewhere`,
    );
  }
  if (perSecond > maxRate)
    throw new ExpectedError(
      `probe ${name} would publish ${perSecond}/s, but events.maxRate of environment ${environment.name} is ${maxRate}/s; lower the rate, or raise the limit`,
    );
  if (perSecond * everyMs < 1_000) {
    const reason = `every is ${everyMs}ms, and ${perSecond}/s is less than one event per window; set every to ${Math.ceil(1_000 / perSecond)}ms or more, or raise the rate`;
    throw ExpectedError.ofProbe(name, reason);
  }
}
