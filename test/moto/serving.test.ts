import assert from "node:assert/strict";
import { createService } from "./account.ts";
import { createAccount, useMoto, zones } from "./moto.ts";

describe("what machines serve, against moto", () => {
  const moto = useMoto();
  const { boto3 } = moto;
  const [zone] = zones;
  const power = { id: "power", kind: "zone-power-loss", machines: "stop", select: { role: "app", zone } };

  async function balancedAccount(...names: string[]) {
    const account = await createAccount(moto);
    const { LoadBalancers } = await boto3<{ LoadBalancers: [{ LoadBalancerArn: string }] }>(
      "elbv2",
      "create_load_balancer",
      { Name: "front", Subnets: account.subnets },
    );
    // targets-healthy sends health checks of its own, which moto then gets.
    const port = Number(new URL(moto.aws.endpoint).port);
    const arns: string[] = [];
    for (const [index, Name] of names.entries()) {
      const listener = { Protocol: "HTTP", Port: 80 + index };
      const {
        TargetGroups: [{ TargetGroupArn }],
      } = await boto3<{ TargetGroups: [{ TargetGroupArn: string }] }>("elbv2", "create_target_group", {
        ...listener,
        Port: port,
        Name,
        VpcId: account.vpc,
        TargetType: Name === "web" ? "instance" : "ip",
      });
      await boto3("elbv2", "create_listener", {
        ...listener,
        LoadBalancerArn: LoadBalancers[0].LoadBalancerArn,
        DefaultActions: [{ Type: "forward", TargetGroupArn }],
      });
      arns.push(TargetGroupArn);
    }
    return { ...account, arns, port };
  }

  async function healthyIn(TargetGroupArn: string): Promise<number> {
    type Answer = { TargetHealthDescriptions: { TargetHealth: { State: string } }[] };
    const { TargetHealthDescriptions } = await boto3<Answer>("elbv2", "describe_target_health", { TargetGroupArn });
    return TargetHealthDescriptions.filter(({ TargetHealth }) => TargetHealth.State === "healthy").length;
  }

  function start(probe: object, fault: object, slo: object) {
    const user = moto.newUser();
    const drill = user.drill({
      probes: { probe: { every: "2s", timeout: "20s", ...probe } },
      baseline: { for: "1s" },
      faults: [fault],
      slos: [{ name: "it serves", probe: "probe", ...slo }],
      limits: { zones: 1, instances: 3 },
      recovery: { timeout: "2m", stableFor: "1s" },
    });
    return user.start("run", drill, "--env", "env.yaml", "--yes");
  }

  it("goes on until a replacement is a healthy target, though the probe is good", async () => {
    const { arns, instances, group } = await balancedAccount("web");
    const TargetGroupArn = arns[0]!;
    const targets = (ids: readonly string[]) => ({ TargetGroupArn, Targets: ids.map((Id) => ({ Id, Port: 80 })) });
    await boto3("elbv2", "register_targets", targets(instances));
    const running = start(
      { kind: "asg-capacity", select: { role: "app" } },
      { id: "kill", kind: "instance-terminate", select: power.select },
      { recoversWithin: "2m" },
    );
    await running.says(/target group web has 2 of 3 healthy targets/);
    assert.equal(await healthyIn(TargetGroupArn), 2);
    type Groups = { AutoScalingGroups: [{ Instances: { InstanceId: string }[] }] };
    const { AutoScalingGroups } = await boto3<Groups>("autoscaling", "describe_auto_scaling_groups", {
      AutoScalingGroupNames: [group],
    });
    await boto3("elbv2", "register_targets", targets(AutoScalingGroups[0].Instances.map((one) => one.InstanceId)));
    const { code, stdout } = await running.ended;
    assert.equal(code, 0, stdout);
    assert.equal(await healthyIn(TargetGroupArn), 3);
  });

  it("holds while another team moves from its blue target group to its green one", async () => {
    const { arns, port } = await balancedAccount("blue", "green");
    const [blue, green] = arns as [string, string];
    const Targets = [{ Id: "127.0.0.1", Port: port }];
    await boto3("elbv2", "register_targets", { TargetGroupArn: blue, Targets });
    const running = start({ kind: "targets-healthy", atLeast: 1 }, { ...power, for: "15s" }, { always: true });
    await running.says(/no machine has started/);
    await boto3("elbv2", "register_targets", { TargetGroupArn: green, Targets });
    await boto3("elbv2", "deregister_targets", { TargetGroupArn: blue, Targets });
    const { code, stdout } = await running.ended;
    assert.equal(code, 0, stdout);
    assert.match(stdout, /watches green instead/);
    assert.deepEqual([await healthyIn(blue), await healthyIn(green)], [0, 1]);
  });

  it("is broken if an ECS service has all its subnets in the zone, though its task runs", async () => {
    const account = await createAccount(moto);
    await createService(moto, { ...account, subnets: account.subnets.slice(0, 1) });
    const probe = { kind: "ecs-tasks", atLeast: 1, select: { names: ["web"] } };
    const { code, stdout } = await start(probe, { ...power, for: "15s" }, { longestOutage: "5s" }).ended;
    assert.equal(code, 1, stdout);
    assert.match(stdout.replaceAll(/\s+/g, " "), /web: all its subnets are in eu-west-1a/);
    const { taskArns } = await boto3<{ taskArns: string[] }>("ecs", "list_tasks", {
      cluster: "shop",
      desiredStatus: "RUNNING",
    });
    assert.equal(taskArns.length, 2);
  });
});
