import { z } from "zod";
import { ExpectedError, matchesPattern, Refused } from "../../../core/index.ts";
import { defineFault, inventoryRules, pickWorkloads, workloadSelects, workloadTarget } from "../../../kinds/index.ts";
import { requireWorkloads } from "../../kubernetes/objects/pods.ts";

export default defineFault({
  name: "event-poison",
  summary: "publishes events that their consumers can't process",
  description:
    "They stay in the log. The environment has to list the topic in `events.topics`, and as `topic/<name>` under `allowLoss`.",
  example: { topic: "orders.placed", select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({
    topic: z
      .string()
      .min(1)
      .optional()
      .describe(
        "The topic to publish to (a subject in NATS); defaults to the first one in `events.topics` without a wildcard",
      ),
    text: z.string().default('{"this is": "no event').describe("The body of each event"),
    count: z.int().min(1).max(1_000).default(1).describe("How many to publish"),
  }),
  selects: workloadSelects,
  needs: ["kubernetes", "events"],
  events: {
    rights({ topic }, environment) {
      const name = topic ?? environment?.events?.topics?.find((one) => !one.includes("*"));
      return name === undefined ? [] : [{ resource: "topic", name, operation: "Write" }];
    },
  },
  permissions: { rbac: inventoryRules },
  wording: { clause: "{targets} {was|were} given input that {it|they} can't process" },
  isSelfVerifying: true,

  prepare(spec, context) {
    const picked = pickWorkloads(spec, context);
    const { environment } = context.world;
    const topics = environment.events?.topics ?? [];
    const { topic = topics.find((one) => !one.includes("*")) ?? "", count } = spec;
    const what = count === 1 ? "an event" : `${count} events`;
    context.plan({
      targets: picked.map((one) => ({ ...workloadTarget(one, 0), survives: true })),
      says: `publish ${what} to ${topic} that ${picked.map(({ ref }) => ref).join(", ")} can't process (not undone: events stay in the log)`,
      how: `${what} on ${topic}, where ${count === 1 ? "it stays" : "they stay"}`,
      unobservable: "the brokers have the event, but only its consumers know how they handled it",
    });
    if (!topics.some((pattern) => matchesPattern(topic, pattern)))
      context.refuse(
        `${topic === "" ? "no topic is given" : `it would publish to ${topic}`}, and environment ${environment.name} lists ${topics.join(", ") || "none"} in events.topics`,
      );
    else
      context.plan({
        damage: [
          { loss: `topic/${topic}`, says: `malformed events stay in ${topic}, and can block each of its consumers` },
        ],
      });
    return { topic };
  },

  async preflight(_settings, { world, state: { topic } }) {
    const { denied } = await (await world.events()).describe(topic);
    if (denied.includes("Write")) throw new Refused([`these credentials may not write to topic ${topic}`]);
  },

  async inject({ text, count }, { world, targets, state: { topic }, strike, signal }) {
    await requireWorkloads(targets, world, signal);
    const log = await world.events();
    const publish = async (): Promise<void> => {
      const why = await new Promise<string | undefined>((resolve) =>
        log.publish({ topic, key: "0", text }, (kind, message) => resolve(message || kind)),
      );
      if (why !== undefined) throw new ExpectedError(`the event was not published to ${topic}: ${why}`);
    };
    await strike(
      targets.map(({ id }) => id),
      async () => {
        for (let n = 0; n < count; n += 1) await publish();
      },
    );
  },
});
