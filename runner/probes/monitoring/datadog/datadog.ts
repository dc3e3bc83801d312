import { z } from "zod";
import { parseDuration } from "../../../../scenarios/duration.ts";
import { duration, positiveDuration } from "../../../../scenarios/values.ts";
import { ExpectedError, type Answer } from "../../../core/index.ts";
import { defineProbe } from "../../../kinds/index.ts";
import { QueryRefused, type DatadogClient } from "../../../platform/index.ts";
import {
  comparisonSchema,
  latestPeriods,
  missingSeriesSchema,
  monitoring,
  notEvaluated,
  type Asking,
} from "../queries/monitoring.ts";
import { keys } from "../../../environment/index.ts";

const minuteMs = 60_000;
const dayMs = 24 * 60 * minuteMs;
const defaults = { everyMs: 10_000, timeoutMs: 10_000 };

const schema = z.strictObject({
  monitor: z.int().min(1).optional().describe("The ID of a monitor"),
  warn: z.enum(["good", "bad"]).default("good").describe("How a monitor in the `Warn` state counts"),
  query: z
    .string()
    .min(1)
    .optional()
    .describe("A metrics query to compare with `is`, instead of a monitor")
    .register(keys, { is: "plain" }),
  is: comparisonSchema.optional(),
  period: positiveDuration
    .refine((ms) => ms % 1_000 === 0, { error: "give whole seconds" })
    .optional()
    .describe(
      "The longest time between two points of the query; defaults to 1m, or the query's `rollup` if that is longer",
    ),
  delay: duration
    .optional()
    .describe(
      "How long data takes to reach Datadog; defaults to 1m, and 20m for metrics of AWS, Azure, GCP, Alibaba Cloud and Cloudflare",
    ),
  missingSeries: missingSeriesSchema,
});
type Spec = z.output<typeof schema>;

export default defineProbe<Spec>({
  summary: "watches a Datadog monitor, or compares a query",
  description:
    "The result is good while the monitor is `OK`, or while every point of the query satisfies `is`. A query without data is unknown.",
  notes: [
    "`Alert` is bad, even while muted. `No Data`, `Unknown`, `Skipped`, `Ignored`, drafts and an exhausted rate limit are unknown. For an SLO with `firesWithin`, `No Data` and drafts count as not firing, and the lag described below doesn't apply.",
    "The lag is how long an event on the platform can take to show in the result. With the defaults, it is 3m for a query, and 7m for a monitor on `last_5m`. A composite monitor has the longest lag of its parts. For service checks and synthetic tests, firedrill can't work out the lag, so set `delay`.",
  ],
  example: { monitor: 12_345_678 },
  schema,
  needs: ["datadog"],
  defaults,
  alertKey: "monitor",
  address: (_spec, { datadog }) => datadog?.url,
  traits: { provesEffect: true },
  ...monitoring<Spec>(
    "Datadog",
    async (
      { monitor, warn, query, is, period, delay, missingSeries, every: everyMs = defaults.everyMs },
      asking,
      signal,
    ) => {
      const datadog = await asking.world.datadog();
      if (monitor !== undefined && query === undefined && is === undefined && period === undefined) {
        return {
          ...(!asking.expectsAlert && (await limitsOf(datadog, monitor, delay, signal))),
          check: async (stop) => answerOf(monitor, (await datadog.monitor(monitor, stop)).state, warn, asking),
        };
      }
      if (monitor !== undefined || query === undefined || is === undefined)
        throw ExpectedError.ofProbe(asking.name, "give either monitor, or query and is");
      const rollupsMs = [...query.matchAll(/\.rollup\((?:\s*\w+\s*,)?\s*(\d+)/g)].map(
        ([, seconds]) => 1_000 * Number(seconds),
      );
      const periodMs = Math.max(period ?? minuteMs, ...rollupsMs);
      return latestPeriods(
        { is, periodMs, everyMs, missingSeries, arrivalMs: delay ?? arrivalMs(query) },
        asking,
        (range, stop) => datadog.points(query, range, stop),
      );
    },
  ),
});

/** Agents send their data within a minute. Cloud providers are polled, which Datadog says takes up to 20 minutes. */
function arrivalMs(query: string): number {
  return (/(?<![\w.])(aws|azure|gcp|alibabacloud|cloudflare)\.[\w.]+\s*\{/.test(query) ? 20 : 1) * minuteMs;
}

/** Its delay is the time for its data to arrive, fill the whole window and be evaluated. */
async function limitsOf(
  datadog: DatadogClient,
  id: number,
  delay: number | undefined,
  signal: AbortSignal,
): Promise<{ delayMs: number; caveats: string[] }> {
  const { type, query, evaluationDelayMs, isScheduled, hidesNoData } = await datadog.monitor(id, signal);
  // Its query consists of the IDs of other monitors, none of which can be a composite.
  if (type === "composite") {
    const parts = await Promise.all(
      (query.match(/\d+/g) ?? []).map((part) => limitsOf(datadog, Number(part), delay, signal)),
    );
    return {
      delayMs: Math.max(...parts.map(({ delayMs }) => delayMs)),
      caveats: [...new Set(parts.flatMap(({ caveats }) => caveats))],
    };
  }
  const caveats = hidesNoData ? [`relies on monitor ${id}, which can stay OK without data (${hidesNoData})`] : [];
  const [, ofMetric, ofEvents] = /\blast_(\w+)|\.last\(["'](\w+)["']\)/.exec(query) ?? [];
  const windowMs = parseDuration(ofMetric ?? ofEvents ?? "");
  if (windowMs === undefined || isScheduled) {
    if (delay === undefined)
      throw new QueryRefused(
        `monitor ${id} has no rolling window from which to work out its lag; set delay to the longest time it takes to change state`,
      );
    return { delayMs: delay, caveats };
  }
  const evaluatedEveryMs = (windowMs < dayMs ? 1 : windowMs < 2 * dayMs ? 10 : 30) * minuteMs;
  return { delayMs: Math.max(evaluationDelayMs, delay ?? arrivalMs(query)) + windowMs + evaluatedEveryMs, caveats };
}

function answerOf(id: number, state: string, warn: Spec["warn"], asking: Asking): Answer {
  const why = `monitor ${id} is in the state ${state}`;
  if (state === "No Data" || state === "Draft") return notEvaluated(why, asking);
  const value = state === "OK" ? "good" : state === "Alert" ? "bad" : state === "Warn" ? warn : "unknown";
  return value === "good" ? { value } : { value, why };
}
