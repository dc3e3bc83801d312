import assert from "node:assert/strict";
import instanceStop from "../../../../runner/faults/aws/instance-stop/instance-stop.ts";
import volumeDetach from "../../../../runner/faults/aws/volume-detach/volume-detach.ts";
import { lookupRequirements } from "../../../../runner/targets/lookups.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { injected, planned, selecting, underTest } from "../fault-under-test.ts";

const peer2 = selecting("peer-2");

describe("instance-stop", () => {
  it("warns that a group replaces a stopped instance, and counts it as lost", async () => {
    const [one, plan] = await planned(instanceStop, peer2);
    assert.match(plan.says, /treats a stopped instance as dead and replaces peer-2/);
    assert.equal(plan.targets[0]!.survives, undefined);
    one.aws.groups.delete("peer-2");
    assert.equal((await one.plan(peer2)).targets[0]!.survives, true);
  });

  it("names a disk from the image, which goes with a machine that is replaced", async () => {
    const { aws, plan } = underTest(instanceStop);
    aws.instances.get("i-2")!.volumes = [
      { id: "vol-2", device: "/dev/xvdb", deleteOnTermination: true, isFromLaunch: true },
    ];
    assert.equal((await plan(peer2)).damage?.[0]?.loss, "disk/peer-2/xvdb");
    aws.groups.delete("peer-2");
    assert.equal((await plan(peer2)).damage, undefined);
  });

  it("expects it to survive if its group can't replace it, and says what is still lost", async () => {
    const one = underTest(instanceStop);
    one.aws.groups.get("peer-2")!.suspended = ["HealthCheck", "ReplaceUnhealthy"];
    const { targets, says } = await one.plan(peer2);
    assert.equal(targets[0]!.survives, true);
    assert.match(says, /\(StopInstances; started again afterwards\); the public address changes/);
  });

  it("has to move the role of a machine that its group replaces", async () => {
    const primary = { among: { names: ["peer-1", "peer-2"] }, url: "http://{address}:8008/" };
    const environment = sampleEnvironment({ roleLookups: { primary } });
    const [{ aws }, plan] = await planned(instanceStop, peer2);
    const input = { spec: {}, traits: instanceStop.traits, slos: [], live: aws.inventory(), ignoredRoles: [] };
    const required = lookupRequirements({ ...input, plan, environment })({ ...plan.targets[0]!, holds: "primary" });
    assert.deepEqual(required, [{ code: "role", name: "primary", mustMove: true }]);
  });

  it("expects it to survive in standby", async () => {
    const one = underTest(instanceStop);
    const group = one.aws.groups.get("peer-2")!;
    group.members = group.members.map((member) => ({ ...member, lifecycle: "Standby" }));
    assert.equal((await one.plan(peer2)).targets[0]!.survives, true);
  });

  it("reports that a machine survived if its group didn't notice", async () => {
    const [one, plan] = await injected(instanceStop, selecting("peer-2", "peer-3"));
    one.aws.instances.get("i-3")!.state = "terminated";
    await one.undo(plan);
    assert.deepEqual(one.alive, ["i-2"]);
  });

  it("names the permission to restart an encrypted machine, which no dry run checks", async () => {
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

  it("doesn't start an instance that its group has terminated", async () => {
    const [one, plan] = await injected(instanceStop, peer2);
    one.aws.instances.get("i-2")!.state = "terminated";
    assert.match(await one.undo(plan), /^peer-2 was replaced by its group, or terminated: left unchanged$/);
    assert.deepEqual(one.aws.changes, ["CreateTags i-2", "StopInstances i-2"]);
  });

  it("skips the OS shutdown with how: crash", async () => {
    const one = underTest(instanceStop);
    await one.inject(await one.plan({ select: { names: ["peer-2"] }, how: "crash" }));
    assert.equal(one.aws.changes.at(-1), "StopInstances i-2 without a shutdown");
  });

  it("refuses a Spot Instance at planning", async () => {
    const { aws, plan } = underTest(instanceStop);
    Object.assign(aws.instances.get("i-2")!, { isSpot: true });
    assert.match((await plan({ select: { names: ["peer-2"] } })).objections.join(), /Spot.*use instance-terminate/);
  });

  it("stops a Spot Instance only if its request is persistent", async () => {
    const { aws, plan } = underTest(instanceStop);
    aws.groups.delete("peer-2");
    Object.assign(aws.instances.get("i-2")!, { isSpot: true, tags: {} });
    assert.match((await plan({ select: { names: ["peer-2"] } })).objections.join(), /Spot/);
    aws.persistentSpot.add("i-2");
    assert.deepEqual((await plan({ select: { names: ["peer-2"] } })).objections, []);
  });

  it("expects Karpenter to replace a stopped node", async () => {
    const one = underTest(instanceStop);
    const node = one.aws.instances.get("i-2")!;
    one.aws.groups.delete("peer-2");
    node.tags = { "karpenter.sh/nodepool": "default" };
    const plan = await one.plan({ select: { names: ["peer-2"] } });
    await one.inject(plan);
    node.state = "terminated";
    await one.undo(plan);
    assert.deepEqual(one.missed, []);
  });
});
