import assert from "node:assert/strict";
import { startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab AWS: missing permissions", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws()));

  it("are reported by EC2 and Auto Scaling in their own words, and by a dry run", async () => {
    lab.denied.add("ec2:TerminateInstances").add("autoscaling:SuspendProcesses");
    const id = await lab.runInstance();
    for (const DryRun of [false, true]) {
      await assert.rejects(lab.ec2.terminateInstances({ InstanceIds: [id], DryRun }), {
        name: "UnauthorizedOperation",
      });
    }
    await assert.rejects(lab.autoScaling.suspendProcesses({ AutoScalingGroupName: "any" }), {
      name: "AccessDenied",
    });
    lab.denied.clear();
    await lab.terminate(id);
  });

  it("prevent giving a group a template with an instance profile, even its current one", async () => {
    lab.addGroup();
    const { LaunchTemplateId, Version } = (await lab.group()).LaunchTemplate!;
    const give = () =>
      lab.autoScaling.updateAutoScalingGroup({
        AutoScalingGroupName: "peer-1",
        LaunchTemplate: { LaunchTemplateId, Version },
      });
    lab.denied.add("iam:PassRole");
    await assert.rejects(give(), {
      name: "AccessDenied",
      message: `You are not authorized to use launch template: ${LaunchTemplateId}`,
    });
    // The group keeps launching, and calls without a template succeed.
    await lab.untilInService();
    await lab.autoScaling.updateAutoScalingGroup({ AutoScalingGroupName: "peer-1", MaxSize: 2 });
    lab.denied.clear();
    await give();
  });

  it("prevent a launch with an instance profile, also in a dry run", async () => {
    lab.denied.add("iam:PassRole");
    const dryRun = (extra: object) => lab.launch({ DryRun: true, ...extra });
    await assert.rejects(dryRun({ IamInstanceProfile: { Name: "machine" } }), {
      name: "UnauthorizedOperation",
      message: /iam:PassRole/,
    });
    await assert.rejects(dryRun({}), { name: "DryRunOperation" });
  });

  it("keep an instance with a KMS-encrypted volume stopped, although the start call succeeds", async () => {
    const id = await lab.runInstance();
    const { VolumeId } = await lab.ec2.createVolume({
      AvailabilityZone: zones[0],
      Size: 1,
      Encrypted: true,
      KmsKeyId: "alias/data",
    });
    assert.match((await lab.volumeIn(VolumeId!, "available")).KmsKeyId!, /^arn:aws:kms:eu-west-1:\d+:alias\/data$/);
    await lab.attach(VolumeId!, id);
    await lab.stop(id);
    await lab.instanceIn(id, "stopped");

    lab.denied.add("kms:CreateGrant");
    const started = await lab.start(id);
    assert.equal(started.StartingInstances![0]!.CurrentState!.Name, "pending");
    assert.equal((await lab.instanceIn(id, "stopped")).StateReason!.Code, "Client.InternalError");
    lab.denied.clear();
    await lab.start(id);
    await lab.instanceIn(id, "running");
  });
});
