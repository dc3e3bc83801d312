import assert from "node:assert/strict";
import {
  DescribeAutoScalingGroupsCommand,
  SuspendProcessesCommand,
  UpdateAutoScalingGroupCommand,
} from "@aws-sdk/client-auto-scaling";
import {
  AttachVolumeCommand,
  CreateVolumeCommand,
  DescribeVolumesCommand,
  RunInstancesCommand,
  StartInstancesCommand,
  StopInstancesCommand,
  TerminateInstancesCommand,
} from "@aws-sdk/client-ec2";
import {
  runInstance,
  instanceOf,
  instanceIn,
  eventually,
  imageId,
  startAws,
  zones,
  type AwsUnderTest,
} from "./aws-under-test.ts";

describe("lab AWS: missing permissions", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => void (lab = await startAws()));
  afterEach(() => lab.close());

  it("are reported by EC2 and Auto Scaling in their own words, and by a dry run", async () => {
    lab.denied.add("ec2:TerminateInstances").add("autoscaling:SuspendProcesses");
    const id = await runInstance(lab);
    for (const DryRun of [false, true]) {
      await assert.rejects(lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [id], DryRun })), {
        name: "UnauthorizedOperation",
      });
    }
    await assert.rejects(lab.autoScaling.send(new SuspendProcessesCommand({ AutoScalingGroupName: "any" })), {
      name: "AccessDenied",
    });
    lab.denied.clear();
    await lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [id] }));
  });

  it("prevent giving a group a template with an instance profile, even its current one", async () => {
    lab.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: {} });
    const [group] = (await lab.autoScaling.send(new DescribeAutoScalingGroupsCommand({}))).AutoScalingGroups!;
    const { LaunchTemplateId, Version } = group!.LaunchTemplate!;
    const give = () =>
      lab.autoScaling.send(
        new UpdateAutoScalingGroupCommand({
          AutoScalingGroupName: "peer-1",
          LaunchTemplate: { LaunchTemplateId, Version },
        }),
      );
    lab.denied.add("iam:PassRole");
    await assert.rejects(give(), {
      name: "AccessDenied",
      message: `You are not authorized to use launch template: ${LaunchTemplateId}`,
    });
    // The group keeps launching, and calls without a template succeed.
    await eventually("an instance in service", () => lab.aws.status().groups[0]!.inService === 1);
    await lab.autoScaling.send(
      new UpdateAutoScalingGroupCommand({ AutoScalingGroupName: "peer-1", HealthCheckGracePeriod: 10 }),
    );
    lab.denied.clear();
    await give();
  });

  it("prevent a launch with an instance profile, also in a dry run", async () => {
    lab.denied.add("iam:PassRole");
    const dryRun = (extra: object) =>
      lab.ec2.send(new RunInstancesCommand({ ImageId: imageId, MinCount: 1, MaxCount: 1, DryRun: true, ...extra }));
    await assert.rejects(dryRun({ IamInstanceProfile: { Name: "machine" } }), {
      name: "UnauthorizedOperation",
      message: /iam:PassRole/,
    });
    await assert.rejects(dryRun({}), { name: "DryRunOperation" });
  });

  it("keep an instance with a KMS-encrypted volume stopped, although the start call succeeds", async () => {
    const id = await runInstance(lab);
    const { VolumeId } = await lab.ec2.send(
      new CreateVolumeCommand({ AvailabilityZone: zones[0], Size: 1, Encrypted: true, KmsKeyId: "alias/data" }),
    );
    const volume = async () =>
      (await lab.ec2.send(new DescribeVolumesCommand({ VolumeIds: [VolumeId!] }))).Volumes![0]!;
    await eventually("the volume", async () => (await volume()).State === "available");
    assert.match((await volume()).KmsKeyId!, /^arn:aws:kms:eu-west-1:\d+:alias\/data$/);
    await lab.ec2.send(new AttachVolumeCommand({ VolumeId, InstanceId: id, Device: "/dev/xvdf" }));
    await lab.ec2.send(new StopInstancesCommand({ InstanceIds: [id] }));
    await instanceIn(lab, id, "stopped");

    lab.denied.add("kms:CreateGrant");
    const started = await lab.ec2.send(new StartInstancesCommand({ InstanceIds: [id] }));
    assert.equal(started.StartingInstances![0]!.CurrentState!.Name, "pending");
    await instanceIn(lab, id, "stopped");
    assert.equal((await instanceOf(lab, id)).StateReason!.Code, "Client.InternalError");
    lab.denied.clear();
    await lab.ec2.send(new StartInstancesCommand({ InstanceIds: [id] }));
    await instanceIn(lab, id, "running");
  });
});
