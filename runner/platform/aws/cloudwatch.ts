import type {
  AlarmType,
  DescribeAlarmsInput,
  DescribeAlarmsOutput,
  LogAlarm,
  MetricAlarm,
} from "@aws-sdk/client-cloudwatch";
import { messageOf } from "../../core/index.ts";
import { codeOf, isDenied } from "./api.ts";
import type { AwsEnvironment } from "./link.ts";
import { batchesOf } from "./list-limits.ts";
import { allPages, openService, type AwsHooks } from "./sdk.ts";
import type { Point, TimeRange } from "../monitoring/index.ts";
import { QueryRefused } from "../network.ts";

interface CloudWatchMetric {
  readonly namespace: string;
  readonly name: string;
  readonly dimensions: Readonly<Record<string, string>>;
  readonly stat: string;
}

export interface Alarm {
  readonly name: string;
  /** `OK`, `ALARM` or `INSUFFICIENT_DATA`. */
  readonly state: string;
  /** Set while CloudWatch can't evaluate it properly, such as `PARTIAL_DATA`. */
  readonly trouble: string | undefined;
  /** `missing`, `breaching`, `notBreaching` or `ignore`. */
  readonly treatMissingData: string;
  readonly isComposite: boolean;
  /** What it evaluates; undefined for composite and PromQL alarms, which have no periods. */
  readonly window: AlarmWindow | undefined;
}

interface AlarmWindow {
  /** Of a log alarm: the time between two queries. */
  readonly periodMs: number;
  readonly periods: number;
  readonly slides: boolean;
  /** Of a log alarm: how far back each query reads. */
  readonly lookBackMs?: number;
}

/** Every call throws QueryRefused when CloudWatch rejects its arguments or we lack the permission. */
export interface CloudWatchClient {
  /** One point for each period that has data, dated by the start of the period. */
  points(
    metric: CloudWatchMetric,
    range: TimeRange & { readonly periodMs: number },
    signal: AbortSignal,
  ): Promise<Point[]>;
  /** Metric, log and composite alarms. Names that don't exist are left out. */
  alarms(names: readonly string[], signal: AbortSignal): Promise<Alarm[]>;
  /** The first page of names, to suggest one: an account may have thousands. */
  alarmNames(signal: AbortSignal): Promise<string[]>;
  childrenOf(name: string, signal: AbortSignal): Promise<string[]>;
  /** The metric alarms that invoke this action when they fire. */
  triggersOf(arn: string, signal: AbortSignal): Promise<{ name: string; firesAbove: boolean }[]>;
  close(): void;
}

/** The most alarms that the service returns in one response. */
const pageSize = 100;

const unitsMs: Readonly<Record<string, number>> = { minute: 60_000, hour: 3_600_000, day: 86_400_000 };

export async function connectCloudWatch(aws: AwsEnvironment, hooks: AwsHooks): Promise<CloudWatchClient> {
  const sdk = await import("@aws-sdk/client-cloudwatch");
  const { send, close } = await openService(sdk.CloudWatchClient, "monitoring", aws, hooks);
  const describe = (input: DescribeAlarmsInput, signal: AbortSignal) =>
    send(new sdk.DescribeAlarmsCommand(input), signal);

  // Without AlarmTypes, only metric alarms are returned. An endpoint that has no log alarms may reject their type.
  const olderTypes: AlarmType[] = ["MetricAlarm", "CompositeAlarm"];
  let types: AlarmType[] = [...olderTypes, "LogAlarm"];
  const describeAllTypes: typeof describe = async (input, signal) => {
    try {
      return await describe({ ...input, AlarmTypes: types }, signal);
    } catch (error) {
      if (!isInvalid(error)) throw error;
      const page = await describe({ ...input, AlarmTypes: olderTypes }, signal);
      types = olderTypes;
      return page;
    }
  };
  return {
    points({ namespace, name, dimensions, stat }, { fromMs, toMs, periodMs }, signal) {
      const Metric = {
        Namespace: namespace,
        MetricName: name,
        Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
      };
      const input = {
        MetricDataQueries: [{ Id: "m", MetricStat: { Metric, Period: periodMs / 1_000, Stat: stat } }],
        StartTime: new Date(fromMs),
        EndTime: new Date(toMs),
      };
      return allPages(async (NextToken) => {
        const command = new sdk.GetMetricDataCommand({ ...input, NextToken });
        const { MetricDataResults = [], NextToken: next } = await send(command, signal).catch(rethrow);
        const found = MetricDataResults.flatMap(({ StatusCode, Timestamps = [], Values = [] }) => {
          if (StatusCode === "Forbidden")
            throw new QueryRefused(`CloudWatch does not let these credentials read ${namespace} ${name}`);
          if (StatusCode !== "Complete" && !next) throw new Error(`its answer is incomplete (${StatusCode})`);
          return Values.map((value, index) => ({ labels: name, value, atMs: Timestamps[index]!.getTime() }));
        });
        return [found, next];
      });
    },
    async alarms(names, signal) {
      const found: Alarm[] = [];
      for (const AlarmNames of batchesOf("cloudwatch alarm names", names))
        found.push(...(await allAlarms((NextToken) => describeAllTypes({ AlarmNames, NextToken }, signal))));
      return found;
    },
    async alarmNames(signal) {
      const page = await describeAllTypes({ MaxRecords: pageSize }, signal).catch(rethrow);
      return alarmsIn(page).map(({ name }) => name);
    },
    childrenOf: async (ChildrenOfAlarmName, signal) =>
      (await allAlarms((NextToken) => describe({ ChildrenOfAlarmName, NextToken }, signal))).map(({ name }) => name),
    triggersOf: (arn, signal) =>
      allPages(async (NextToken) => {
        const page = await describe({ ActionPrefix: arn, NextToken }, signal).catch(rethrow);
        const triggers = (page.MetricAlarms ?? [])
          .filter(({ ActionsEnabled, AlarmActions }) => ActionsEnabled !== false && AlarmActions?.includes(arn))
          .map(({ AlarmName = "", ComparisonOperator = "" }) => ({
            name: AlarmName,
            firesAbove: ComparisonOperator.startsWith("Greater"),
          }));
        return [triggers, page.NextToken];
      }),
    close,
  };
}

function allAlarms(describe: (token: string | undefined) => Promise<DescribeAlarmsOutput>): Promise<Alarm[]> {
  return allPages(async (token) => {
    const page = await describe(token).catch(rethrow);
    return [alarmsIn(page), page.NextToken];
  });
}

function alarmsIn({ MetricAlarms = [], LogAlarms = [], CompositeAlarms = [] }: DescribeAlarmsOutput): Alarm[] {
  return [
    ...MetricAlarms.map((one) => toAlarm(one, metricWindow(one))),
    ...LogAlarms.map((one) => toAlarm(one, logWindow(one))),
    ...CompositeAlarms.map((one) => ({ ...toAlarm(one, undefined), isComposite: true })),
  ];
}

function toAlarm(alarm: MetricAlarm | LogAlarm, window: AlarmWindow | undefined): Alarm {
  return {
    name: alarm.AlarmName ?? "",
    state: alarm.StateValue ?? "INSUFFICIENT_DATA",
    trouble: alarm.EvaluationState,
    treatMissingData: alarm.TreatMissingData ?? "missing",
    isComposite: false,
    window,
  };
}

function metricWindow(alarm: MetricAlarm): AlarmWindow | undefined {
  const { Period = 0, EvaluationPeriods: periods = 1, EvaluationWindow, Metrics = [] } = alarm;
  // An alarm on a math expression has its periods in its metrics.
  const periodMs = 1_000 * Math.max(Period, ...Metrics.map((one) => one.Period ?? one.MetricStat?.Period ?? 0));
  return periodMs > 0 ? { periodMs, periods, slides: !EvaluationWindow?.WallClockWindow } : undefined;
}

function logWindow(alarm: LogAlarm): AlarmWindow | undefined {
  const schedule = alarm.ScheduledQueryConfiguration?.ScheduleConfiguration;
  const [, count, unit] = /^rate\((\d+) (minute|hour|day)s?\)$/.exec(schedule?.ScheduleExpression ?? "") ?? [];
  if (unit === undefined) return undefined;
  const periodMs = Number(count) * unitsMs[unit]!;
  const lookBackMs = schedule?.StartTimeOffset === undefined ? periodMs : schedule.StartTimeOffset * 1_000;
  return { periodMs, periods: alarm.QueryResultsToEvaluate ?? 1, slides: true, lookBackMs };
}

function isInvalid(error: unknown): boolean {
  return /^(Validation|InvalidParameter|MissingRequiredParameter|MissingParameter)/.test(codeOf(error));
}

function rethrow(error: unknown): never {
  if (isDenied(error)) throw new QueryRefused(messageOf(error), { cause: error });
  if (isInvalid(error)) throw new QueryRefused(`CloudWatch rejects the request: ${messageOf(error)}`, { cause: error });
  throw error;
}
