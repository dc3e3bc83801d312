import { z } from "zod";
import {
  list,
  number,
  scaledSchema,
  scalingObstacleSchema,
  scalingReadingSchema,
  surgeSchema,
  text,
} from "../../core/index.ts";
import { bar, instant } from "./run.ts";

export const sentSurgeSchema = surgeSchema
  .extend({ fromMs: instant, scheduled: number, sent: number })
  .describe("The rise of a probe's rate: its schedule, and how many requests were due and sent meanwhile");

export const scalingSchema = scaledSchema.extend({
  probe: text,
  fault: text.describe("What its steps in `waterfall` count from: the surge, or else the first fault"),
  outcome: z
    .enum(["scaled", "stopped", "not-ready", "no-reaction", "not-needed", "minimum-restored", "scaled-by-others"])
    .describe(
      "stopped: by `stoppedBy`; not-ready: it asked for more, and none became ready; no-reaction: it asked for no more, though its metric was high or the load wasn't carried; not-needed: autoscaling wasn't tested; minimum-restored: it only enforced its minimum; scaled-by-others: see `intervention`",
    ),
  before: number.describe("How many were desired before the fault"),
  peakDesired: number,
  peakReady: number,
  max: number,
  peakMetric: scalingReadingSchema.shape.metric.describe("The highest value of its metric"),
  stoppedBy: scalingObstacleSchema.optional().describe("What was still in its way when the fault ended"),
  delayedBy: scalingObstacleSchema.optional().describe("What was in its way for a time"),
  intervention: z
    .object({ raised: z.enum(["replicas", "minimum", "maximum"]), to: number, by: text.optional() })
    .optional()
    .describe("What somebody other than the autoscaler raised during the fault"),
  scaledBack: bar.optional().describe("When it was back at its size from before, with no pod still terminating"),
  stages: list(z.object({ stage: text, tookMs: number })).describe("Its steps in `waterfall`, summed over all rounds"),
  rounds: number.optional().describe("How many rounds of scaling `stages` covers"),
  readings: list(scalingReadingSchema.extend({ atMs: instant })).describe("Its state at each change"),
});
export type ScalingFacts = z.output<typeof scalingSchema>;
