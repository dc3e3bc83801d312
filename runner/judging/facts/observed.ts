import { z } from "zod";
import { counts, list, number, text } from "../../core/index.ts";
import { comparedSchema } from "../../journal/index.ts";
import { bar, endless, instant, recorded, stretch } from "./fact.ts";

// The parts of a report that are figures only: they need no words.

const summary = { p50: endless, p99: endless, "p99.9": endless.optional(), max: endless };
export const latencySummary = z.object(summary).describe("Latency in milliseconds");
const latencySlice = z.object({ atMs: instant.describe("The middle of the slice"), ...summary });
const requestCounts = {
  ok: number,
  failed: counts.describe("By kind of failure"),
  unknown: number.describe("Not sent, or not heard"),
};
const requestSlice = z.object({
  atMs: instant.describe("The middle of the slice"),
  forMs: number,
  ...requestCounts,
  buckets: counts.describe(
    "The latencies of those that succeeded, by upper bound in milliseconds; each bound is 10^0.1 times the one below",
  ),
});
const requestFigures = {
  latency: latencySummary.nullable().describe("Of all that succeeded; null if none did"),
  slices: list(requestSlice),
};

const outage = z
  .object({
    start: bar,
    end: bar.nullable().describe("Null if it hadn't ended when the run did"),
    length: bar,
    lengthMs: endless.describe("The best single figure for its length"),
    why: recorded.describe("The most frequent reason"),
  })
  .describe("From the last good answer before it to the first one after");

const stream = z.object({
  name: text,
  good: number.describe("Answers; for a probe that counts requests, requests"),
  bad: number,
  unknown: number,
  segments: list(z.object({ ...stretch, value: z.enum(["good", "bad", "unknown"]), why: recorded })).describe(
    "Its answers over time, with equal neighbours joined",
  ),
  outages: list(outage),
  latency: list(latencySlice).describe("Of good answers, in slices of at least one second"),
  requests: z
    .object({ lateMs: number.describe("The longest that firedrill was late in sending one"), ...requestFigures })
    .optional(),
  reasons: list(z.object({ why: recorded, count: number })).describe("Of bad and unknown answers, most frequent first"),
});

export const probeSchema = z.object({
  name: text,
  kind: text,
  everyMs: number,
  stands: text.optional().describe("Where a probe sends its requests from"),
  streams: list(stream),
});

export const loadSchema = z.object({
  load: text,
  endpoint: text,
  ...requestCounts,
  ...requestFigures,
  latencies: list(latencySlice),
  copiedTo: text.optional().describe("For the copies that a shadow sends, their target"),
  shadow: comparedSchema
    .extend({ to: text })
    .optional()
    .describe("For requests that were copied, how the answers compared"),
});

export const lifeSchema = z.object({
  name: text,
  zone: text.describe("For a pod, its node"),
  kind: z.enum(["pod", "node"]).optional().describe("Left out for an instance"),
  segments: list(z.object({ ...stretch, state: text, instanceId: text })),
});

export type JudgedProbe = z.output<typeof probeSchema>;
export type JudgedStream = z.output<typeof stream>;
export type Outage = z.output<typeof outage>;
export type LatencySlice = z.output<typeof latencySlice>;
export type RequestSlice = z.output<typeof requestSlice>;
export type JudgedLoad = z.output<typeof loadSchema>;
export type InstanceLife = z.output<typeof lifeSchema>;
