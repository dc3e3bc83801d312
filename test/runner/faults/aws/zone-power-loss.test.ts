import assert from "node:assert/strict";
import zonePowerLoss from "../../../../runner/faults/aws/zone-power-loss/zone-power-loss.ts";
import { rightsOf } from "../../../../runner/planning/permissions.ts";
import { makePlan } from "../../../../runner/planning/plan.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import { sampleScenario } from "../../sample-scenario.ts";
import { FakeAws } from "./fake-aws.ts";
import { names, injected, underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const zoneB = { select: { role: "etcd", zone: "eu-west-1b" } };

describe("zone-power-loss", () => {
  it("suspends launches before it kills", async () => {
    const [one] = await injected(zonePowerLoss, zoneB);
    assert.deepEqual(one.aws.changes, [
      "CreateOrUpdateTags peer-4 peer-5 peer-6",
      "SuspendProcesses peer-4",
      "SuspendProcesses peer-5",
      "SuspendProcesses peer-6",
      "TerminateInstances i-4 i-5 i-6",
    ]);
  });

  it("leaves an already suspended group suspended", async () => {
    const one = underTest(zonePowerLoss);
    one.aws.groups.get("peer-5")!.suspended = ["Launch", "AZRebalance"];
    const plan = await one.plan(zoneB);
    await one.inject(plan);
    assert.match(await one.undo(plan), /1 already had it suspended and were left unchanged/);
    assert.deepEqual(
      [...one.aws.groups.values()].flatMap(({ suspended }) => suspended),
      ["Launch", "AZRebalance"],
    );
  });

  it("also suspends the zone's groups that are currently empty", async () => {
    const one = underTest(zonePowerLoss);
    one.aws.instances.get("i-4")!.state = "terminated";
    const { undo, targets } = await one.plan(zoneB);
    assert.deepEqual(
      targets.map(({ name }) => name),
      ["peer-5", "peer-6"],
    );
    assert.match(JSON.stringify(undo), /peer-4/);
  });

  it("objects to data loss, and needs a zone", async () => {
    const one = underTest(zonePowerLoss);
    one.aws.instances.get("i-5")!.volumes = [{ id: "vol-5", device: "/dev/xvdf", deleteOnTermination: true }];
    const { objections } = await one.plan(zoneB);
    assert.match(objections.join("\n"), /vol-5 .* has DeleteOnTermination: true/);
    await assert.rejects(one.plan({ select: { role: "etcd" } }), /choose the zone that loses power with select.zone/);
  });

  it("also hits machines that are pending, or running in a warm pool", async () => {
    const { aws, plan } = underTest(zonePowerLoss);
    aws.instances.get("i-4")!.state = "pending";
    Object.assign(aws.groups.get("peer-5")!.members[0]!, { lifecycle: "Warmed:Running" });
    assert.deepEqual(names(await plan(zoneB)), ["peer-4", "peer-5", "peer-6"]);
  });

  for (const [when, fromMs, toMs] of [
    ["for a while", 20_000, 40_000],
    ["in the last second", 59_500, 600_000],
  ] as const)
    it(`is inconclusive when a matching machine runs in the zone ${when}, and says so`, async () => {
      const { run } = await liveThrough({
        fault: zonePowerLoss,
        spec: { select: { zone: "eu-west-1b" } },
        lastsMs: 60_000,
        atLast({ instances }, clock) {
          const machine = { ...instances.get("i-4")!, id: "i-new", name: "new" };
          clock.schedule(clock.now() + fromMs, () => instances.set(machine.id, machine));
          clock.schedule(clock.now() + toMs, () => (machine.state = "terminated"));
        },
      });
      assert.match(verdictText(run.verdict), /^Inconclusive: .*new \(i-new\) started in eu-west-1b/s);
    });

  it("is held when machines start in another zone, or don't match", async () => {
    const { run } = await liveThrough({
      fault: zonePowerLoss,
      spec: zoneB,
      meanwhile({ instances }) {
        instances.set("i-a", { ...instances.get("i-1")!, id: "i-a" });
        instances.set("i-b", { ...instances.get("i-1")!, id: "i-b", zone: "eu-west-1b", tags: {} });
      },
    });
    assert.equal(run.verdict.value, "held", verdictText(run.verdict));
  });

  it("plans the same record as version 0.2.0, so that its journals and approvals still work", async () => {
    const { undo, settings } = await underTest(zonePowerLoss).plan(zoneB);
    const groups = ["peer-4", "peer-5", "peer-6"].map((name) => ({ name, suspends: ["Launch"] }));
    assert.deepEqual([undo, settings], [{ fault: "f", lastsMs: 60_000, marks: {}, groups }, undefined]);
  });

  it("only needs more permissions where its settings or its plan use them", async () => {
    const aws = new FakeAws();
    const kinds = { faults: { k: zonePowerLoss }, probes: {} };
    const extras = async (settings: object, looks = false) => {
      const scenario = sampleScenario({
        probes: {},
        slos: [],
        faults: [{ id: "f", kind: "k", ...zoneB, ...settings }],
      });
      const plan = await makePlan({ scenario, world: aws.world(), kinds, inventory: aws.inventory(), seed: 1 });
      const { iam, rbac } = rightsOf([scenario], kinds, looks ? { looks } : { plan });
      return [...iam, ...rbac.map(({ resource }) => resource)].filter((one) => /:Stop|:Update|nodepools/.test(one));
    };
    assert.deepEqual(await extras({}), []);
    assert.deepEqual(await extras({}, true), ["autoscaling:UpdateAutoScalingGroup", "nodepools"]);
    assert.deepEqual(await extras({ machines: "stop" }), ["ec2:StopInstances"]);
    aws.setPlacement("peer-4", "subnets", ["subnet-a", "subnet-b"]);
    assert.deepEqual(await extras({}), ["autoscaling:UpdateAutoScalingGroup"]);
  });
});
