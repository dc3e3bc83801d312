import assert from "node:assert/strict";

import type { DescribeInstancesCommandInput, EC2ServiceException } from "@aws-sdk/client-ec2";
import { eventually } from "../../eventually.ts";
import { startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

const noInstance = "i-00000000000000000";
const noVolume = "vol-00000000000000000";

describe("lab AWS: errors match those of AWS", () => {
  let lab: AwsUnderTest;
  let instanceId: string;
  let pendingId: string;
  let volumeId: string;
  let farVolumeId: string;
  let takenVolumeId: string;

  before(async () => {
    lab = await startAws();
    instanceId = await lab.runInstance();
    [volumeId, farVolumeId, takenVolumeId] = [
      await lab.aws.createVolume({ name: "a", zone: zones[0] }),
      await lab.aws.createVolume({ name: "b", zone: zones[1] }),
      await lab.aws.createVolume({ name: "c", zone: zones[0] }),
    ];
    await lab.attach(takenVolumeId, instanceId);
    pendingId = (await lab.launch()).InstanceId!;
    await lab.terminate(pendingId);
    lab.addGroup("group");
  });
  after(() => lab.close());

  const describeInstances = (input: DescribeInstancesCommandInput) => () => lab.ec2.describeInstances(input);

  const cases: [title: string, call: () => Promise<unknown>, code: string, message?: RegExp][] = [
    [
      "a malformed id",
      describeInstances({ InstanceIds: ["i-xyz"] }),
      "InvalidInstanceID.Malformed",
      /^Invalid id: "i-xyz"$/,
    ],
    [
      "an unknown instance",
      describeInstances({ InstanceIds: [noInstance] }),
      "InvalidInstanceID.NotFound",
      /^The instance ID 'i-00000000000000000' does not exist$/,
    ],
    [
      "two unknown instances",
      describeInstances({ InstanceIds: [noInstance, "i-11111111111111111"] }),
      "InvalidInstanceID.NotFound",
      /^The instance IDs 'i-0+, i-1+' do not exist$/,
    ],
    [
      "an unknown filter",
      describeInstances({ Filters: [{ Name: "nonsense", Values: ["x"] }] }),
      "InvalidParameterValue",
      /^The filter 'nonsense' is invalid$/,
    ],
    [
      "ids and a page size together",
      describeInstances({ InstanceIds: [noInstance], MaxResults: 5 }),
      "InvalidParameterCombination",
    ],
    ["a page size out of range", describeInstances({ MaxResults: 3 }), "InvalidParameterValue", /MaxResults/],
    ["an invalid token", describeInstances({ NextToken: "junk" }), "InvalidNextToken"],
    [
      "a dry run",
      () => lab.ec2.terminateInstances({ InstanceIds: [instanceId], DryRun: true }),
      "DryRunOperation",
      /^Request would have succeeded, but DryRun flag is set\.$/,
    ],
    ["terminating an unknown instance", () => lab.terminate(instanceId, noInstance), "InvalidInstanceID.NotFound"],
    ["a launch without an image", () => lab.ec2.runInstances({ MinCount: 1, MaxCount: 1 }), "MissingParameter"],
    ["a launch of an odd image", () => lab.launch({ ImageId: "debian" }), "InvalidAMIID.Malformed"],
    ["a launch into no subnet", () => lab.launch({ SubnetId: "subnet-00000000000000000" }), "InvalidSubnetID.NotFound"],
    ["MinCount above MaxCount", () => lab.launch({ MinCount: 2 }), "InvalidParameterValue"],
    [
      "an unknown template",
      () => lab.ec2.runInstances({ MinCount: 1, MaxCount: 1, LaunchTemplate: { LaunchTemplateName: "none" } }),
      "InvalidLaunchTemplateName.NotFoundException",
    ],
    [
      "an unknown volume",
      () => lab.attach(noVolume, instanceId, "/dev/xvdg"),
      "InvalidVolume.NotFound",
      /^The volume 'vol-0+' does not exist\.$/,
    ],
    ["a volume to no instance", () => lab.attach(volumeId, noInstance, "/dev/xvdg"), "InvalidInstanceID.NotFound"],
    ["a volume of another zone", () => lab.attach(farVolumeId, instanceId, "/dev/xvdg"), "InvalidVolume.ZoneMismatch"],
    ["a volume in use", () => lab.attach(takenVolumeId, instanceId, "/dev/xvdg"), "VolumeInUse"],
    [
      "a volume to an instance that does not run",
      () => lab.attach(volumeId, pendingId, "/dev/xvdg"),
      "IncorrectState",
      /is not 'running'\.$/,
    ],
    [
      "a device that is taken",
      () => lab.attach(volumeId, instanceId),
      "InvalidParameterValue",
      /\/dev\/xvdf is already in use/,
    ],
    ["detaching a free volume", () => lab.ec2.detachVolume({ VolumeId: volumeId }), "IncorrectState"],
    [
      "detaching from another instance",
      () => lab.ec2.detachVolume({ VolumeId: takenVolumeId, InstanceId: pendingId }),
      "InvalidAttachment.NotFound",
    ],

    [
      "a volume in no zone",
      () => lab.ec2.createVolume({ AvailabilityZone: "mars-1a", Size: 1 }),
      "InvalidZone.NotFound",
    ],
    [
      "tags for an unknown volume",
      () => lab.ec2.createTags({ Resources: [noVolume], Tags: [{ Key: "a", Value: "b" }] }),
      "InvalidVolume.NotFound",
    ],
    [
      "a tag reserved for AWS",
      () => lab.ec2.createTags({ Resources: [volumeId], Tags: [{ Key: "aws:x", Value: "b" }] }),
      "InvalidParameterValue",
    ],
    ["a parameter that the lab does not have", () => lab.launch({ KernelId: "aki-1" }), "UnknownParameter", /KernelId/],
    ["an action that the lab does not have", () => lab.ec2.describeHosts({}), "InvalidAction", /DescribeHosts/],
    [
      "an unknown group",
      () => lab.autoScaling.updateAutoScalingGroup({ AutoScalingGroupName: "none", DesiredCapacity: 1 }),
      "ValidationError",
      /^AutoScalingGroup name not found/,
    ],
    [
      "a minimum above the maximum",
      () => lab.autoScaling.updateAutoScalingGroup({ AutoScalingGroupName: "group", MinSize: 5 }),
      "ValidationError",
    ],
    [
      "shrinking below the minimum",
      () =>
        eventually("a member", async () => lab.aws.status().instances.find((each) => each.group === "group")).then(
          (member) =>
            lab.autoScaling.terminateInstanceInAutoScalingGroup({
              InstanceId: member.id,
              ShouldDecrementDesiredCapacity: true,
            }),
        ),
      "ValidationError",
      /violate group's min size/,
    ],
    [
      "an instance of no group",
      () =>
        lab.autoScaling.terminateInstanceInAutoScalingGroup({
          InstanceId: instanceId,
          ShouldDecrementDesiredCapacity: false,
        }),
      "ValidationError",
      /No managed instance found/,
    ],
    [
      "an unknown process",
      () => lab.autoScaling.suspendProcesses({ AutoScalingGroupName: "group", ScalingProcesses: ["Dance"] }),
      "ValidationError",
      /Dance/,
    ],
  ];

  for (const [title, call, code, message] of cases) {
    it(`${title}: ${code}`, async () => {
      const error = await call().then(
        () => assert.fail("the call succeeded"),
        (reason: unknown) => reason as EC2ServiceException,
      );
      assert.equal(error.name, code, error.message);
      assert.equal(error.$metadata?.httpStatusCode, code === "DryRunOperation" ? 412 : 400);
      assert.match(error.$metadata.requestId!, /^[0-9a-f-]{36}$/);
      if (message !== undefined) assert.match(error.message, message);
    });
  }

  it("and none of them changed anything", () => {
    const instance = lab.aws.status().instances.find((each) => each.id === instanceId);
    assert.equal(instance?.state, "running");
    assert.deepEqual(lab.troubles, []);
  });
});
