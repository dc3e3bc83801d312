import assert from "node:assert/strict";
import {
  AttachNetworkInterfaceCommand,
  AttachVolumeCommand,
  CreateNetworkInterfaceCommand,
  DescribeInstancesCommand,
  DescribeNetworkAclsCommand,
  DescribeNetworkInterfacesCommand,
  DescribeSecurityGroupsCommand,
  DescribeSubnetsCommand,
  ModifyInstanceAttributeCommand,
  RunInstancesCommand,
} from "@aws-sdk/client-ec2";
import type { World } from "../../../../runner/platform/world.ts";
import {
  accountId,
  eventually,
  imageId,
  region,
  startAws,
  zones,
  type AwsUnderTest,
} from "../../../lab/aws/aws-under-test.ts";
import asgLaunchFailure from "../../../../runner/faults/aws/asg-launch-failure/asg-launch-failure.ts";
import asgSuspend from "../../../../runner/faults/aws/asg-suspend/asg-suspend.ts";
import instanceIsolate from "../../../../runner/faults/aws/instance-isolate/instance-isolate.ts";
import volumeDetach from "../../../../runner/faults/aws/volume-detach/volume-detach.ts";
import zonePartition from "../../../../runner/faults/aws/zone-partition/zone-partition.ts";
import type { Fault } from "../../../../runner/kinds/index.ts";
import { worldOf } from "../../platform/worlds.ts";
import { selecting } from "../fault-under-test.ts";
import { injectOn, planOn } from "../real-clients.ts";

const foreverMs = 600_000;

describe("a fault on an EC2 with IPv6 that never shows tags", () => {
  let lab: AwsUnderTest;
  let world: World;
  let instance: string;
  const launch = async (AvailabilityZone: string): Promise<string> => {
    const { Instances } = await lab.ec2.send(
      new RunInstancesCommand({ ImageId: imageId, MinCount: 1, MaxCount: 1, Placement: { AvailabilityZone } }),
    );
    const id = Instances![0]!.InstanceId!;
    await eventually("the machine to run", () => lab.hypervisor.running.has(id));
    return id;
  };
  /** How late states are reported; tags never are. */
  const start = async (statesMs = 0, zone: string = zones[0]): Promise<void> => {
    lab = await startAws({ ipv6: true, lag: { statesMs, tagsMs: foreverMs } });
    const aws = {
      region,
      accountId,
      endpoint: lab.endpoint,
      credentials: { accessKeyId: "tester", secretAccessKey: "secret" },
    };
    world = worldOf({ aws });
    instance = await launch(zone);
    lab.aws.markWhole();
  };
  afterEach(async () => {
    await world.close();
    await lab.close();
  });

  const machine = async () =>
    (await lab.ec2.send(new DescribeInstancesCommand({ InstanceIds: [instance] }))).Reservations![0]!.Instances![0]!;
  const network = async () => {
    const [interfaces, groups, acls] = await Promise.all([
      lab.ec2.send(new DescribeNetworkInterfacesCommand({})),
      lab.ec2.send(new DescribeSecurityGroupsCommand({})),
      lab.ec2.send(new DescribeNetworkAclsCommand({})),
    ]);
    const of = (acl: NonNullable<typeof acls.NetworkAcls>[number]) => [
      acl.NetworkAclId,
      acl.Entries,
      acl.Associations!.map(({ SubnetId = "" }) => SubnetId).sort(),
    ];
    return [
      interfaces.NetworkInterfaces!.map(({ Groups }) => Groups),
      groups.SecurityGroups,
      acls.NetworkAcls!.map(of),
    ];
  };

  async function breakBy(fault: Fault, spec: Record<string, unknown>): Promise<() => Promise<string>> {
    lab.aws.markWhole();
    return injectOn(world, fault, spec);
  }

  it("blocks all egress from an isolated machine, and restores its groups", async () => {
    await start();
    const before = await network();
    const undo = await breakBy(instanceIsolate, selecting(instance));
    const GroupIds = (await machine()).SecurityGroups!.map(({ GroupId }) => GroupId!);
    const [group] = (await lab.ec2.send(new DescribeSecurityGroupsCommand({ GroupIds }))).SecurityGroups!;
    assert.deepEqual([group!.IpPermissions, group!.IpPermissionsEgress], [[], []]);
    assert.match(await undo(), /restored the security groups of \S+; deleted our security group$/);
    assert.deepEqual(await network(), before);
  });

  it("denies the other zones over IPv6 too, even IPv6-only subnets, keeps the subnet's rules, and restores its ACL", async () => {
    // The first zone has an IPv6-only subnet.
    await start(0, zones[1]);
    const before = await network();
    const undo = await breakBy(zonePartition, { select: { zone: zones[1] } });
    const subnet = (await machine()).SubnetId!;
    const [acl] = (
      await lab.ec2.send(
        new DescribeNetworkAclsCommand({ Filters: [{ Name: "association.subnet-id", Values: [subnet] }] }),
      )
    ).NetworkAcls!;
    const incoming = acl!
      .Entries!.filter(({ Egress, RuleNumber = 0 }) => !Egress && RuleNumber < 32_767)
      .map(({ RuleAction, CidrBlock, Ipv6CidrBlock }) => `${RuleAction} ${CidrBlock ?? Ipv6CidrBlock}`);
    const denied = [
      "10.200.1.0/24",
      "10.200.3.0/24",
      "2001:db8:0:c801::/64",
      "2001:db8:0:c803::/64",
      "2001:db8:0:c8ff::/64",
    ];
    assert.deepEqual(incoming, [...denied.map((cidr) => `deny ${cidr}`), "allow 0.0.0.0/0", "allow ::/0"]);
    assert.match(await undo(), /deleted our network ACL$/);
    assert.deepEqual(await network(), before);
  });

  it("isolates every interface of a machine, and restores each", async () => {
    await start();
    const other = await launch(zones[0]);
    await lab.aws.createBalancer({
      name: "web",
      zones: [zones[0], zones[1]],
      port: 80,
      targetPort: 8080,
      healthPath: "/",
      drainSeconds: 1,
      webAcl: "web",
    });
    const { Subnets } = await lab.ec2.send(
      new DescribeSubnetsCommand({ Filters: [{ Name: "ipv6-native", Values: ["true"] }] }),
    );
    const further = Subnets![0]!.SubnetId!;
    for (const InstanceId of [instance, other]) {
      const { NetworkInterface } = await lab.ec2.send(new CreateNetworkInterfaceCommand({ SubnetId: further }));
      await lab.ec2.send(
        new AttachNetworkInterfaceCommand({
          InstanceId,
          NetworkInterfaceId: NetworkInterface!.NetworkInterfaceId,
          DeviceIndex: 1,
        }),
      );
    }
    const before = await network();
    const cutOff = async () =>
      new Set(
        (await lab.ec2.send(new DescribeNetworkAclsCommand({}))).NetworkAcls!.flatMap(
          ({ IsDefault, Associations = [] }) => (IsDefault ? [] : Associations.map(({ SubnetId }) => SubnetId)),
        ),
      );
    const plan = await planOn(world, zonePartition, { scope: "all", select: { names: [instance], zone: zones[0] } });
    assert.deepEqual(
      [plan.targets, plan.bystanders!].map((some) => some.map(({ id }) => id)),
      [[instance, other], [other]],
    );
    assert.match(plan.says, /; also in these subnets and cut off: ELB app\/web\/\w+$/);
    let undo = await breakBy(zonePartition, { scope: "all", select: { names: [instance], zone: zones[0] } });
    assert.deepEqual(await cutOff(), new Set([(await machine()).SubnetId, further]));
    await undo();
    assert.deepEqual(await network(), before);
    undo = await breakBy(instanceIsolate, selecting(instance));
    assert.equal(
      new Set(
        (await machine()).NetworkInterfaces!.flatMap(({ Groups = [] }) => Groups.map(({ GroupName }) => GroupName)),
      ).size,
      1,
    );
    await undo();
    assert.deepEqual(await network(), before);
  });

  for (const [fault, spec] of [
    [instanceIsolate, () => ({ names: [instance] })],
    [zonePartition, () => ({ zone: zones[0] })],
  ] as const) {
    it(`restores what AWS reports as never changed: ${fault.summary}`, async () => {
      await start(foreverMs);
      const before = await network();
      const undo = await breakBy(fault, { select: spec() });
      assert.deepEqual(await network(), before, "AWS tells of the past");
      await undo();
      lab.aws.catchUp();
      assert.deepEqual(await network(), before);
    });
  }

  for (const [fault, right, on = ""] of [
    [asgSuspend, "autoscaling:ResumeProcesses"],
    [asgLaunchFailure, "autoscaling:UpdateAutoScalingGroup"],
    // The fault itself doesn't need it: its own launch template has no instance profile.
    [asgLaunchFailure, "iam:PassRole", " on the role of instance profile machine"],
  ] as const) {
    it(`changes no group where its undo lacks ${right}`, async () => {
      await start();
      lab.aws.createGroup({ name: "peer-1", zones: [zones[0]], userData: "true", tags: {} });
      await eventually("an instance in service", () => lab.aws.status().groups[0]!.inService === 1);
      const groups = () => {
        const { groups: all, launchTemplates } = lab.aws.normalForm() as Record<string, unknown>;
        return [all, launchTemplates];
      };
      const before = groups();
      lab.denied.add(right);
      await assert.rejects(breakBy(fault, selecting("peer-1")), {
        exitCode: 3,
        message: `refused: its undo needs ${right}${on} for peer-1, which these credentials lack; grant it, see firedrill permissions`,
      });
      assert.deepEqual(groups(), before);
      lab.denied.clear();
      const undo = await breakBy(fault, selecting("peer-1"));
      assert.notDeepEqual(groups(), before);
      await undo();
      assert.deepEqual(groups(), before);
    });
  }

  it("reattaches a volume on its original card, and restores delete-on-termination", async () => {
    await start();
    const VolumeId = await lab.aws.createVolume({ name: "data", zone: zones[0] });
    await lab.ec2.send(
      new AttachVolumeCommand({ VolumeId, InstanceId: instance, Device: "/dev/xvdf", EbsCardIndex: 1 }),
    );
    const disk = async () =>
      (await machine()).BlockDeviceMappings!.find(({ DeviceName }) => DeviceName === "/dev/xvdf")?.Ebs;
    await eventually("the volume to be attached", async () => (await disk())?.Status === "attached");
    await lab.ec2.send(
      new ModifyInstanceAttributeCommand({
        InstanceId: instance,
        BlockDeviceMappings: [{ DeviceName: "/dev/xvdf", Ebs: { DeleteOnTermination: true } }],
      }),
    );
    const undo = await breakBy(volumeDetach, selecting(instance));
    await undo();
    assert.deepEqual(
      [(await disk())?.Status, (await disk())?.DeleteOnTermination, (await disk())?.EbsCardIndex],
      ["attached", true, 1],
    );
  });
});
