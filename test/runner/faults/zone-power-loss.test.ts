import assert from "node:assert/strict";
import zonePowerLoss from "../../../runner/faults/zone-power-loss.ts";
import { injected, underTest } from "./fault-under-test.ts";

const zoneB = { select: { role: "etcd", zone: "eu-west-1b" } };

describe("zone-power-loss", () => {
  it("suspends launches before it kills", async () => {
    const [one] = await injected(zonePowerLoss, zoneB);
    assert.deepEqual(one.aws.changes, [
      // Resuming what isn't suspended changes nothing, but fails where the undo would.
      "ResumeProcesses peer-4",
      "ResumeProcesses peer-5",
      "ResumeProcesses peer-6",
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

  it("objects to multi-zone groups and to data loss, and needs a zone", async () => {
    const one = underTest(zonePowerLoss);
    one.aws.groups.get("peer-4")!.zones = ["eu-west-1a", "eu-west-1b"];
    one.aws.instances.get("i-5")!.volumes = [{ id: "vol-5", device: "/dev/xvdf", deleteOnTermination: true }];
    const { objections } = await one.plan(zoneB);
    assert.match(objections.join("\n"), /peer-4 spans eu-west-1a, eu-west-1b/);
    assert.match(objections.join("\n"), /vol-5 .* has DeleteOnTermination: true/);
    await assert.rejects(one.plan({ select: { role: "etcd" } }), /choose the zone that loses power with select.zone/);
  });
});
