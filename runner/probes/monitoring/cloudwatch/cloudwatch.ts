import { z } from "zod";
import { meant } from "../../../../scenarios/nearest.ts";
import { duration, positiveDuration } from "../../../../scenarios/values.ts";
import { ExpectedError, type Answer } from "../../../core/index.ts";
import { defineProbe } from "../../../kinds/index.ts";
import { QueryRefused, type Alarm, type CloudWatchClient } from "../../../platform/index.ts";
import { comparisonSchema, latestPeriods, monitoring, type Question } from "../queries/monitoring.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const highResolutionMs = [1_000, 5_000, 10_000, 20_000, 30_000];
const defaults = { everyMs: 10_000, timeoutMs: 10_000 };

const schema = z.strictObject({
  alarm: z.string().min(1).max(255).optional().describe("The name of a metric, log or composite alarm"),
  metric: z
    .strictObject({
      namespace: z.string().min(1).describe("Its namespace, such as `AWS/ApplicationELB`"),
      name: z.string().min(1).describe("Its name, such as `TargetResponseTime`"),
      dimensions: z.record(z.string(), z.string()).default({}).describe("All of its dimensions"),
      stat: z.string().min(1).describe("The statistic, such as `Average`, `Sum` or `p99`"),
      period: positiveDuration
        .refine((ms) => ms % minuteMs === 0 || highResolutionMs.includes(ms), {
          error: "give whole minutes, or 1s, 5s, 10s, 20s or 30s for a high-resolution metric",
        })
        .default(minuteMs)
        .describe("The period that each value covers"),
    })
    .optional()
    .describe("A metric to compare with `is`, instead of an alarm"),
  is: comparisonSchema.optional(),
  delay: duration
    .optional()
    .describe("How long data takes to reach CloudWatch; defaults to 2m, and 10m for periods of 5m or more"),
});
type Spec = z.output<typeof schema>;

export default defineProbe<Spec>({
  summary: "watches a CloudWatch alarm, or compares a metric",
  description:
    "The result is good while the alarm is `OK`, or while the metric satisfies `is`. A metric without data is unknown.",
  notes: [
    "`ALARM` is bad. `INSUFFICIENT_DATA` is unknown. `OK` also counts as unknown if CloudWatch evaluated only part of the data, or if one alarm of a composite has no data. The SLO `firesWithin` tests how soon the alarm fires. It treats every state other than `ALARM` as not firing, and makes no allowance for CloudWatch's delay.",
    "The lag is how long an event on the platform can take to show in the result. With the defaults, it is 4m for a metric, and 6m for an alarm on three periods of 1m. The lag of a log alarm depends on how often its query runs, and on the query's time range. A composite alarm has the longest lag of its parts. For PromQL alarms, and log alarms on a cron schedule, firedrill can't work out the lag, so set `delay` to the whole lag that you expect.",
    "CloudWatch charges for reading metrics.",
  ],
  example: { alarm: "checkout-errors" },
  schema,
  permissions: { iam: ["cloudwatch:DescribeAlarms", "cloudwatch:GetMetricData"] },
  defaults,
  traits: { provesEffect: true },
  alertKey: "alarm",
  ...monitoring<Spec>(
    "CloudWatch",
    async ({ alarm, metric, is, delay, every: everyMs = defaults.everyMs }, asking, signal) => {
      const cloudWatch = await asking.world.cloudWatch();
      if (alarm !== undefined && !metric && is === undefined)
        return {
          ...(asking.expectsAlert
            ? expectAlarm(cloudWatch, alarm)
            : await watchAlarm(cloudWatch, alarm, delay, signal)),
          awsCalls: { service: "monitoring", action: "DescribeAlarms", perCheck: 1 },
        };
      if (alarm !== undefined || !metric || is === undefined)
        throw ExpectedError.ofProbe(asking.name, "give either alarm, or metric and is");
      const { period: periodMs } = metric;
      return latestPeriods({ is, periodMs, everyMs, arrivalMs: delay ?? arrivalMs(periodMs) }, asking, (range, stop) =>
        cloudWatch.points(metric, { ...range, periodMs }, stop),
      );
    },
  ),
});

/** One-minute metrics become available after about two minutes, five-minute metrics after up to ten. */
function arrivalMs(periodMs: number): number {
  return (periodMs < 5 * minuteMs ? 2 : 10) * minuteMs;
}

async function readAlarm(cloudWatch: CloudWatchClient, name: string, signal: AbortSignal): Promise<Alarm> {
  const [alarm] = await cloudWatch.alarms([name], signal);
  if (alarm) return alarm;
  // The credentials may only be allowed to read certain alarms.
  const hint = meant(name, await cloudWatch.alarmNames(signal).catch(() => []));
  throw new QueryRefused(`CloudWatch has no alarm named ${name} in this account and region${hint ? `; ${hint}` : ""}`);
}

/** An alarm whose metric stops with the service never gets to `ALARM`, which is what `firesWithin` is there to find. */
function expectAlarm(cloudWatch: CloudWatchClient, name: string): Question {
  return {
    async check(signal) {
      const answer = answerOf([name], [await readAlarm(cloudWatch, name, signal)]);
      return answer.value === "unknown" ? { ...answer, value: "good" } : answer;
    },
  };
}

async function watchAlarm(
  cloudWatch: CloudWatchClient,
  name: string,
  delay: number | undefined,
  signal: AbortSignal,
): Promise<Question> {
  const family = [await readAlarm(cloudWatch, name, signal)];
  // The loop also visits what it appends. Rules may refer to each other in a cycle.
  for (const one of family) {
    if (!one.isComposite) continue;
    const children = (await cloudWatch.childrenOf(one.name, signal)).filter(
      (child) => !family.some((known) => known.name === child),
    );
    family.push(...(await cloudWatch.alarms(children, signal)));
  }
  const names = family.map((one) => one.name);
  const sources = family.length === 1 ? family : family.filter(({ isComposite }) => !isComposite);
  return {
    delayMs: Math.max(0, ...sources.map((one) => delayOf(one, delay))),
    caveats: sources
      .filter(({ treatMissingData }) => ["notBreaching", "ignore"].includes(treatMissingData))
      .map(
        (one) =>
          `relies on alarm ${one.name}, which can stay OK without data (TreatMissingData: ${one.treatMissingData})`,
      ),
    check: async (stop) => answerOf(names, await cloudWatch.alarms(names, stop)),
  };
}

/** The time for its data to arrive, fill the whole window and be evaluated. */
function delayOf({ name, window }: Alarm, delay: number | undefined): number {
  if (!window) {
    if (delay === undefined)
      throw new QueryRefused(
        `alarm ${name} has no periods from which to work out its lag; set delay to the longest time it takes to change state`,
      );
    return delay;
  }
  const { periodMs, periods, slides, lookBackMs = 0 } = window;
  const windowMs = periodMs * periods;
  const evaluatedEveryMs = windowMs > 24 * hourMs ? hourMs : periodMs < minuteMs ? 10_000 : minuteMs;
  return (delay ?? arrivalMs(periodMs)) + lookBackMs + windowMs + (slides ? 0 : periodMs) + evaluatedEveryMs;
}

/** @param names the alarm itself, then its children: a composite alarm is `OK` even while they have no data */
function answerOf(names: readonly string[], alarms: readonly Alarm[]): Answer {
  const byName = new Map(alarms.map((one) => [one.name, one]));
  if (byName.get(names[0]!)?.state === "ALARM") return { value: "bad", why: `alarm ${names[0]} is firing` };
  for (const name of names) {
    const one = byName.get(name);
    if (!one) return { value: "unknown", why: `alarm ${name} no longer exists` };
    if (one.trouble !== undefined)
      return { value: "unknown", why: `alarm ${name} is only partly evaluated (${one.trouble})` };
    if (one.state !== "OK" && one.state !== "ALARM") return { value: "unknown", why: `alarm ${name} has no data` };
  }
  return { value: "good" };
}
