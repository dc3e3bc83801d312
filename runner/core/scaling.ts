/** The state of an autoscaler and of what it scales, whether that is a workload or an Auto Scaling Group. */
import { z } from "zod";
import { flag, list, number, text } from "./shapes.ts";

/** Each can cause those after it: pods that never come keep the metric high, which leads to the maximum. */
export const scalingObstacles = [
  "paused",
  "no-target",
  "ambiguous-selector",
  "scale-up-disabled",
  "no-resource-request",
  "no-metric",
  "fallback",
  "quota",
  "pods-refused",
  "no-node-fits",
  "kept-connections",
  "at-maximum",
  "held-back",
  "unread-metric",
] as const;

export const scalingObstacleSchema = z.object({
  code: z.enum(scalingObstacles),
  detail: text.optional().describe("The platform's own words, or the figures that show it"),
});

export const scalingReadingSchema = z.object({
  metric: z
    .object({ name: text, value: number, target: number, unit: text.optional() })
    .optional()
    .describe("The one that is highest, relative to its target"),
  isAboveTarget: flag.describe("By more than the autoscaler tolerates"),
  desired: number,
  ready: number,
  min: number.optional(),
  max: number,
  replicas: number.optional().describe("The size that the workload is set to"),
  scaledBy: text.optional().describe("The field manager that set it, if the API says"),
  scalingTo: number.optional().describe("The autoscaler reports that it has just raised the size to this"),
  pending: number.optional().describe("Pods for which the scheduler has found no node"),
  terminating: number.optional(),
  nodes: number.optional().describe("The cluster's ready nodes, if they may be read"),
  newNodes: list(text).optional().describe("The nodes of its pods that were added during the run"),
  obstacles: list(scalingObstacleSchema),
});

export const scaledSchema = z.object({
  target: text.describe("Such as deployment/web, or the name of a group"),
  namespace: text.optional().describe("Left out for a group"),
  autoscaler: text.describe("Such as hpa/web, scaledobject/web, or the names of a group's policies"),
});

export type ScalingObstacle = z.output<typeof scalingObstacleSchema>;
export type ScalingReading = z.output<typeof scalingReadingSchema>;
export type Scaled = z.output<typeof scaledSchema>;

/** Whether it has all that it wants, or can't get more. Pods without a node may still get one. */
export function isAtRest({ isAboveTarget, desired, ready, max, terminating, obstacles }: ScalingReading): boolean {
  if (terminating) return false;
  if (obstacles.some(({ code }) => code === "quota")) return true;
  const isStopped = desired >= max || obstacles.some(({ code }) => code !== "held-back");
  return ready === desired && (!isAboveTarget || isStopped);
}
