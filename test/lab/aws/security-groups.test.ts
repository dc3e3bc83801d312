import assert from "node:assert/strict";
import type { Instance, IpPermission, SecurityGroup } from "@aws-sdk/client-ec2";
import { startAws, type AwsUnderTest } from "./aws-under-test.ts";

const everything: IpPermission = { IpProtocol: "-1", IpRanges: [{ CidrIp: "0.0.0.0/0" }] };
const etcd: IpPermission = { IpProtocol: "tcp", FromPort: 2379, ToPort: 2380, IpRanges: [{ CidrIp: "10.200.0.0/16" }] };

describe("lab EC2: security groups", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws()));

  const newGroup = async (GroupName: string): Promise<string> => {
    const answer = await lab.ec2.createSecurityGroup({
      GroupName,
      Description: "for a test",
      TagSpecifications: [{ ResourceType: "security-group", Tags: [{ Key: "firedrill:run", Value: "r1" }] }],
    });
    assert.match(answer.GroupId!, /^sg-[0-9a-f]{17}$/);
    return answer.GroupId!;
  };
  const group = async (id: string): Promise<SecurityGroup> =>
    (await lab.ec2.describeSecurityGroups({ GroupIds: [id] })).SecurityGroups![0]!;
  const runs = async () => lab.instance(await lab.runInstance());
  const swap = ({ NetworkInterfaces }: Instance, Groups: string[]) =>
    lab.ec2.modifyNetworkInterfaceAttribute({ NetworkInterfaceId: NetworkInterfaces![0]!.NetworkInterfaceId, Groups });
  const remove = (GroupId: string) => lab.ec2.deleteSecurityGroup({ GroupId });
  const enforced = (id: string) => lab.hypervisor.network().groups.find((each) => each.id === id);

  it("start with a default group, whose members may reach each other and the outside", async () => {
    const { SecurityGroups } = await lab.ec2.describeSecurityGroups({});
    const [first] = SecurityGroups!;
    assert.equal(SecurityGroups!.length, 1);
    assert.equal(first!.GroupName, "default");
    assert.deepEqual(
      first!.IpPermissions!.map((each) => [each.IpProtocol, each.UserIdGroupPairs![0]!.GroupId]),
      [["-1", first!.GroupId]],
    );
    assert.deepEqual(
      first!.IpPermissionsEgress!.map((each) => each.IpRanges),
      [[{ CidrIp: "0.0.0.0/0" }]],
    );
    await assert.rejects(remove(first!.GroupId!), {
      name: "CannotDelete",
    });
    const one = await runs();
    const other = await runs();
    const rules = enforced(first!.GroupId!)!;
    assert.deepEqual(rules.ingress[0]!.peers, [one.PrivateIpAddress, other.PrivateIpAddress], "its own members");
  });

  it("allow nothing in and everything out when new, and have unique names", async () => {
    const id = await newGroup("empty");
    const made = await group(id);
    assert.deepEqual(made.IpPermissions ?? [], []);
    assert.deepEqual(
      made.IpPermissionsEgress!.map((each) => each.IpProtocol),
      ["-1"],
    );
    assert.deepEqual(made.Tags, [{ Key: "firedrill:run", Value: "r1" }]);
    await assert.rejects(newGroup("empty"), { name: "InvalidGroup.Duplicate" });
    await lab.ec2.revokeSecurityGroupEgress({ GroupId: id, IpPermissions: [everything] });
    assert.deepEqual((await group(id)).IpPermissionsEgress ?? [], []);
    await assert.rejects(lab.ec2.revokeSecurityGroupEgress({ GroupId: id, IpPermissions: [everything] }), {
      name: "InvalidPermission.NotFound",
    });
  });

  it("let in what was authorised, and refuse duplicates", async () => {
    const id = await newGroup("etcd");
    await lab.ec2.authorizeSecurityGroupIngress({ GroupId: id, IpPermissions: [etcd] });
    assert.deepEqual(enforced(id)!.ingress, [
      { protocol: 6, peers: ["10.200.0.0/16"], ports: { from: 2379, to: 2380 }, icmp: undefined },
    ]);
    await assert.rejects(lab.ec2.authorizeSecurityGroupIngress({ GroupId: id, IpPermissions: [etcd] }), {
      name: "InvalidPermission.Duplicate",
      message: 'the specified rule "peer: 10.200.0.0/16, TCP, from port: 2379, to port: 2380, ALLOW" already exists',
    });
  });

  it("are swapped on the interface of an instance, and back", async () => {
    const before = await runs();

    const originals = before.SecurityGroups!.map((each) => each.GroupId!);
    assert.deepEqual(
      before.SecurityGroups!.map((each) => each.GroupName),
      ["default"],
    );
    const id = await newGroup("isolated");

    await swap(before, [id]);
    assert.deepEqual(enforced(id)!.addresses, [before.PrivateIpAddress]);
    assert.deepEqual(enforced(originals[0]!)!.addresses, []);
    assert.deepEqual((await lab.instance(before.InstanceId!)).SecurityGroups, [{ GroupId: id, GroupName: "isolated" }]);
    const found = await lab.ec2.describeNetworkInterfaces({ Filters: [{ Name: "group-id", Values: [id] }] });
    assert.deepEqual(
      found.NetworkInterfaces!.map((each) => [
        each.Attachment?.InstanceId,
        each.PrivateIpAddress,
        each.Groups![0]!.GroupId,
      ]),
      [[before.InstanceId, before.PrivateIpAddress, id]],
    );
    await assert.rejects(remove(id), {
      name: "DependencyViolation",
      message: `resource ${id} has a dependent object`,
    });
    await swap(before, originals);
    assert.deepEqual(enforced(originals[0]!)!.addresses, [before.PrivateIpAddress]);
    await remove(id);
    await assert.rejects(group(id), {
      name: "InvalidGroup.NotFound",
      message: `The security group '${id}' does not exist`,
    });
    await assert.rejects(swap(before, [id]), { name: "InvalidGroup.NotFound" });
    await assert.rejects(swap({ NetworkInterfaces: [{ NetworkInterfaceId: "eni-00000000000000000" }] }, originals), {
      name: "InvalidNetworkInterfaceID.NotFound",
    });
  });

  it("can't be deleted while another group refers to them", async () => {
    const clients = await newGroup("clients");
    const servers = await newGroup("servers");
    await lab.ec2.authorizeSecurityGroupIngress({
      GroupId: servers,
      IpPermissions: [{ IpProtocol: "tcp", FromPort: 80, ToPort: 80, UserIdGroupPairs: [{ GroupId: clients }] }],
    });
    await assert.rejects(remove(clients), {
      name: "DependencyViolation",
    });
    await remove(servers);
    await remove(clients);
  });

  it("can be deleted once their instance is gone", async () => {
    const one = await runs();
    const id = await newGroup("mine");
    await swap(one, [id]);
    await lab.terminate(one.InstanceId!);
    await lab.instanceIn(one.InstanceId!, "terminated");
    await remove(id);
    assert.deepEqual((await lab.instance(one.InstanceId!)).NetworkInterfaces ?? [], []);
  });

  it("stay in force after being swapped back under the sabotage groups-stay", async () => {
    const one = await runs();
    const originals = one.SecurityGroups!.map((each) => each.GroupId!);
    const id = await newGroup("isolated");
    lab.sabotage.add("groups-stay");
    await swap(one, [id]);
    await swap(one, originals);
    assert.deepEqual(
      (await lab.instance(one.InstanceId!)).SecurityGroups!.map((each) => each.GroupId),
      originals,
    );
    assert.deepEqual(enforced(id)!.addresses, [one.PrivateIpAddress]);
  });
});
