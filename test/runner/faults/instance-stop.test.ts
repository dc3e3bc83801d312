import assert from "node:assert/strict";
import instanceStop from "../../../runner/faults/instance-stop.ts";
import volumeDetach from "../../../runner/faults/volume-detach.ts";
import { injected, underTest } from "./fault-under-test.ts";

const peer2 = { select: { names: ["peer-2"] } };

describe("instance-stop", () => {
  it("says that a group treats a stopped instance as dead, and counts it as lost then", async () => {
    const one = underTest(instanceStop);
    const plan = await one.plan(peer2);
    assert.match(plan.says, /treats a stopped instance as dead and replaces peer-2/);
    assert.equal(plan.targets[0]!.survives, undefined);
    one.aws.groups.delete("peer-2");
    assert.equal((await one.plan(peer2)).targets[0]!.survives, true);
  });

  it("counts it as living on where its group is kept from replacing it, and says what is lost all the same", async () => {
    const one = underTest(instanceStop);
    one.aws.groups.get("peer-2")!.suspended = ["HealthCheck", "ReplaceUnhealthy"];
    const { targets, says } = await one.plan(peer2);
    assert.equal(targets[0]!.survives, true);
    assert.match(
      says,
      /\(StopInstances; started again afterwards\); instance store data is lost, and the public address changes/,
    );
  });

  it("counts it as living on in standby, which is there for this", async () => {
    const one = underTest(instanceStop);
    const group = one.aws.groups.get("peer-2")!;
    group.members = group.members.map((member) => ({ ...member, lifecycle: "Standby" }));
    assert.equal((await one.plan(peer2)).targets[0]!.survives, true);
  });

  it("tells that a machine lives on whose group has not noticed", async () => {
    const [one, plan] = await injected(instanceStop, { select: { names: ["peer-2", "peer-3"] } });
    one.aws.instances.get("i-3")!.state = "terminated";
    await one.undo(plan);
    assert.deepEqual(one.alive, ["i-2"]);
  });

  it("says which right it needs to start again what is encrypted, as no dry run tells it", async () => {
    const one = underTest(instanceStop);
    assert.doesNotMatch((await one.plan(peer2)).says, /kms/);
    one.aws.volumes.get("vol-2")!.kmsKey = "arn:aws:kms:eu-west-1:123456789012:key/1";
    for (const fault of [instanceStop, volumeDetach]) {
      assert.match(
        (await underTest(fault, one.aws).plan(peer2)).says,
        /needs kms:CreateGrant on arn:aws:kms:eu-west-1:123456789012:key\/1, unless that key is managed by AWS/,
      );
    }
  });

  it("does not start what its group has terminated meanwhile", async () => {
    const [one, plan] = await injected(instanceStop, peer2);
    one.aws.instances.get("i-2")!.state = "terminated";
    assert.match(await one.undo(plan), /^peer-2 was replaced by its group, or terminated: left unchanged$/);
    assert.deepEqual(one.aws.changes, ["CreateTags i-2", "StopInstances i-2"]);
  });
});
