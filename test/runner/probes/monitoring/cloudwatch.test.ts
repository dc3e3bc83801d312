import assert from "node:assert/strict";
import cloudwatch from "../../../../runner/probes/monitoring/cloudwatch/cloudwatch.ts";
import { minuteMs, monitoredBy, type Reply } from "./sample-monitoring.ts";
import { sampleAws } from "../../sample-platform.ts";

const onLogs = (ScheduleExpression: string) => ({
  QueryResultsToEvaluate: 3,
  ScheduledQueryConfiguration: { ScheduleConfiguration: { ScheduleExpression, StartTimeOffset: 360 } },
});

describe("probe cloudwatch", () => {
  let alarms: Record<string, { children?: string[]; [member: string]: unknown }>;
  /** Keyed by how many minutes ago the period began. */
  let points: Record<number, number>;
  let instead: Reply | undefined;
  let hasLogAlarms: boolean;
  beforeEach(() => {
    hasLogAlarms = true;
    alarms = { errors: { StateValue: "OK", Period: 60, EvaluationPeriods: 3 } };
    points = {};
    instead = undefined;
  });

  /** Follows the API reference, with the smallest possible pages. */
  const service = monitoredBy(
    cloudwatch,
    (endpoint) => ({
      aws: {
        ...sampleAws,
        endpoint,
        credentials: { accessKeyId: "id", secretAccessKey: "secret-key" },
      },
    }),
    ({ headers, body }) => {
      if (instead) return instead;
      const {
        AlarmNames = [],
        AlarmTypes = ["MetricAlarm"],
        ChildrenOfAlarmName,
        StartTime,
        EndTime,
        NextToken,
      } = JSON.parse(body) as {
        AlarmNames?: string[];
        AlarmTypes?: string[];
        ChildrenOfAlarmName?: string;
        StartTime: number;
        EndTime: number;
        NextToken?: string;
      };
      if (headers["x-amz-target"] === "GraniteServiceVersion20100801.GetMetricData") {
        if (!NextToken)
          return [
            200,
            {
              MetricDataResults: [{ Id: "m", StatusCode: "PartialData", Timestamps: [], Values: [] }],
              NextToken: "more",
            },
          ];
        const found = Object.entries(points)
          .map(([ago, value]) => ({ at: minuteMs / 1_000 - 60 * Number(ago), value }))
          .filter(({ at }) => at >= StartTime && at < EndTime);
        return [
          200,
          {
            MetricDataResults: [
              {
                Id: "m",
                StatusCode: "Complete",
                Timestamps: found.map(({ at }) => at),
                Values: found.map(({ value }) => value),
              },
            ],
          },
        ];
      }
      if (!hasLogAlarms && AlarmTypes.includes("LogAlarm"))
        return [400, { __type: "com.amazon.coral.validate#ValidationException", message: "no such alarm type" }];
      const typeOf = (name: string) =>
        alarms[name]!.children
          ? "CompositeAlarm"
          : alarms[name]!["QueryResultsToEvaluate"]
            ? "LogAlarm"
            : "MetricAlarm";
      const found = ChildrenOfAlarmName
        ? alarms[ChildrenOfAlarmName]!.children!.map((AlarmName) => ({ AlarmName }))
        : AlarmNames.filter((name) => alarms[name] && AlarmTypes.includes(typeOf(name))).map((AlarmName) => ({
            AlarmName,
            ...alarms[AlarmName],
          }));
      return [200, Object.groupBy(found, ({ AlarmName }) => `${typeOf(AlarmName)}s`)];
    },
  );
  const metric = { namespace: "Shop", name: "Latency", dimensions: { Service: "checkout" }, stat: "p99" };

  it("is bad while the alarm fires, and unknown unless it is OK on complete data", async () => {
    const { ask } = await service.open({ alarm: "errors" });
    assert.deepEqual(await ask(), { value: "good" });
    assert.match(service.requests()[0]!.headers.authorization!, /\/eu-west-1\/monitoring\/aws4_request/);
    for (const [now, value, why] of [
      [{ StateValue: "ALARM", EvaluationState: "PARTIAL_DATA" }, "bad", "is firing"],
      [{ StateValue: "INSUFFICIENT_DATA" }, "unknown", "has no data"],
      [{ StateValue: "OK", EvaluationState: "PARTIAL_DATA" }, "unknown", "is only partly evaluated (PARTIAL_DATA)"],
      [undefined, "unknown", "no longer exists"],
    ] as const) {
      alarms = now ? { errors: now } : {};
      assert.deepEqual(await ask(), { value, why: `alarm errors ${why}` });
    }
  });

  for (const [what, definition, delay, minutes] of [
    ["three one-minute periods", { Period: 60, EvaluationPeriods: 3 }, undefined, 2 + 3 + 1],
    [
      "five-minute math",
      { EvaluationPeriods: 2, Metrics: [{ Expression: "m1/m2" }, { MetricStat: { Period: 300 } }] },
      undefined,
      10 + 10 + 1,
    ],
    ["high resolution", { Period: 10, EvaluationPeriods: 2 }, "0s", 0.5],
    ["a wall-clock window", { Period: 60, EvaluationPeriods: 1, EvaluationWindow: { WallClockWindow: {} } }, "1m", 4],
    ["several days", { Period: 86_400, EvaluationPeriods: 2 }, "0s", 49 * 60],
    ["logs", onLogs("rate(1 minute)"), undefined, 2 + 6 + 3 + 1],
    ["logs with a schedule that is no rate", onLogs("cron(0 * * * ? *)"), "90m", 90],
    ["PromQL", { EvaluationInterval: 30 }, "3m", 3],
  ] as const) {
    it(`knows the lag of an alarm on ${what}`, async () => {
      alarms = { errors: { StateValue: "OK", ...definition } };
      assert.equal((await service.open({ alarm: "errors", delay })).delayMinutes, minutes);
    });
  }

  it("gives a composite alarm the lag of its slowest part, and is unknown while a part has no data", async () => {
    alarms = {
      ...alarms,
      all: { StateValue: "OK", children: ["errors", "inner"] },
      inner: { StateValue: "OK", children: ["all", "slow"] },
      slow: { StateValue: "ALARM", Period: 60, EvaluationPeriods: 10 },
    };
    const { ask, delayMinutes } = await service.open({ alarm: "all" });
    assert.deepEqual([delayMinutes, await ask()], [13, { value: "good" }]);
    alarms["slow"]!["StateValue"] = "INSUFFICIENT_DATA";
    assert.deepEqual(await ask(), { value: "unknown", why: "alarm slow has no data" });
  });

  it("counts a log alarm among the parts of a composite alarm", async () => {
    alarms["all"] = { StateValue: "OK", children: ["errors", "logs"] };
    alarms["logs"] = { StateValue: "OK", ...onLogs("rate(5 minutes)") };
    const { ask, delayMinutes } = await service.open({ alarm: "all", delay: "1m" });
    assert.deepEqual([delayMinutes, await ask()], [1 + 6 + 15 + 1, { value: "good" }]);
    alarms["logs"]["StateValue"] = "INSUFFICIENT_DATA";
    assert.deepEqual(await ask(), { value: "unknown", why: "alarm logs has no data" });
  });

  it("watches a metric alarm where CloudWatch has no log alarms", async () => {
    hasLogAlarms = false;
    const { ask } = await service.open({ alarm: "errors" });
    assert.deepEqual(await ask(), { value: "good" });
    assert.equal(service.requests().filter(({ body }) => body.includes("LogAlarm")).length, 1);
  });

  it("compares exactly the last complete period", async () => {
    const { ask, delayMinutes } = await service.open({ metric, is: "< 1" });
    assert.equal(delayMinutes, 4);
    assert.deepEqual((JSON.parse(service.requests()[0]!.body) as { MetricDataQueries: unknown }).MetricDataQueries, [
      {
        Id: "m",
        MetricStat: {
          Metric: { Namespace: "Shop", MetricName: "Latency", Dimensions: [{ Name: "Service", Value: "checkout" }] },
          Period: 60,
          Stat: "p99",
        },
      },
    ]);
    points = { 2: 0.1, 3: 5, 4: 0.1 };
    assert.deepEqual(await ask(), { value: "bad", why: "a value is not < 1", detail: { value: 5, labels: "Latency" } });
    points = { 2: 5, 3: 0.2, 4: 5 };
    assert.deepEqual(await ask(), { value: "good", detail: { value: 0.2 } });
    points = { 2: 0.1, 4: 0.1 };
    assert.deepEqual(await ask(), { value: "unknown", why: "no data" });
  });

  it("skips no period when its interval is longer than one", async () => {
    const { ask } = await service.open({ metric, is: "< 1", every: 120_000 });
    points = { 3: 0.1, 4: 5 };
    assert.equal((await ask()).value, "bad");
    points = { 4: 0.1 };
    assert.equal((await ask()).why, "no data");
  });

  it("is unknown on partial data", async () => {
    const { ask } = await service.open({ metric, is: "< 1" });
    instead = [
      200,
      { MetricDataResults: [{ StatusCode: "InternalError", Timestamps: [minuteMs / 1_000 - 180], Values: [0] }] },
    ];
    assert.deepEqual(await ask(), {
      value: "unknown",
      why: "CloudWatch can't be queried: its answer is incomplete (InternalError)",
    });
  });

  it("rejects an unworkable spec before anything is broken", async () => {
    const rejects = (spec: Record<string, unknown>, message: RegExp) =>
      assert.rejects(service.open(spec), { exitCode: 2, message });
    await rejects({ alarm: "erors" }, /^probe mine: CloudWatch has no alarm named erors/);
    for (const spec of [{}, { metric }, { alarm: "errors", is: "< 1" }, { alarm: "errors", metric, is: "< 1" }])
      await rejects(spec, /give either alarm, or metric and is/);
    alarms = { promql: { StateValue: "OK" } };
    await rejects({ alarm: "promql" }, /set delay/);
    instead = [400, { __type: "com.amazon.coral.service#AccessDeniedException", Message: "no" }];
    await rejects({ metric, is: "< 1" }, /^probe mine: AWS GetMetricData is not allowed/);
    instead = [400, { __type: "com.amazon.coral.validate#ValidationException", message: "the Stat is invalid" }];
    await rejects({ metric, is: "< 1" }, /CloudWatch rejects the request: the Stat is invalid/);
  });

  it("warns of an alarm that can stay OK without data", async () => {
    assert.deepEqual(await service.caveats({ alarm: "errors" }), []);
    alarms["errors"]!["TreatMissingData"] = "ignore";
    assert.deepEqual(await service.caveats({ alarm: "errors" }), [
      "relies on alarm errors, which can stay OK without data (TreatMissingData: ignore)",
    ]);
  });
});
