import assert from "node:assert/strict";
import {
  AttachVolumeCommand,
  DescribeVolumesCommand,
  DetachVolumeCommand,
  ModifyInstanceAttributeCommand,
  RebootInstancesCommand,
  StartInstancesCommand,
  StopInstancesCommand,
  TerminateInstancesCommand,
} from "@aws-sdk/client-ec2";
import {
  runInstance,
  instanceOf,
  instanceIn,
  eventually,
  startAws,
  zones,
  type AwsUnderTest,
} from "./aws-under-test.ts";

describe("lab EC2: stopped instances and force-detached disks", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => void (lab = await startAws()));
  afterEach(() => lab.close());

  const stop = (...InstanceIds: string[]) => lab.ec2.send(new StopInstancesCommand({ InstanceIds }));
  const start = (...InstanceIds: string[]) => lab.ec2.send(new StartInstancesCommand({ InstanceIds }));
  const withVolume = async (): Promise<{ instanceId: string; volumeId: string }> => {
    const volumeId = await lab.aws.createVolume({ name: "data", zone: zones[0] });
    const instanceId = await runInstance(lab);
    await lab.ec2.send(new AttachVolumeCommand({ VolumeId: volumeId, InstanceId: instanceId, Device: "/dev/xvdf" }));
    await eventually("the volume to be attached", async () => (await attachment(volumeId))?.State === "attached");
    return { instanceId, volumeId };
  };
  const volume = async (id: string) =>
    (await lab.ec2.send(new DescribeVolumesCommand({ VolumeIds: [id] }))).Volumes![0]!;
  const attachment = async (id: string) => (await volume(id)).Attachments?.[0];

  it("stops its processes, keeps address and volumes, and boots afresh", async () => {
    const { instanceId, volumeId } = await withVolume();
    const before = await instanceOf(lab, instanceId);
    const answer = await stop(instanceId);
    assert.deepEqual(
      answer.StoppingInstances!.map((each) => [each.PreviousState!.Name, each.CurrentState!.Name]),
      [["running", "stopping"]],
    );
    const stopped = await instanceIn(lab, instanceId, "stopped");
    assert.equal(lab.hypervisor.running.has(instanceId), false);
    assert.equal(stopped.PrivateIpAddress, before.PrivateIpAddress);
    assert.equal(stopped.StateReason!.Code, "Client.UserInitiatedShutdown");
    assert.equal((await attachment(volumeId))!.InstanceId, instanceId);
    const started = await start(instanceId);
    assert.deepEqual(
      started.StartingInstances!.map((each) => [each.PreviousState!.Name, each.CurrentState!.Name]),
      [["stopped", "pending"]],
    );
    const again = await instanceIn(lab, instanceId, "running");
    await eventually("the machine to run", () => lab.hypervisor.running.has(instanceId));
    assert.equal(again.PrivateIpAddress, before.PrivateIpAddress);
    assert.ok(again.LaunchTime! > before.LaunchTime!);
  });

  it("does nothing to an instance that is already in that state", async () => {
    const id = await runInstance(lab);
    assert.equal((await start(id)).StartingInstances![0]!.CurrentState!.Name, "running");
    await stop(id);
    await instanceIn(lab, id, "stopped");
    assert.equal((await stop(id)).StoppingInstances![0]!.CurrentState!.Name, "stopped");
  });

  it("refuses the whole call for one instance in the wrong state", async () => {
    const [good, dead] = [await runInstance(lab), await runInstance(lab)];
    await lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [dead] }));
    await instanceIn(lab, dead, "terminated");
    await assert.rejects(stop(good, dead), {
      name: "IncorrectInstanceState",
      message: `The instance '${dead}' is not in a state from which it can be stopped.`,
    });
    assert.equal((await instanceOf(lab, good)).State!.Name, "running");
    await assert.rejects(start(dead), { name: "IncorrectInstanceState" });
    await assert.rejects(lab.ec2.send(new StopInstancesCommand({ InstanceIds: [good], DryRun: true })), {
      name: "DryRunOperation",
    });
    assert.equal((await instanceOf(lab, good)).State!.Name, "running");
  });

  it("keeps a mounted disk until it is detached by force", async () => {
    const { instanceId, volumeId } = await withVolume();
    lab.hypervisor.mounted.add(volumeId);
    await lab.ec2.send(new DetachVolumeCommand({ VolumeId: volumeId }));
    await eventually("the disk to be busy", async () => (await attachment(volumeId))?.State === "busy");
    assert.equal(lab.hypervisor.attached.get(volumeId), instanceId);
    await assert.rejects(lab.ec2.send(new DetachVolumeCommand({ VolumeId: volumeId })), { name: "IncorrectState" });
    await lab.ec2.send(new DetachVolumeCommand({ VolumeId: volumeId, Force: true }));
    await eventually("the disk to be free", async () => (await volume(volumeId)).State === "available");
    assert.equal(lab.hypervisor.attached.has(volumeId), false);
  });

  it("releases a disk as soon as the machine has unmounted it", async () => {
    const { volumeId } = await withVolume();
    lab.hypervisor.mounted.add(volumeId);
    await lab.ec2.send(new DetachVolumeCommand({ VolumeId: volumeId }));
    await eventually("the disk to be busy", async () => (await attachment(volumeId))?.State === "busy");
    lab.hypervisor.mounted.delete(volumeId);
    await eventually("the disk to be free", async () => (await volume(volumeId)).State === "available");
  });

  it("changes a volume's DeleteOnTermination", async () => {
    const { instanceId, volumeId } = await withVolume();
    const change = (DeviceName: string) =>
      lab.ec2.send(
        new ModifyInstanceAttributeCommand({
          InstanceId: instanceId,
          BlockDeviceMappings: [{ DeviceName, Ebs: { DeleteOnTermination: true } }],
        }),
      );
    await assert.rejects(change("/dev/xvdz"), { name: "InvalidInstanceAttributeValue" });
    await change("/dev/xvdf");
    assert.equal((await attachment(volumeId))!.DeleteOnTermination, true);

    await lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [instanceId] }));
    await eventually(
      "the volume to be gone",
      async () => (await lab.ec2.send(new DescribeVolumesCommand({}))).Volumes!.length === 0,
    );
  });

  it("under volume-stays-detached never reattaches a force-detached volume", async () => {
    const { instanceId, volumeId } = await withVolume();
    lab.sabotage.add("volume-stays-detached");
    await lab.ec2.send(new DetachVolumeCommand({ VolumeId: volumeId, Force: true }));
    await eventually("the disk to be free", async () => (await volume(volumeId)).State === "available");
    await assert.rejects(
      lab.ec2.send(new AttachVolumeCommand({ VolumeId: volumeId, InstanceId: instanceId, Device: "/dev/xvdf" })),
      {
        name: "IncorrectState",
      },
    );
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
    await lab.ec2.send(new RebootInstancesCommand({ InstanceIds: [instanceId] }));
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
