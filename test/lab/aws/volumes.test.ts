import assert from "node:assert/strict";
import { eventually } from "../../eventually.ts";
import { quick, startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: volumes", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws()));

  const newVolume = async (zone: string = zones[0], name = "data"): Promise<string> => {
    const made = await lab.ec2.createVolume({
      AvailabilityZone: zone,
      Size: 10,
      VolumeType: "gp3",
      TagSpecifications: [{ ResourceType: "volume", Tags: [{ Key: "Name", Value: name }] }],
    });
    assert.match(made.VolumeId!, /^vol-[0-9a-f]{17}$/);
    await lab.volumeIn(made.VolumeId!, "available");
    return made.VolumeId!;
  };

  it("attaches a volume and detaches it again, with the states in between", async () => {
    const instanceId = await lab.runInstance();
    const id = await newVolume();
    const answer = await lab.attach(id, instanceId);
    assert.equal(answer.State, "attaching");
    assert.equal((await lab.volume(id)).State, "in-use");
    const done = await lab.volumeIn(id, "attached");
    assert.equal(done.Attachments![0]!.DeleteOnTermination, false);
    assert.equal(lab.hypervisor.attached.get(id), instanceId);
    const [mapping] = (await lab.instance(instanceId)).BlockDeviceMappings!;
    assert.equal(mapping!.DeviceName, "/dev/xvdf");
    assert.equal(mapping!.Ebs?.VolumeId, id);
    assert.equal((await lab.ec2.detachVolume({ VolumeId: id })).State, "detaching");
    await lab.volumeIn(id, "available");
    assert.equal(lab.hypervisor.attached.has(id), false);
  });

  it("has no device to show while it is attaching", async () => {
    lab = await startAws({ timing: { ...quick, attachMs: 600_000 } });
    const instanceId = await lab.runInstance();
    const id = await newVolume();
    await lab.attach(id, instanceId);
    assert.equal((await lab.volume(id)).Attachments![0]!.State, "attaching");
    assert.equal(lab.hypervisor.attached.has(id), false);
  });

  it("holds the volume until the dead instance is terminated, then gives it to the next", async () => {
    // Long enough for a busy machine to ask in time.
    lab = await startAws({ timing: { ...quick, terminateMs: 3_000 } });
    const [old, fresh] = [await lab.runInstance(), await lab.runInstance()];
    const id = await newVolume();
    await lab.attach(id, old);
    await lab.volumeIn(id, "attached");
    await lab.terminate(old);
    await assert.rejects(lab.attach(id, fresh), {
      name: "VolumeInUse",
      message: `${id} is already attached to an instance`,
    });
    await lab.volumeIn(id, "available");
    await lab.attach(id, fresh);
    await lab.volumeIn(id, "attached");
    assert.equal(lab.hypervisor.attached.get(id), fresh);
  });

  it("resets DeleteOnTermination on attach", async () => {
    const instanceId = await lab.runInstance();
    const id = await newVolume();
    const goesWithIt = async () => (await lab.volumeIn(id, "attached")).Attachments![0]!.DeleteOnTermination;
    const setIt = () =>
      lab.ec2.modifyInstanceAttribute({
        InstanceId: instanceId,
        BlockDeviceMappings: [{ DeviceName: "/dev/xvdf", Ebs: { DeleteOnTermination: true } }],
      });
    await lab.attach(id, instanceId);
    await setIt();
    assert.equal(await goesWithIt(), true);
    await lab.ec2.detachVolume({ VolumeId: id, Force: true });
    await lab.volumeIn(id, "available");
    await lab.attach(id, instanceId);
    assert.equal(await goesWithIt(), false);
    await setIt();
    assert.equal(await goesWithIt(), true);
  });

  it("under device-held keeps a force-detached device's name until a reboot", async () => {
    lab.sabotage.add("device-held");
    const instanceId = await lab.runInstance();
    const id = await newVolume();
    await lab.attach(id, instanceId);
    await lab.volumeIn(id, "attached");
    await lab.ec2.detachVolume({ VolumeId: id, Force: true });
    await lab.volumeIn(id, "available");
    await assert.rejects(lab.attach(id, instanceId), {
      name: "InvalidParameterValue",
      message: /Attachment point \/dev\/xvdf is already in use/,
    });
    await lab.ec2.rebootInstances({ InstanceIds: [instanceId] });
    await eventually("the name to be free", () =>
      lab.attach(id, instanceId).then(
        () => true,
        () => false,
      ),
    );
    await eventually("the machine to run again", () => lab.hypervisor.running.has(instanceId));
    assert.equal((await lab.volumeIn(id, "attached")).Attachments![0]!.Device, "/dev/xvdf");
    assert.deepEqual(lab.hypervisor.killed, [instanceId]);
  });

  it("finds volumes by name, zone and id", async () => {
    const one = await newVolume(zones[0], "peer-1-ssd");
    const two = await newVolume(zones[1], "peer-2-ssd");
    const found = async (Name: string, ...Values: string[]): Promise<string[]> => {
      const answer = await lab.ec2.describeVolumes({ Filters: [{ Name, Values }] });
      return answer.Volumes!.map((each) => each.VolumeId!);
    };
    assert.deepEqual(await found("tag:Name", "peer-2-ssd"), [two]);
    assert.deepEqual(await found("tag:Name", "peer-*"), [one, two]);
    assert.deepEqual(await found("availability-zone", zones[1]), [two]);
    assert.deepEqual(await found("volume-id", one), [one]);
  });

  it("attaches nothing under the sabotage no-volume", async () => {
    const instanceId = await lab.runInstance();
    const id = await newVolume();
    lab.sabotage.add("no-volume");
    await assert.rejects(lab.attach(id, instanceId), { name: "IncorrectState", message: `${id} is not 'available'.` });
    assert.equal((await lab.volume(id)).State, "available");
    lab.sabotage.delete("no-volume");
    await lab.attach(id, instanceId);
  });

  it("frees the volume if the hypervisor can't attach it", async () => {
    const instanceId = await lab.runInstance();
    const id = await newVolume();
    lab.hypervisor.failing.add("attachVolume");
    await lab.attach(id, instanceId);
    await lab.volumeIn(id, "available");
    assert.match(lab.troubles.join(), /could not be attached/);
  });

  it('shows as "error" a volume that could not be made', async () => {
    lab.hypervisor.failing.add("createVolume");
    const made = await lab.ec2.createVolume({ AvailabilityZone: zones[0], Size: 1 });
    await lab.volumeIn(made.VolumeId!, "error");
  });
});
