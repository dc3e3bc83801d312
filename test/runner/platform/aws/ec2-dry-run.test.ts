import assert from "node:assert/strict";
import * as sdk from "@aws-sdk/client-ec2";
import type { Ec2Client } from "../../../../runner/platform/aws/ec2.ts";
import { loadKinds } from "../../../../runner/kinds/kinds.ts";
import { eventually, imageId, startAws, zones, type AwsUnderTest } from "../../../lab/aws/aws-under-test.ts";
import { ec2Behind } from "./ec2-behind.ts";
import { awsError } from "../../faults/fake-errors.ts";

const lacksTheRole = { lacks: "iam:PassRole", role: "arn:aws:iam::123456789012:role/machine" };

describe("an EC2 dry run", () => {
  let aws: AwsUnderTest;
  let ec2: Ec2Client;
  beforeEach(async () => {
    aws = await startAws();
    ec2 = ec2Behind(aws.ec2);
  });
  afterEach(() => aws.close());

  async function running(count: number): Promise<sdk.Instance[]> {
    const launch = new sdk.RunInstancesCommand({ ImageId: imageId, MinCount: count, MaxCount: count });
    const { Instances = [] } = await aws.ec2.send(launch);
    await eventually("the machines to run", () =>
      Instances.every((one) => aws.hypervisor.running.has(one.InstanceId!)),
    );
    return Instances;
  }

  /** Every EC2 action that a fault or its undo may need. */
  async function needed(): Promise<string[]> {
    const { faults } = await loadKinds();
    const iam = Object.values(faults).flatMap(({ permissions }) => permissions.iam);
    return [...new Set(iam)].filter((action) => action.startsWith("ec2:")).map((action) => action.slice("ec2:".length));
  }

  it("exists for every call of a fault, and touches nothing", async () => {
    const VolumeId = await aws.aws.createVolume({ name: "data", zone: zones[0] });
    await aws.ec2.send(
      new sdk.CreateLaunchTemplateCommand({
        LaunchTemplateName: "one",
        LaunchTemplateData: { ImageId: imageId, InstanceType: "t3.micro" },
      }),
    );
    const InstanceId = (await running(1))[0]!.InstanceId!;
    await aws.ec2.send(new sdk.AttachVolumeCommand({ VolumeId, InstanceId, Device: "/dev/xvdf" }));
    await eventually(
      "the volume to be attached",
      async () =>
        (await aws.ec2.send(new sdk.DescribeVolumesCommand({}))).Volumes![0]!.Attachments?.[0]?.State === "attached",
    );
    const before = await state();

    const actions = await needed();
    assert.ok(actions.length > 15, actions.join(", "));
    const examples = await ec2.examples(actions, []);
    for (const action of actions) assert.equal(await ec2.mayWe(action, examples), "allowed", action);
    assert.deepEqual(await state(), before);
  });

  it("checks attaching each data volume to its current instance", async () => {
    const asked: unknown[] = [];
    const client = {
      async send({ input }: { input: object }) {
        asked.push(input);
        throw awsError("DryRunOperation", "would have succeeded");
      },
    };
    const BlockDeviceMappings = ["xvda", "xvdf", "xvdg"].map((name, EbsCardIndex) => ({
      DeviceName: `/dev/${name}`,
      Ebs: { VolumeId: `vol-${name}`, EbsCardIndex },
    }));
    await ec2Behind(client).mayWe("AttachVolume", {
      instances: [{ InstanceId: "i-1", RootDeviceName: "/dev/xvda", BlockDeviceMappings }],
    });
    assert.deepEqual(
      asked,
      ["xvdf", "xvdg"].map((name, index) => ({
        DryRun: true,
        InstanceId: "i-1",
        VolumeId: `vol-${name}`,
        Device: `/dev/${name}`,
        EbsCardIndex: index + 1,
      })),
    );
  });

  it("checks restoring a group's launch template that has an instance profile", async () => {
    aws.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: {} });
    await eventually("an instance in service", () => aws.aws.status().groups[0]!.inService === 1);
    const examples = await ec2.examples(["PassRole"], []);
    assert.equal(await ec2.mayWe("PassRole", examples), "allowed");
    aws.denied.add("iam:PassRole");
    assert.deepEqual(await ec2.mayWe("PassRole", examples), lacksTheRole);
  });

  it("checks an empty group by its template, not by other groups' machines", async () => {
    const Instances = await running(1);
    const template = async (LaunchTemplateName: string, more: object) => {
      const { LaunchTemplate } = await aws.ec2.send(
        new sdk.CreateLaunchTemplateCommand({
          LaunchTemplateName,
          LaunchTemplateData: { ImageId: imageId, InstanceType: "t3.micro", ...more },
        }),
      );
      return {
        template: { id: LaunchTemplate!.LaunchTemplateId!, version: "$Default" },
        subnet: Instances[0]!.SubnetId,
      };
    };
    const [plain, withProfile] = [
      await template("plain", {}),
      await template("with-profile", { IamInstanceProfile: { Name: "machine" } }),
    ];
    const mayPass = async (launch: typeof plain) => ec2.mayWe("PassRole", await ec2.examples(["PassRole"], [launch]));
    aws.denied.add("iam:PassRole");
    assert.deepEqual([await mayPass(plain), await mayPass(withProfile)], ["allowed", lacksTheRole]);
    aws.denied.clear();
    assert.equal(await mayPass(withProfile), "allowed");
  });

  it("reports a read that was executed, and reverts any other call that was", async () => {
    await running(1);
    const examples = await ec2.examples(["CreateNetworkAcl", "CreateSecurityGroup"], []);
    const reverted = "CreateNetworkAcl CreateNetworkAclEntry CreateSecurityGroup CreateLaunchTemplate CreateTags".split(
      " ",
    );
    const harmless = ["DeleteTags", "ModifyNetworkInterfaceAttribute"];
    const before = await state();
    aws.sabotage.add("dry-run-ignored");
    assert.equal(await ec2.mayWe("DescribeInstances", examples), "ignored");
    assert.equal(
      await ec2.mayWe("RevokeSecurityGroupEgress", examples),
      "unknown",
      "it is about a rule that nobody has",
    );
    for (const action of [...reverted, ...harmless]) {
      const what = harmless.includes(action) ? "it changed nothing" : "the change was reverted";
      const message = `AWS carried out ${action}, although it was only a dry run (DryRun): ${what}; no more requests are sent to this endpoint`;
      await assert.rejects(ec2.mayWe(action, examples), { name: "DryRunIgnored", exitCode: 3, message }, action);
    }
    assert.deepEqual(await state(), before);
    await assert.rejects(
      ec2.mayWe("StopInstances", examples),
      /: that can't be reverted; look at \{"InstanceIds":\["i-[0-9a-f]+"\]\}; no more requests/,
    );
  });

  it("names no real resource until an endpoint that isn't AWS's has shown that it only pretends", async () => {
    const [{ InstanceId = "" } = {}] = await running(1);
    await aws.attach(await aws.aws.createVolume({ name: "data", zone: zones[0] }), InstanceId);
    const actions = ["TerminateInstances", "StopInstances", "RebootInstances", "DetachVolume", "CreateTags"];
    const emulator = ec2Behind(aws.ec2, { isAws: false });
    const examples = await emulator.examples(actions, [InstanceId]);
    for (const action of actions) assert.equal(await emulator.mayWe(action, examples), "allowed", action);
    aws.denied.add("ec2:StopInstances");
    assert.equal(await emulator.mayWe("StopInstances", examples), "denied");

    aws.sabotage.add("dry-run-ignored");
    for (const action of actions) assert.equal(await emulator.mayWe(action, examples), "unknown", action);
    const { State, Tags = [], BlockDeviceMappings } = await aws.instance(InstanceId);
    assert.deepEqual([State!.Name, Tags, BlockDeviceMappings!.length, aws.hypervisor.killed], ["running", [], 1, []]);
  });

  it("handles more targets than fit in one request", async () => {
    const Instances = await running(2);
    const [first = "", last = ""] = Instances.map(({ InstanceId }) => InstanceId!);
    const gone = Array.from({ length: 400 }, (_, index) => `i-${String(index).padStart(17, "0")}`);
    const { instances } = await ec2.examples(["TerminateInstances"], [first, ...gone, last]);
    assert.deepEqual(
      instances.map(({ InstanceId }) => InstanceId),
      [first, last],
    );
  });

  it("is unknown if there is nothing to check it on", async () => {
    const examples = await ec2.examples(["AttachVolume", "StopInstances"], []);
    assert.equal(await ec2.mayWe("StopInstances", examples), "unknown");
    assert.equal(await ec2.mayWe("AttachVolume", examples), "unknown");
    assert.equal(await ec2.mayWe("DescribeInstances", examples), "allowed");
  });

  it("names the targets, as permissions may depend on their tags", async () => {
    const Instances = await running(3);
    const [protectedOne = "", ...targets] = Instances.map(({ InstanceId }) => InstanceId!);
    const asked: string[][] = [];
    const denying = {
      async send(command: { input: { DryRun?: boolean; InstanceIds?: string[]; Resources?: string[] } }) {
        const ids = command.input.InstanceIds ?? command.input.Resources;
        if (command.input.DryRun && ids) asked.push(ids.toSorted());
        if (command.input.DryRun && ids?.includes(protectedOne))
          throw awsError("UnauthorizedOperation", "You are not authorized");
        return aws.ec2.send(command as never);
      },
    };
    const choosy = ec2Behind(denying);
    const actions = ["TerminateInstances", "CreateTags"];
    const about = await choosy.examples(actions, [...targets, "i-00000000000000000"]);
    for (const action of actions) assert.equal(await choosy.mayWe(action, about), "allowed", action);
    assert.deepEqual(asked, [targets.toSorted(), targets.toSorted()]);
    const all = await choosy.examples(actions, [protectedOne, ...targets]);
    for (const action of actions) assert.equal(await choosy.mayWe(action, all), "denied", action);
  });

  it("splits a query with more values than EC2 takes in one call, and returns each thing once", async () => {
    const there = await ec2.subnets({});
    const vpcs = [...new Set(there.map(({ vpc }) => vpc))];
    const nowhere = Array.from({ length: 250 }, (_, index) => `subnet-${String(index).padStart(17, "0")}`);
    const ids = there.flatMap(({ id }) => [id, ...nowhere]);
    assert.ok(there.length > 1);
    assert.deepEqual(await ec2.subnets({ "vpc-id": vpcs, "subnet-id": ids }), there);
    assert.equal((await ec2.networkAcls({ "association.subnet-id": ids })).length, 1);
    await assert.rejects(
      aws.ec2.send(new sdk.DescribeSubnetsCommand({ Filters: [{ Name: "subnet-id", Values: ids }] })),
      { name: "FilterLimitExceeded" },
    );
  });

  async function state(): Promise<unknown> {
    const all = await Promise.all([
      aws.ec2.send(new sdk.DescribeInstancesCommand({})),
      aws.ec2.send(new sdk.DescribeVolumesCommand({})),
      aws.ec2.send(new sdk.DescribeNetworkAclsCommand({})),
      aws.ec2.send(new sdk.DescribeSecurityGroupsCommand({})),
      aws.ec2.send(new sdk.DescribeLaunchTemplatesCommand({})),
      aws.ec2.send(new sdk.DescribeTagsCommand({})),
    ]);
    return all.map(({ $metadata: _of, ...answer }) => answer);
  }
});
