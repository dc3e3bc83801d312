import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { eventually } from "../../eventually.ts";
import { startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab AWS: reset, snapshot and close", () => {
  let lab: AwsUnderTest;
  let volumeId: string;
  beforeEach(async () => {
    lab = await startAws();
    volumeId = await lab.aws.createVolume({ name: "peer-1-ssd", zone: zones[0] });
    lab.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: { role: "peer-1.etcd3" } });
    await attachToMember();
    lab.aws.markWhole();
  });

  /** Does what a machine's boot script does in a real lab. */
  async function attachToMember(): Promise<void> {
    const instance = await eventually("a booted machine", () =>
      lab.aws.status().instances.find((each) => each.booted && each.state === "running"),
    );
    await eventually("the volume to be free", () => lab.aws.status().volumes[0]!.state === "available");
    await lab.attach(volumeId, instance.id);
    await eventually("the volume to be attached", () => lab.hypervisor.attached.get(volumeId) === instance.id);
    await eventually("the lab to be whole", () => lab.aws.missing().length === 0);
  }

  it("restores what calls have changed", async () => {
    const [instance] = lab.aws.status().instances;
    await lab.autoScaling.updateAutoScalingGroup({ AutoScalingGroupName: "peer-1", MinSize: 0, DesiredCapacity: 0 });
    await lab.suspend();
    await lab.ec2.createTags({ Resources: [volumeId], Tags: [{ Key: "firedrill:run", Value: "x" }] });
    await lab.terminate(instance!.id);
    await eventually("the instance to be terminated", () => lab.aws.status().instances[0]!.state === "terminated");
    assert.ok(
      lab.aws.missing().includes("the volume peer-1-ssd (" + volumeId + ") is not attached"),
      lab.aws.missing().join("; "),
    );
    lab.aws.reset();
    await attachToMember();
    const [group] = lab.aws.status().groups;
    assert.deepEqual(group, { name: "peer-1", desired: 1, inService: 1, suspended: [] });
    assert.ok(!JSON.stringify(lab.aws.snapshot()).includes("firedrill:run"));
    assert.equal(
      lab.aws.status().instances.some((each) => each.id === instance!.id),
      false,
    );
  });

  it("takes tags off the machines that stay", async () => {
    const before = lab.aws.snapshot();
    await lab.ec2.createTags({
      Resources: [lab.aws.status().instances[0]!.id],
      Tags: [{ Key: "drills", Value: "allowed" }],
    });
    assert.notDeepEqual(lab.aws.snapshot(), before);
    lab.aws.reset();
    assert.doesNotMatch(JSON.stringify(lab.aws.snapshot()), /drills/);
  });

  it("touches nothing before the platform has been set up", async () => {
    const fresh = await startAws();
    await fresh.aws.createSecurityGroup({
      name: "etcd",
      description: "etcd",
      from: { cidr: "10.200.0.0/16" },
      ports: [{ from: 2379, to: 2380 }],
    });
    fresh.addGroup();
    const before = JSON.stringify(fresh.aws.snapshot());
    fresh.aws.reset();
    assert.equal(JSON.stringify(fresh.aws.snapshot()), before);
    assert.deepEqual(fresh.aws.missing(), []);
  });

  it("gives the same snapshot while nothing changes, and another one after a change", async () => {
    const before = JSON.stringify(lab.aws.snapshot());
    await wait(100);
    assert.equal(JSON.stringify(lab.aws.snapshot()), before);
    await lab.ec2.createTags({ Resources: [volumeId], Tags: [{ Key: "a", Value: "b" }] });
    assert.notEqual(JSON.stringify(lab.aws.snapshot()), before);
  });

  it("does nothing more once it is closed", async () => {
    const [instance] = lab.aws.status().instances;
    await lab.terminate(instance!.id);
    lab.aws.close();
    const after = JSON.stringify(lab.aws.snapshot());
    await wait(150);
    assert.equal(JSON.stringify(lab.aws.snapshot()), after);
  });
});
