import assert from "node:assert/strict";
import { eventually } from "../../eventually.ts";
import { startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: stopped instances and force-detached disks", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws()));

  const withVolume = async (): Promise<{ instanceId: string; volumeId: string }> => {
    const volumeId = await lab.aws.createVolume({ name: "data", zone: zones[0] });
    const instanceId = await lab.runInstance();
    await lab.attach(volumeId, instanceId);
    await lab.volumeIn(volumeId, "attached");
    return { instanceId, volumeId };
  };

  const attachment = async (id: string) => (await lab.volume(id)).Attachments?.[0];

  it("stops its processes, keeps address and volumes, and boots afresh", async () => {
    const { instanceId, volumeId } = await withVolume();
    const before = await lab.instance(instanceId);
    const answer = await lab.stop(instanceId);
    assert.deepEqual(
      answer.StoppingInstances!.map((each) => [each.PreviousState!.Name, each.CurrentState!.Name]),
      [["running", "stopping"]],
    );
    const stopped = await lab.instanceIn(instanceId, "stopped");
    assert.equal(lab.hypervisor.running.has(instanceId), false);
    assert.equal(stopped.PrivateIpAddress, before.PrivateIpAddress);
    assert.equal(stopped.StateReason!.Code, "Client.UserInitiatedShutdown");
    assert.equal((await attachment(volumeId))!.InstanceId, instanceId);
    const started = await lab.start(instanceId);
    assert.deepEqual(
      started.StartingInstances!.map((each) => [each.PreviousState!.Name, each.CurrentState!.Name]),
      [["stopped", "pending"]],
    );
    const again = await lab.instanceIn(instanceId, "running");
    await eventually("the machine to run", () => lab.hypervisor.running.has(instanceId));
    assert.equal(again.PrivateIpAddress, before.PrivateIpAddress);
    assert.ok(again.LaunchTime! > before.LaunchTime!);
  });

  it("does nothing to an instance that is already in that state", async () => {
    const id = await lab.runInstance();
    assert.equal((await lab.start(id)).StartingInstances![0]!.CurrentState!.Name, "running");
    await lab.stop(id);
    await lab.instanceIn(id, "stopped");
    assert.equal((await lab.stop(id)).StoppingInstances![0]!.CurrentState!.Name, "stopped");
  });

  it("refuses the whole call for one instance in the wrong state", async () => {
    const [good, dead] = [await lab.runInstance(), await lab.runInstance()];
    await lab.terminate(dead);
    await lab.instanceIn(dead, "terminated");
    await assert.rejects(lab.stop(good, dead), {
      name: "IncorrectInstanceState",
      message: `The instance '${dead}' is not in a state from which it can be stopped.`,
    });
    assert.equal((await lab.instance(good)).State!.Name, "running");
    await assert.rejects(lab.start(dead), { name: "IncorrectInstanceState" });
    await assert.rejects(lab.ec2.stopInstances({ InstanceIds: [good], DryRun: true }), {
      name: "DryRunOperation",
    });
    assert.equal((await lab.instance(good)).State!.Name, "running");
  });

  it("keeps a mounted disk until it is detached by force", async () => {
    const { instanceId, volumeId } = await withVolume();
    lab.hypervisor.mounted.add(volumeId);
    await lab.ec2.detachVolume({ VolumeId: volumeId });
    await lab.volumeIn(volumeId, "busy");
    assert.equal(lab.hypervisor.attached.get(volumeId), instanceId);
    await assert.rejects(lab.ec2.detachVolume({ VolumeId: volumeId }), { name: "IncorrectState" });
    await lab.ec2.detachVolume({ VolumeId: volumeId, Force: true });
    await lab.volumeIn(volumeId, "available");
    assert.equal(lab.hypervisor.attached.has(volumeId), false);
  });

  it("releases a disk as soon as the machine has unmounted it", async () => {
    const { volumeId } = await withVolume();
    lab.hypervisor.mounted.add(volumeId);
    await lab.ec2.detachVolume({ VolumeId: volumeId });
    await lab.volumeIn(volumeId, "busy");
    lab.hypervisor.mounted.delete(volumeId);
    await lab.volumeIn(volumeId, "available");
  });

  it("changes a volume's DeleteOnTermination", async () => {
    const { instanceId, volumeId } = await withVolume();
    const change = (DeviceName: string) =>
      lab.ec2.modifyInstanceAttribute({
        InstanceId: instanceId,
        BlockDeviceMappings: [{ DeviceName, Ebs: { DeleteOnTermination: true } }],
      });
    await assert.rejects(change("/dev/xvdz"), { name: "InvalidInstanceAttributeValue" });
    await change("/dev/xvdf");
    assert.equal((await attachment(volumeId))!.DeleteOnTermination, true);

    await lab.terminate(instanceId);
    await eventually("the volume to be gone", async () => (await lab.ec2.describeVolumes({})).Volumes!.length === 0);
  });

  it("under volume-stays-detached never reattaches a force-detached volume", async () => {
    const { instanceId, volumeId } = await withVolume();
    lab.sabotage.add("volume-stays-detached");
    await lab.ec2.detachVolume({ VolumeId: volumeId, Force: true });
    await lab.volumeIn(volumeId, "available");
    await assert.rejects(lab.attach(volumeId, instanceId), {
      name: "IncorrectState",
    });
  });

  it("under data-lost attaches an empty volume", async () => {
    const before = await withVolume();
    assert.deepEqual(lab.hypervisor.erased, []);
    lab.sabotage.add("data-lost");
    const { volumeId } = await withVolume();
    assert.deepEqual(lab.hypervisor.erased, [volumeId]);
    assert.notEqual(volumeId, before.volumeId);
  });

  it("under data-lost empties the volume of a machine that reboots", async () => {
    const { instanceId, volumeId } = await withVolume();
    lab.sabotage.add("data-lost");
    await lab.ec2.rebootInstances({ InstanceIds: [instanceId] });
    await eventually(
      "the machine to run again",
      () => lab.hypervisor.killed.includes(instanceId) && lab.hypervisor.running.has(instanceId),
    );
    assert.deepEqual(lab.hypervisor.erased, [volumeId]);
  });

  it("under etcd-lost-write attaches an older state of a volume", async () => {
    await withVolume();
    assert.deepEqual(lab.hypervisor.restored, []);
    lab.sabotage.add("etcd-lost-write");
    const { volumeId } = await withVolume();
    assert.deepEqual(lab.hypervisor.restored, [volumeId]);
  });
});
