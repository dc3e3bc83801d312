import assert from "node:assert/strict";
import {
  AttachVolumeCommand,
  CreateVolumeCommand,
  DescribeInstancesCommand,
  DescribeVolumesCommand,
  DetachVolumeCommand,
  ModifyInstanceAttributeCommand,
  RebootInstancesCommand,
  TerminateInstancesCommand,
  type Volume,
} from "@aws-sdk/client-ec2";
import { runInstance, eventually, quick, startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: volumes", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => void (lab = await startAws()));
  afterEach(() => lab.close());

  const newVolume = async (zone: string = zones[0], name = "data"): Promise<string> => {
    const made = await lab.ec2.send(
      new CreateVolumeCommand({
        AvailabilityZone: zone,
        Size: 10,
        VolumeType: "gp3",
        TagSpecifications: [{ ResourceType: "volume", Tags: [{ Key: "Name", Value: name }] }],
      }),
    );
    assert.match(made.VolumeId!, /^vol-[0-9a-f]{17}$/);
    await inState(made.VolumeId!, "available");
    return made.VolumeId!;
  };
  const volume = async (id: string): Promise<Volume> => {
    const answer = await lab.ec2.send(new DescribeVolumesCommand({ VolumeIds: [id] }));
    return answer.Volumes![0]!;
  };
  const inState = (id: string, state: string): Promise<Volume> =>
    eventually(`${id} to be ${state}`, async () => {
      const found = await volume(id);
      return found.State === state && found;
    });
  const attach = (VolumeId: string, InstanceId: string, Device = "/dev/xvdf") =>
    lab.ec2.send(new AttachVolumeCommand({ VolumeId, InstanceId, Device }));
  const attached = (id: string): Promise<Volume> =>
    eventually(`${id} to be attached`, async () => {
      const found = await volume(id);
      return found.Attachments![0]?.State === "attached" && found;
    });

  it("attaches a volume and detaches it again, with the states in between", async () => {
    const instanceId = await runInstance(lab);
    const id = await newVolume();
    const answer = await attach(id, instanceId);
    assert.equal(answer.State, "attaching");
    assert.equal((await volume(id)).State, "in-use");
    const done = await attached(id);
    assert.equal(done.Attachments![0]!.DeleteOnTermination, false);
    assert.equal(lab.hypervisor.attached.get(id), instanceId);
    const instances = await lab.ec2.send(new DescribeInstancesCommand({ InstanceIds: [instanceId] }));
    const [mapping] = instances.Reservations![0]!.Instances![0]!.BlockDeviceMappings!;
    assert.equal(mapping!.DeviceName, "/dev/xvdf");
    assert.equal(mapping!.Ebs?.VolumeId, id);
    assert.equal((await lab.ec2.send(new DetachVolumeCommand({ VolumeId: id }))).State, "detaching");
    await inState(id, "available");
    assert.equal(lab.hypervisor.attached.has(id), false);
  });

  it("has no device to show while it is attaching", async () => {
    await lab.close();
    lab = await startAws({ timing: { ...quick, attachMs: 600_000 } });
    const instanceId = await runInstance(lab);
    const id = await newVolume();
    await attach(id, instanceId);
    assert.equal((await volume(id)).Attachments![0]!.State, "attaching");
    assert.equal(lab.hypervisor.attached.has(id), false);
  });

  it("holds the volume until the dead instance is terminated, then gives it to the next", async () => {
    await lab.close();
    // Long enough for a busy machine to ask in time.
    lab = await startAws({ timing: { ...quick, terminateMs: 3_000 } });
    const [old, fresh] = [await runInstance(lab), await runInstance(lab)];
    const id = await newVolume();
    await attach(id, old);
    await attached(id);
    await lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [old] }));
    await assert.rejects(attach(id, fresh), {
      name: "VolumeInUse",
      message: `${id} is already attached to an instance`,
    });
    await inState(id, "available");
    await attach(id, fresh);
    await attached(id);
    assert.equal(lab.hypervisor.attached.get(id), fresh);
  });

  it("resets DeleteOnTermination on attach", async () => {
    const instanceId = await runInstance(lab);
    const id = await newVolume();
    const goesWithIt = async () => (await attached(id)).Attachments![0]!.DeleteOnTermination;
    const setIt = () =>
      lab.ec2.send(
        new ModifyInstanceAttributeCommand({
          InstanceId: instanceId,
          BlockDeviceMappings: [{ DeviceName: "/dev/xvdf", Ebs: { DeleteOnTermination: true } }],
        }),
      );
    await attach(id, instanceId);
    await setIt();
    assert.equal(await goesWithIt(), true);
    await lab.ec2.send(new DetachVolumeCommand({ VolumeId: id, Force: true }));
    await inState(id, "available");
    await attach(id, instanceId);
    assert.equal(await goesWithIt(), false);
    await setIt();
    assert.equal(await goesWithIt(), true);
  });

  it("under device-held keeps a force-detached device's name until a reboot", async () => {
    lab.sabotage.add("device-held");
    const instanceId = await runInstance(lab);
    const id = await newVolume();
    await attach(id, instanceId);
    await attached(id);
    await lab.ec2.send(new DetachVolumeCommand({ VolumeId: id, Force: true }));
    await inState(id, "available");
    await assert.rejects(attach(id, instanceId), {
      name: "InvalidParameterValue",
      message: /Attachment point \/dev\/xvdf is already in use/,
    });
    await lab.ec2.send(new RebootInstancesCommand({ InstanceIds: [instanceId] }));
    await eventually("the name to be free", () =>
      attach(id, instanceId).then(
        () => true,
        () => false,
      ),
    );
    await eventually("the machine to run again", () => lab.hypervisor.running.has(instanceId));
    assert.equal((await attached(id)).Attachments![0]!.Device, "/dev/xvdf");
    assert.deepEqual(lab.hypervisor.killed, [instanceId]);
  });

  it("finds volumes by name, zone and id", async () => {
    const one = await newVolume(zones[0], "peer-1-ssd");
    const two = await newVolume(zones[1], "peer-2-ssd");
    const found = async (Name: string, ...Values: string[]): Promise<string[]> => {
      const answer = await lab.ec2.send(new DescribeVolumesCommand({ Filters: [{ Name, Values }] }));
      return answer.Volumes!.map((each) => each.VolumeId!);
    };
    assert.deepEqual(await found("tag:Name", "peer-2-ssd"), [two]);
    assert.deepEqual(await found("tag:Name", "peer-*"), [one, two]);
    assert.deepEqual(await found("availability-zone", zones[1]), [two]);
    assert.deepEqual(await found("volume-id", one), [one]);
  });

  it("attaches nothing under the sabotage no-volume", async () => {
    const instanceId = await runInstance(lab);
    const id = await newVolume();
    lab.sabotage.add("no-volume");
    await assert.rejects(attach(id, instanceId), { name: "IncorrectState", message: `${id} is not 'available'.` });
    assert.equal((await volume(id)).State, "available");
    lab.sabotage.delete("no-volume");
    await attach(id, instanceId);
  });

  it("frees the volume if the hypervisor can't attach it", async () => {
    const instanceId = await runInstance(lab);
    const id = await newVolume();
    lab.hypervisor.failing.add("attachVolume");
    await attach(id, instanceId);
    await inState(id, "available");
    assert.match(lab.troubles.join(), /could not be attached/);
  });

  it('shows as "error" a volume that could not be made', async () => {
    lab.hypervisor.failing.add("createVolume");
    const made = await lab.ec2.send(new CreateVolumeCommand({ AvailabilityZone: zones[0], Size: 1 }));
    await inState(made.VolumeId!, "error");
  });
});
