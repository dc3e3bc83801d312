import assert from "node:assert/strict";
import { hasInstanceStore } from "../../runner/platform/aws/instance-store.ts";
import { connectSsm } from "../../runner/platform/aws/ssm.ts";
import { plainHooks } from "../runner/platform/aws/hooks.ts";
import { afterTest } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { createAccount, useMoto, zones } from "./moto.ts";

describe("AWS's clients, against moto", () => {
  const moto = useMoto();
  const { signal } = new AbortController();
  const connect = () => {
    const world = worldFor({ aws: moto.aws });
    afterTest(() => world.close());
    return world;
  };
  const metric = { Namespace: "Shop", MetricName: "Errors" };
  const createAlarm = () =>
    moto.boto3("cloudwatch", "put_metric_alarm", {
      ...metric,
      AlarmName: "errors",
      Statistic: "Sum",
      Period: 60,
      EvaluationPeriods: 3,
      Threshold: 1,
      ComparisonOperator: "GreaterThanThreshold",
    });

  it("knows which instance types have instance store, as moto's copy of AWS's catalogue does", async () => {
    type Types = { InstanceTypes: { InstanceType: string; InstanceStorageSupported: boolean }[] };
    const { InstanceTypes } = await moto.boto3<Types>("ec2", "describe_instance_types");
    assert.ok(InstanceTypes.length > 1_000);
    const wrong = InstanceTypes.filter((one) => hasInstanceStore(one.InstanceType) !== one.InstanceStorageSupported);
    assert.deepEqual(
      wrong.map((one) => one.InstanceType),
      [],
    );
  });

  it("reads CloudWatch's alarms and metrics", async () => {
    await createAlarm();
    await moto.boto3("cloudwatch", "set_alarm_state", {
      AlarmName: "errors",
      StateValue: "ALARM",
      StateReason: "test",
    });
    const atMs = Date.UTC(2026, 0, 1);
    const MetricData = [{ MetricName: "Errors", Value: 2.5, Timestamp: new Date(atMs + 5_000) }];
    await moto.boto3("cloudwatch", "put_metric_data", { Namespace: "Shop", MetricData });
    const cloudWatch = await connect().cloudWatch();
    assert.partialDeepStrictEqual(await cloudWatch.alarms(["errors"], signal), [
      { name: "errors", state: "ALARM", window: { periodMs: 60_000, periods: 3 } },
    ]);
    const range = { fromMs: atMs, toMs: atMs + 60_000, periodMs: 60_000 };
    assert.deepEqual(
      await cloudWatch.points({ namespace: "Shop", name: "Errors", dimensions: {}, stat: "Sum" }, range, signal),
      [{ labels: "Errors", value: 2.5, atMs }],
    );
  });

  it("leaves a web ACL as it was after adding and removing a rule", async () => {
    const VisibilityConfig = { SampledRequestsEnabled: true, CloudWatchMetricsEnabled: false, MetricName: "web" };
    const ByteMatchStatement = {
      SearchString: "/größe",
      FieldToMatch: { UriPath: {} },
      TextTransformations: [{ Priority: 0, Type: "NONE" }],
      PositionalConstraint: "EXACTLY",
    };
    const Rules = [
      { Name: "theirs", Priority: 0, Statement: { ByteMatchStatement }, Action: { Block: {} }, VisibilityConfig },
    ];
    const named = { Name: "web", Scope: "REGIONAL" };
    await moto.boto3("wafv2", "create_web_acl", { ...named, DefaultAction: { Allow: {} }, VisibilityConfig, Rules });
    const waf = await connect().waf();
    const acl = (await waf.acls())[0]!;
    const read = async () =>
      (await moto.boto3<{ WebACL: object }>("wafv2", "get_web_acl", { ...named, Id: acl.id })).WebACL;
    const before = await read();
    await waf.addRule(acl, { name: "ours", header: "x-mark", value: "yes", tags: { "firedrill:run": "1" } });
    assert.partialDeepStrictEqual(await read(), {
      Rules: [{ Name: "theirs" }, { Statement: { ByteMatchStatement: { SearchString: btoa("yes") } } }],
    });
    assert.equal(await waf.removeRule(acl, "ours"), true);
    assert.deepEqual(await read(), before);
  });

  it("reads a machine's role, and runs a command through Systems Manager", async () => {
    const trust = { Version: "2012-10-17", Statement: [] };
    await moto.boto3("iam", "create_role", { RoleName: "app", AssumeRolePolicyDocument: JSON.stringify(trust) });
    await moto.boto3("iam", "create_instance_profile", { InstanceProfileName: "app" });
    await moto.boto3("iam", "add_role_to_instance_profile", { InstanceProfileName: "app", RoleName: "app" });
    const world = connect();
    const iam = await world.iam();
    assert.deepEqual(await iam.machineRole("app"), { name: "app", trust, inline: {}, attached: {} });
    assert.equal(await iam.machineRole("none"), undefined);
    const ssm = await connectSsm(moto.aws, plainHooks());
    afterTest(() => ssm.close());
    assert.deepEqual(await ssm.run("i-12345678", "true"), { exitCode: 0, output: "" });
    assert.partialDeepStrictEqual(await moto.boto3("ssm", "list_commands"), {
      Commands: [{ Parameters: { commands: ["true"] } }],
    });
  });

  it("finds an EKS cluster with its tags", async () => {
    const { cluster } = await moto.boto3<{ cluster: { arn: string; endpoint: string } }>("eks", "create_cluster", {
      name: "staging",
      roleArn: "arn:aws:iam::123456789012:role/eks",
      resourcesVpcConfig: {},
      tags: { team: "shop" },
    });
    const eks = await connect().eks();
    assert.partialDeepStrictEqual(await eks.cluster("staging"), { arn: cluster.arn, tags: { team: "shop" } });
    assert.equal(await eks.cluster("stagign"), undefined);
  });

  it("terminates the machine of one zone, and sees its group replace it", async () => {
    const { instances } = await createAccount(moto);
    const user = moto.newUser();
    const drill = user.drill({
      probes: { capacity: { kind: "asg-capacity" } },
      baseline: { for: "1s", within: "30s" },
      faults: [{ id: "kill", kind: "instance-terminate", select: { role: "app", zone: zones[0] } }],
      slos: [{ name: "the group refills", probe: "capacity", recoversWithin: "30s" }],
      limits: { zones: 1, instances: 1 },
      recovery: { timeout: "40s", stableFor: "1s" },
    });
    await user.expectExit(0, "run", drill, "--env", "env.yaml", "--yes");
    const { Reservations } = await moto.boto3<{ Reservations: { Instances: [{ State: { Name: string } }] }[] }>(
      "ec2",
      "describe_instances",
      { InstanceIds: instances },
    );
    assert.deepEqual(
      Reservations.map(({ Instances }) => Instances[0].State.Name),
      ["terminated", "running", "running"],
    );
  });
});
