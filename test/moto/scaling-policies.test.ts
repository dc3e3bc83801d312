// moto evaluates no alarms and invokes no actions, so these tests set the alarm and execute the policy.
import assert from "node:assert/strict";
import { eventually } from "../eventually.ts";
import type { Raw } from "../raw.ts";
import { verdictText } from "../verdict-text.ts";
import { createAccount, useMoto } from "./moto.ts";
import { startService, surgeDrill } from "./surged-service.ts";

describe("a group's scaling policies, against moto", () => {
  const moto = useMoto();
  const { boto3 } = moto;
  const group = { AutoScalingGroupName: "app" };
  const adding = (ScalingAdjustment: number) => ({
    PolicyType: "SimpleScaling",
    AdjustmentType: "ChangeInCapacity",
    ScalingAdjustment,
  });
  const tracking = {
    PolicyType: "TargetTrackingScaling",
    TargetTrackingConfiguration: {
      PredefinedMetricSpecification: { PredefinedMetricType: "ASGAverageCPUUtilization" },
      TargetValue: 60,
    },
  };
  const setAlarm = (AlarmName: string, StateValue: string) =>
    boto3("cloudwatch", "set_alarm_state", { AlarmName, StateValue, StateReason: "a test" });

  /** The alarm `low` fires, as it does for any idle group. */
  async function addPolicy(PolicyName: string, policy: object, ...alarms: ("high" | "low")[]): Promise<void> {
    await boto3("autoscaling", "put_scaling_policy", { ...group, PolicyName, ...policy });
    const { ScalingPolicies } = await boto3<Raw>("autoscaling", "describe_policies", {
      ...group,
      PolicyNames: [PolicyName],
    });
    for (const AlarmName of alarms) {
      await boto3("cloudwatch", "put_metric_alarm", {
        AlarmName,
        AlarmActions: [ScalingPolicies[0].PolicyARN],
        ActionsEnabled: true,
        Namespace: "AWS/EC2",
        MetricName: "CPUUtilization",
        Statistic: "Average",
        Period: 60,
        EvaluationPeriods: 1,
        Threshold: 60,
        ComparisonOperator: AlarmName === "high" ? "GreaterThanThreshold" : "LessThanThreshold",
      });
      await setAlarm(AlarmName, AlarmName === "high" ? "OK" : "ALARM");
    }
  }

  async function startSurge(capacity: number, withinSeconds: number) {
    const service = await startService(capacity);
    const user = moto.newUser();
    const running = user.start(
      "run",
      user.drill(surgeDrill(service.url, { role: "app" }, withinSeconds)),
      "--env",
      "env.yaml",
      "--yes",
    );
    await Promise.race([
      eventually("the surge", () => service.rate() > 10, 100_000),
      running.ended.then(({ stdout, stderr }) => assert.fail(stdout + stderr)),
    ]);
    const ended = async (expected: number) => {
      const { code, stdout } = await running.ended;
      assert.equal(code, expected, stdout);
      if (process.env["FIREDRILL_TEST_SHOW"]) console.log(stdout);
      const { verdict, scaling } = user.runs.report();
      return { told: verdictText(verdict), ...scaling![0]! };
    };
    return { service, user, ended };
  }

  beforeEach(() => createAccount(moto));

  it("holds once a policy has added machines, and shows the steps", async () => {
    await addPolicy("out", adding(2), "high");
    await addPolicy("out-again", adding(-1), "low");
    const { service, user, ended } = await startSurge(8, 25);
    const recorded = (text: string) => eventually(text, () => user.runs.journal().includes(text));
    await setAlarm("high", "ALARM");
    await recorded('"isAboveTarget":true');
    await boto3("autoscaling", "execute_policy", { ...group, PolicyName: "out" });
    // The last step is only shown if requests go on failing once the machines are in service.
    await eventually("later failures", () => /"ready":5(?:[^]*?"b","5xx"){3}/.test(user.runs.journal()));
    service.capacity = 20;
    await setAlarm("high", "OK");
    const { told, autoscaler, stages } = await ended(0);
    assert.match(told, /Recovery: the autoscaler scaled app from 3 to 5 machines/);
    assert.equal(autoscaler, "policy out");
    assert.deepEqual(
      stages.map(({ stage }) => stage),
      ["metric rose", "autoscaler decided", "machine in service", "load carried"],
    );
  });

  it("names the maximum", async () => {
    await addPolicy("cpu", tracking, "high", "low");
    await boto3("autoscaling", "update_auto_scaling_group", { ...group, MaxSize: 3 });
    const { ended } = await startSurge(8, 5);
    await setAlarm("high", "ALARM");
    assert.match((await ended(1)).told, /at its maximum of 3/);
  });

  it("names an alarm without data", async () => {
    const StepAdjustments = [{ MetricIntervalLowerBound: 0, ScalingAdjustment: 1 }];
    await addPolicy(
      "steps",
      { PolicyType: "StepScaling", AdjustmentType: "ChangeInCapacity", StepAdjustments },
      "high",
    );
    await setAlarm("high", "INSUFFICIENT_DATA");
    const { ended } = await startSurge(8, 5);
    assert.match((await ended(1)).told, /no metric.*alarm high has insufficient data/);
  });

  it("says that autoscaling wasn't tested if only the alarm for scaling in fires", async () => {
    await addPolicy("cpu", tracking, "high", "low");
    const { ended } = await startSurge(100, 5);
    assert.match((await ended(0)).told, /Not tested: autoscaling, as /);
  });

  it("doesn't plan for a group that can only shrink", async () => {
    await addPolicy("in", adding(-1), "low");
    const user = moto.newUser();
    const drill = user.drill(surgeDrill((await startService(8)).url, { names: ["app"] }, 5));
    assert.match(
      (await user.expectExit(2, "plan", drill, "--env", "env.yaml")).stderr,
      /no alarm makes group app grow/,
    );
  });
});
