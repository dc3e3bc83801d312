import assert from "node:assert/strict";
import { settlesAt } from "../eventually.ts";
import { createAccount, useMoto, zones } from "./moto.ts";

describe("zone-power-loss against moto", () => {
  const moto = useMoto();

  async function instance(id: string) {
    type Answer = { Reservations: [{ Instances: [{ State: { Name: string }; Tags: object[] }] }] };
    const { Reservations } = await moto.boto3<Answer>("ec2", "describe_instances", { InstanceIds: [id] });
    const [{ State, Tags }] = Reservations[0].Instances;
    return { state: State.Name, tags: Tags };
  }

  async function group() {
    type Answer = { AutoScalingGroups: [{ VPCZoneIdentifier: string; SuspendedProcesses: object[]; Tags: object[] }] };
    const [one] = (await moto.boto3<Answer>("autoscaling", "describe_auto_scaling_groups")).AutoScalingGroups;
    return { subnets: one.VPCZoneIdentifier.split(","), suspended: one.SuspendedProcesses, tags: one.Tags };
  }

  /** Resolves once a member of the group and a machine outside it have lost power. */
  async function cutPower(lasts: string, ...options: string[]) {
    const account = await createAccount(moto);
    const ids = [account.instances[0]!, await account.launch(account.subnets[0]!, "db")];
    const read = async () => [await group(), await instance(ids[0]!), await instance(ids[1]!)];
    const before = await read();
    const user = moto.newUser();
    const drill = user.drill({
      probes: { others: { kind: "instances-running", select: { role: "app", notZone: zones[0] }, timeout: "20s" } },
      baseline: { for: "1s" },
      faults: [
        {
          id: "power",
          kind: "zone-power-loss",
          machines: "stop",
          for: lasts,
          select: { zone: zones[0], optedIn: true },
        },
      ],
      slos: [{ name: "the other zones run", probe: "others", always: true }],
      limits: { zones: 1, instances: 2 },
      recovery: { timeout: "30s", stableFor: "1s" },
    });
    const running = user.start("run", drill, "--env", "env.yaml", "--yes", ...options);
    await Promise.race([
      settlesAt("stopped", async () => (await instance(ids[1]!)).state, 100_000),
      running.ended.then(({ stdout, stderr }) => assert.fail(stdout + stderr)),
    ]);
    assert.deepEqual((await group()).subnets, account.subnets.slice(1));
    return { account, user, running, expectAsBefore: async () => assert.deepEqual(await read(), before) };
  }

  it("brings the same machines back, and says that another one started in the zone", async () => {
    const { account, running, expectAsBefore } = await cutPower("6s");
    const id = await account.launch(account.subnets[0]!);
    const { code, stdout } = await running.ended;
    assert.equal(code, 4, stdout);
    assert.match(stdout, new RegExp(`${id} started in ${zones[0]}`));
    await expectAsBefore();
  });

  it("leaves a group's health checks suspended while the machine that was hit is marked as unhealthy", async () => {
    const { instances, group: name } = await createAccount(moto);
    const user = moto.newUser();
    const processes = ["HealthCheck", "ReplaceUnhealthy"];
    const drill = user.drill({
      probes: { others: { kind: "instances-running", select: { role: "app", notZone: zones[0] }, timeout: "20s" } },
      baseline: { for: "1s" },
      faults: [
        { id: "keep", kind: "asg-suspend", processes, select: { names: [name] } },
        { id: "stop", kind: "instance-stop", after: "keep", for: "6s", select: { names: [instances[0]] } },
      ],
      slos: [{ name: "the other zones run", probe: "others", always: true }],
      limits: { zones: 1, instances: 1 },
      recovery: { timeout: "30s", stableFor: "1s", undoTimeout: "20s" },
    });
    const setHealth = (HealthStatus: string) =>
      moto.boto3("autoscaling", "set_instance_health", { InstanceId: instances[0], HealthStatus });
    const running = user.start("run", drill, "--env", "env.yaml", "--yes", "--no-watchdog");
    await settlesAt("stopped", async () => (await instance(instances[0]!)).state, 100_000);
    await setHealth("Unhealthy");
    const { code, stdout } = await running.ended;
    assert.equal(code, 6, stdout);
    assert.match(stdout, /is marked as unhealthy by the group/);
    assert.equal((await group()).suspended.length, 2);
    await setHealth("Healthy");
    await user.expectExit(0, "recover", "--env", "env.yaml");
    assert.deepEqual([(await group()).suspended, (await instance(instances[0]!)).state], [[], "running"]);
  });

  it("is undone from its tags alone after a SIGKILL", async () => {
    const { running, expectAsBefore } = await cutPower("5m", "--no-watchdog");
    running.child.kill("SIGKILL");
    await running.ended;
    await moto.newUser().expectExit(0, "recover", "--sweep", "--env", "env.yaml");
    await expectAsBefore();
  });
});
