import assert from "node:assert/strict";
import {
  CreateOrUpdateTagsCommand,
  DescribeAutoScalingGroupsCommand,
  SuspendProcessesCommand,
} from "@aws-sdk/client-auto-scaling";
import {
  CreateNetworkAclCommand,
  CreateSecurityGroupCommand,
  CreateTagsCommand,
  DeleteSecurityGroupCommand,
  DescribeInstancesCommand,
  DescribeNetworkAclsCommand,
  DescribeSecurityGroupsCommand,
  DescribeTagsCommand,
  DescribeSubnetsCommand,
  ReplaceNetworkAclAssociationCommand,
  RunInstancesCommand,
  TerminateInstancesCommand,
} from "@aws-sdk/client-ec2";
import { eventually, imageId, startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

const foreverMs = 600_000;
const tags = (ResourceType: "security-group" | "instance") => [{ ResourceType, Tags: [{ Key: "run", Value: "r1" }] }];

describe("lab AWS: describe calls right after a change", () => {
  let lab: AwsUnderTest;
  afterEach(() => lab.close());

  const groups = async (byTag = false) =>
    (
      await lab.ec2.send(
        new DescribeSecurityGroupsCommand(byTag ? { Filters: [{ Name: "tag:run", Values: ["r1"] }] } : {}),
      )
    ).SecurityGroups!;
  const listedTags = async () =>
    (await lab.ec2.send(new DescribeTagsCommand({ Filters: [{ Name: "key", Values: ["run"] }] }))).Tags!;
  const newGroup = async () =>
    (
      await lab.ec2.send(
        new CreateSecurityGroupCommand({
          GroupName: "new",
          Description: "new",
          TagSpecifications: tags("security-group"),
        }),
      )
    ).GroupId!;

  describe("when tags lag behind the rest", () => {
    beforeEach(async () => {
      lab = await startAws({ lag: { statesMs: 0, tagsMs: foreverMs } });
      lab.aws.markWhole();
    });

    it("show a new resource with its tags, but don't find it by them", async () => {
      const id = await newGroup();
      const found = (await groups()).find(({ GroupId }) => GroupId === id)!;
      assert.deepEqual(found.Tags, [{ Key: "run", Value: "r1" }]);
      assert.deepEqual([await groups(true), await listedTags()], [[], []]);
      lab.aws.catchUp();
      assert.deepEqual([(await groups(true)).length, (await listedTags()).length], [1, 1]);
    });

    it("omit tags that were added later", async () => {
      const [first] = await groups();
      await lab.ec2.send(new CreateTagsCommand({ Resources: [first!.GroupId!], Tags: [{ Key: "run", Value: "r1" }] }));
      assert.deepEqual((await groups())[0]!.Tags, []);
      lab.aws.catchUp();
      assert.equal((await groups())[0]!.Tags!.length, 1);
    });

    it("still list the tags of a deleted resource", async () => {
      const id = await newGroup();
      lab.aws.catchUp();
      await lab.ec2.send(new DeleteSecurityGroupCommand({ GroupId: id }));
      assert.deepEqual(
        (await listedTags()).map(({ ResourceId }) => ResourceId),
        [id],
      );
      assert.deepEqual(await groups(true), []);
    });

    it("do the same for Auto Scaling groups", async () => {
      lab.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: {} });
      lab.aws.catchUp();
      const tagged = async () =>
        (await lab.autoScaling.send(new DescribeAutoScalingGroupsCommand({}))).AutoScalingGroups![0]!.Tags!.some(
          ({ Key }) => Key === "run",
        );
      const tag = {
        ResourceId: "peer-1",
        ResourceType: "auto-scaling-group",
        Key: "run",
        Value: "r1",
        PropagateAtLaunch: false,
      };
      await lab.autoScaling.send(new CreateOrUpdateTagsCommand({ Tags: [tag] }));
      assert.equal(await tagged(), false);
      lab.aws.catchUp();
      assert.equal(await tagged(), true);
    });
  });

  describe("when everything lags", () => {
    beforeEach(async () => void (lab = await startAws({ lag: { statesMs: foreverMs, tagsMs: foreverMs } })));

    it("show the state before the change", async () => {
      lab.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: {} });
      const { id } = await eventually("an instance", () =>
        lab.aws.status().instances.find(({ state }) => state === "running"),
      );
      lab.aws.markWhole();
      const stateOf = async () =>
        (await lab.ec2.send(new DescribeInstancesCommand({ InstanceIds: [id] }))).Reservations![0]!.Instances![0]!
          .State!.Name;
      const suspended = async () =>
        (await lab.autoScaling.send(new DescribeAutoScalingGroupsCommand({}))).AutoScalingGroups![0]!
          .SuspendedProcesses!.length;
      await lab.autoScaling.send(
        new SuspendProcessesCommand({ AutoScalingGroupName: "peer-1", ScalingProcesses: ["Launch"] }),
      );
      await lab.ec2.send(new TerminateInstancesCommand({ InstanceIds: [id] }));
      await eventually("it to be gone", () => lab.aws.status().instances[0]!.state === "terminated");
      assert.deepEqual([await stateOf(), await suspended()], ["running", 0]);
      lab.aws.catchUp();
      assert.deepEqual([await stateOf(), await suspended()], ["terminated", 1]);
    });

    it("name a stale association, which a change then fails on", async () => {
      lab.aws.markWhole();
      const VpcId = (await lab.ec2.send(new DescribeSubnetsCommand({}))).Subnets![0]!.VpcId!;
      const association = async () =>
        (await lab.ec2.send(new DescribeNetworkAclsCommand({}))).NetworkAcls![0]!.Associations![0]!
          .NetworkAclAssociationId!;
      const { NetworkAcl } = await lab.ec2.send(new CreateNetworkAclCommand({ VpcId }));
      const replace = async () =>
        lab.ec2.send(
          new ReplaceNetworkAclAssociationCommand({
            AssociationId: await association(),
            NetworkAclId: NetworkAcl!.NetworkAclId,
          }),
        );
      await replace();
      await assert.rejects(replace(), { name: "InvalidAssociationID.NotFound" });
    });

    it("are up to date until the platform has been set up", async () => {
      const { Instances } = await lab.ec2.send(new RunInstancesCommand({ ImageId: imageId, MinCount: 1, MaxCount: 1 }));
      await lab.ec2.send(new DescribeInstancesCommand({ InstanceIds: [Instances![0]!.InstanceId!] }));
    });
  });

  it("catch up by themselves after a while", async () => {
    lab = await startAws({ lag: { statesMs: 150, tagsMs: 300 } });
    lab.aws.markWhole();
    const id = await newGroup();
    await eventually("the group", async () => (await groups()).some(({ GroupId }) => GroupId === id));
    await eventually("its tags", async () => (await groups(true)).length === 1);
  });
});
