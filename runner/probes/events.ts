import { z } from "zod";
import { positiveDuration, rate } from "../../scenarios/values.ts";
import { ExpectedError, matchesPattern } from "../core/index.ts";
import { defineProbe } from "../kinds/index.ts";
import { valueOfWindow, type World } from "../platform/index.ts";
import { EventFlow } from "./event-flow/event-flow.ts";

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
    .describe("How many keys the events rotate through; events with the same key must stay in order"),
  text: z
    .string()
    .includes("{id}", { error: "must contain {id}, which identifies the event" })
    .default('{"id":"{id}","key":"{key}"}')
    .describe("The body of each event, with `{id}` and `{key}` as placeholders"),
  overdueAfter: positiveDuration
    .prefault("2s")
    .describe("Delivery is bad while an acknowledged event is later than this but not yet lost"),
  lostAfter: positiveDuration
    .prefault("10s")
    .describe("An acknowledged event that has not arrived after this long is lost; the run waits this long at its end"),
});
type Spec = z.output<typeof schema>;

const defaults = { everyMs: 100, timeoutMs: 2000 };

/** Does every published event arrive, once, in order and on time? */
export default defineProbe<Spec>({
  summary: "publishes events and reads them back",
  description:
    "Publishing is one stream, and `<probe>/delivery` another. The SLOs `lossless`, `duplicates`, `ordered` and `latency` judge what arrived.",
  example: { topic: "drills.events", rate: "50/s" },
  schema,
  selects: [],
  permissions: { iam: [] },
  needs: ["events"],
  followsEvents: true,
  changes: () => "publishes events",
  defaults,

  suits(spec, { world, name }) {
    check(spec, name, world);
  },

  async open(spec, context) {
    const { world, clock, run, name } = context;
    const log = await world.events();
    check(spec, name, world);
    const { topic, readFrom = topic, text, keys, rate: perSecond, overdueAfter, lostAfter } = spec;
    const flow = new EventFlow({
      log,
      topic,
      text,
      keys,
      clock,
      isConsumed: readFrom !== topic,
      prefix: `${run.id}.${name}.`,
      overdueMs: Math.max(overdueAfter, 2_500 / perSecond),
      lostMs: lostAfter,
      record: (fates) => context.events(fates),
    });
    const stopReading = await log.read(readFrom, (arrived) => flow.arrived(arrived));
    return {
      streams: [{ name: `${name}/delivery`, ask: async () => flow.delivery() }],
      requests: [{ name, sender: flow.sender, perSecond, answerOf: (window) => valueOfWindow(window, 0) }],
      async close() {
        await flow.finish();
        await stopReading();
      },
    };
  },
});

/** @throws ExpectedError when the environment doesn't allow it, or some windows would have no event */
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
  if (perSecond * everyMs < 1_000)
    throw new ExpectedError(
      `probe ${name}: every is ${everyMs}ms, and ${perSecond}/s is less than one event per window; set every to ${Math.ceil(1_000 / perSecond)}ms or more, or raise the rate`,
    );
}
