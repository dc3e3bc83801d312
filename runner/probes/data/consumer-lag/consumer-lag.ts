import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { ExpectedError, messageOf } from "../../../core/index.ts";
import { defineProbe, type ProbeContext } from "../../../kinds/index.ts";
import type { Backlog } from "../../../platform/index.ts";

/** Twice the interval at which Kafka's consumers commit by default. */
const defaultStalledAfterMs = 10_000;

export default defineProbe<{
  topic: string;
  groups: string[];
  atMost: number;
  timesBaseline?: number;
  stalledAfter?: number;
}>({
  summary: "watches how many events consumers have not processed yet",
  description:
    "A backlog above `atMost` is an outage: `recoversWithin` says how long it may last. A consumer group that has stopped processing events (see `stalledAfter`) doesn't count as recovered, however small its backlog is. With Kafka, a group must have committed an offset in the topic. In a partition where it has committed none, all events count as backlog.",
  example: { topic: "payments.made", groups: ["ledger"] },
  schema: z.strictObject({
    topic: z.string().min(1).describe("The consumed topic (a subject in NATS)"),
    groups: z
      .array(z.string().min(1))
      .min(1)
      .describe("The consumer groups (durable consumers in NATS); each is measured separately"),
    atMost: z
      .int()
      .min(0)
      .default(100)
      .describe("A group is lagging if more events than this are waiting or being processed"),
    timesBaseline: z
      .number()
      .min(1)
      .optional()
      .describe(
        "Raises `atMost` to this multiple of the group's largest backlog in the steady state. Use it for Kafka consumers that commit every few seconds, whose backlog grows until each commit. This setting only applies if the backlog has dropped to less than half of its peak at some point in the steady state. A backlog that only grows is never accepted as normal",
      ),
    stalledAfter: positiveDuration
      .optional()
      .describe(
        "A group has stalled if events wait in a partition for this long and the group processes none of them. The default is 10s. Make it longer than the time between commits. A single waiting event is not a stall, and neither is a backlog that hasn't moved since the run began. The run lasts `stalledAfter` longer, so that a late stall is seen",
      ),
  }),
  needs: ["events"],
  events: {
    rights: ({ topic, groups }) => [
      { resource: "topic", name: topic, operation: "Describe" },
      ...groups.map((name) => ({ resource: "group", name, operation: "Describe", topic }) as const),
    ],
  },
  defaults: { everyMs: 500, timeoutMs: 2000 },
  traits: {
    wording: { failed: "consumers were behind", still: "consumers were still behind", stalled: "consumers stalled" },
    provesEffect: true,
  },

  async preflight({ topic, groups, stalledAfter = defaultStalledAfterMs }, { world }) {
    const log = await world.events();
    for (const group of groups)
      await log.backlog(topic, group).catch((error: unknown) => {
        if (error instanceof ExpectedError) throw error;
        throw new ExpectedError(`the backlog of ${group} can't be read: ${messageOf(error)}`, undefined, {
          cause: error,
        });
      });
    return { settleMs: stalledAfter };
  },

  async open({ topic, groups, atMost, timesBaseline, stalledAfter = defaultStalledAfterMs }, context) {
    const { world, name } = context;
    const log = await world.events();
    let isBaseline = true;
    const peaks = new Map<string, { backlog: number; hasFallen: boolean }>();
    const limitFor = (group: string, backlog: number): number => {
      const peak = peaks.get(group) ?? { backlog, hasFallen: false };
      if (isBaseline) {
        peak.hasFallen ||= backlog < peak.backlog / 2;
        peak.backlog = Math.max(peak.backlog, backlog);
        peaks.set(group, peak);
      }
      // A backlog that only grows is no baseline.
      return timesBaseline !== undefined && peak.hasFallen ? Math.max(atMost, timesBaseline * peak.backlog) : atMost;
    };
    const stallChecks = new Map(groups.map((group) => [group, stallCheck(stalledAfter, context)]));
    return {
      endBaseline: () => void (isBaseline = false),
      streams: groups.map((group) => ({
        name: groups.length === 1 ? name : `${name}/${group}`,
        // The figure comes from the brokers: their silence says nothing about the group.
        indirect: true,
        settleMs: stalledAfter,
        async check() {
          let partitions: readonly Backlog[];
          try {
            partitions = await log.backlog(topic, group);
          } catch (error) {
            // An expected error is an answer from the brokers: the topic or the group is gone.
            return { value: error instanceof ExpectedError ? "bad" : "unknown", why: messageOf(error) };
          }
          const backlog = partitions.reduce((sum, { waiting }) => sum + waiting, 0);
          const isStalled = stallChecks.get(group)!(partitions, isBaseline);
          const detail = { backlog };
          if (backlog > limitFor(group, backlog))
            return { value: "bad", why: "events are waiting to be processed", detail };
          if (!isStalled) return { value: "good", ...(backlog > 0 ? { detail } : {}) };
          const why = `no progress for ${formatDuration(stalledAfter)}, though events are waiting`;
          return { value: "good", inProgress: true, why, detail };
        },
      })),
      close: async () => {},
    };
  },
});

interface Progress {
  position: number;
  advancedMs: number;
  /** Since when events have waited without any progress. */
  sinceMs: number;
  /** So many may wait for good: a transaction's marker, or old events in a partition that has always been idle. */
  tolerated: number;
}

/** Returns a function that takes each reading of a group, and tells whether it is stuck in some partition. */
function stallCheck(stalledAfterMs: number, context: Pick<ProbeContext, "clock" | "hit">) {
  const known: Progress[] = [];
  let [hits, hitMs, usualMs] = [0, -Infinity, 0];
  return (partitions: readonly Backlog[], isBaseline: boolean): boolean => {
    const nowMs = context.clock.now();
    if (isBaseline || context.hit().length !== hits) [hits, hitMs] = [context.hit().length, nowMs];
    let isStalled = false;
    for (const [index, { waiting, position }] of partitions.entries()) {
      const own = (known[index] ??= { position, advancedMs: nowMs, sinceMs: nowMs, tolerated: Math.max(1, waiting) });
      if (position > own.position) {
        if (isBaseline) usualMs = Math.max(usualMs, nowMs - own.sinceMs);
        Object.assign(own, { advancedMs: nowMs, sinceMs: nowMs, tolerated: 1 });
      }
      own.position = position;
      if (waiting <= own.tolerated) own.sinceMs = nowMs;
      // A group that rarely commits gets its usual time, once it has shown that it outlived the fault.
      const limitMs = own.advancedMs > hitMs + stalledAfterMs ? Math.max(stalledAfterMs, 2 * usualMs) : stalledAfterMs;
      isStalled ||= !isBaseline && nowMs - own.sinceMs > limitMs;
    }
    return isStalled;
  };
}
