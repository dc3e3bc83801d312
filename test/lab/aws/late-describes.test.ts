import assert from "node:assert/strict";
import { eventually } from "../../eventually.ts";
import { startAws, type AwsUnderTest } from "./aws-under-test.ts";

const foreverMs = 600_000;
const tags = (ResourceType: "security-group" | "instance") => [{ ResourceType, Tags: [{ Key: "run", Value: "r1" }] }];

describe("lab AWS: describe calls right after a change", () => {
  let lab: AwsUnderTest;

  const groups = async (byTag = false) =>
    (await lab.ec2.describeSecurityGroups(byTag ? { Filters: [{ Name: "tag:run", Values: ["r1"] }] } : {}))
      .SecurityGroups!;
  const listedTags = async () => (await lab.ec2.describeTags({ Filters: [{ Name: "key", Values: ["run"] }] })).Tags!;
  const newGroup = async () =>
    (
      await lab.ec2.createSecurityGroup({
        GroupName: "new",
        Description: "new",
        TagSpecifications: tags("security-group"),
      })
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
      await lab.ec2.createTags({ Resources: [first!.GroupId!], Tags: [{ Key: "run", Value: "r1" }] });
      assert.deepEqual((await groups())[0]!.Tags, []);
      lab.aws.catchUp();
      assert.equal((await groups())[0]!.Tags!.length, 1);
    });

    it("still list the tags of a deleted resource", async () => {
      const id = await newGroup();
      lab.aws.catchUp();
      await lab.ec2.deleteSecurityGroup({ GroupId: id });
      assert.deepEqual(
        (await listedTags()).map(({ ResourceId }) => ResourceId),
        [id],
      );
      assert.deepEqual(await groups(true), []);
    });

    it("do the same for Auto Scaling groups", async () => {
      lab.addGroup();
      lab.aws.catchUp();
      const tagged = async () => (await lab.group()).Tags!.some(({ Key }) => Key === "run");
      const tag = {
        ResourceId: "peer-1",
        ResourceType: "auto-scaling-group",
        Key: "run",
        Value: "r1",
        PropagateAtLaunch: false,
      };
      await lab.autoScaling.createOrUpdateTags({ Tags: [tag] });
      assert.equal(await tagged(), false);
      lab.aws.catchUp();
      assert.equal(await tagged(), true);
    });
  });

  describe("when everything lags", () => {
    beforeEach(async () => (lab = await startAws({ lag: { statesMs: foreverMs, tagsMs: foreverMs } })));

    it("show the state before the change", async () => {
      lab.addGroup();
      const { id } = await eventually("an instance", () =>
        lab.aws.status().instances.find(({ state }) => state === "running"),
      );
      lab.aws.markWhole();
      const stateOf = async () => (await lab.instance(id)).State!.Name;
      const suspended = async () => (await lab.group()).SuspendedProcesses!.length;
      await lab.suspend("Launch");
      await lab.terminate(id);
      await eventually("it to be gone", () => lab.aws.status().instances[0]!.state === "terminated");
      assert.deepEqual([await stateOf(), await suspended()], ["running", 0]);
      lab.aws.catchUp();
      assert.deepEqual([await stateOf(), await suspended()], ["terminated", 1]);
    });

    it("name a stale association, which a change then fails on", async () => {
      lab.aws.markWhole();
      const VpcId = (await lab.subnets())[0]!.VpcId!;
      const association = async () =>
        (await lab.ec2.describeNetworkAcls({})).NetworkAcls![0]!.Associations![0]!.NetworkAclAssociationId!;
      const { NetworkAcl } = await lab.ec2.createNetworkAcl({ VpcId });
      const replace = async () =>
        lab.ec2.replaceNetworkAclAssociation({
          AssociationId: await association(),
          NetworkAclId: NetworkAcl!.NetworkAclId,
        });
      await replace();
      await assert.rejects(replace(), { name: "InvalidAssociationID.NotFound" });
    });

    it("are up to date until the platform has been set up", async () => {
      await lab.instance((await lab.launch()).InstanceId!);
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
