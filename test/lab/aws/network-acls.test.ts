import assert from "node:assert/strict";
import type { DescribeNetworkAclsCommandInput, NetworkAcl } from "@aws-sdk/client-ec2";
import { startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: network ACLs", () => {
  let lab: AwsUnderTest;
  let vpcId: string;
  let subnets: string[];
  beforeEach(async () => {
    lab = await startAws();
    vpcId = (await lab.subnets())[0]!.VpcId!;
    subnets = (await lab.subnets()).map((each) => each.SubnetId!);
  });

  const acls = async (input: DescribeNetworkAclsCommandInput = {}): Promise<NetworkAcl[]> =>
    (await lab.ec2.describeNetworkAcls(input)).NetworkAcls!;
  const filtered = (Name: string, ...Values: string[]): Promise<NetworkAcl[]> => acls({ Filters: [{ Name, Values }] });
  const aclOf = async (subnetId: string): Promise<{ acl: NetworkAcl; association: string }> => {
    const [acl] = await filtered("association.subnet-id", subnetId);
    const association = acl!.Associations!.find((each) => each.SubnetId === subnetId)!.NetworkAclAssociationId!;
    return { acl: acl!, association };
  };
  const newAcl = async (): Promise<string> => {
    const answer = await lab.ec2.createNetworkAcl({
      VpcId: vpcId,
      TagSpecifications: [{ ResourceType: "network-acl", Tags: [{ Key: "firedrill:run", Value: "r1" }] }],
    });
    return answer.NetworkAcl!.NetworkAclId!;
  };
  const swap = async (AssociationId: string, NetworkAclId: string): Promise<string> =>
    (await lab.ec2.replaceNetworkAclAssociation({ AssociationId, NetworkAclId })).NewAssociationId!;
  const entry = {
    RuleNumber: 100,
    Protocol: "6",
    RuleAction: "allow",
    Egress: false,
    CidrBlock: "10.200.2.0/24",
    PortRange: { From: 2379, To: 2380 },
  } as const;
  const addEntry = (NetworkAclId: string, change: object = {}) =>
    lab.ec2.createNetworkAclEntry({ NetworkAclId, ...entry, ...change });
  const border = (zone: string) => lab.hypervisor.network().borders.find((each) => each.zone === zone)!;

  it("start with one that allows everything, on all subnets", async () => {
    const [acl, ...others] = await acls();
    assert.deepEqual(others, []);
    assert.match(acl!.NetworkAclId!, /^acl-[0-9a-f]{17}$/);
    assert.equal(acl!.IsDefault, true);
    assert.equal(acl!.VpcId, vpcId);
    assert.deepEqual(new Set(acl!.Associations!.map((each) => each.SubnetId)), new Set(subnets));
    assert.deepEqual(
      acl!.Entries!.map((each) => [each.Egress, each.RuleNumber, each.RuleAction, each.Protocol, each.CidrBlock]),
      [
        [true, 100, "allow", "-1", "0.0.0.0/0"],
        [true, 32767, "deny", "-1", "0.0.0.0/0"],
        [false, 100, "allow", "-1", "0.0.0.0/0"],
        [false, 32767, "deny", "-1", "0.0.0.0/0"],
      ],
    );
  });

  it("deny everything when new, and are found by tag, VPC and default flag", async () => {
    const id = await newAcl();
    const [made] = await filtered("tag:firedrill:run", "r1");
    assert.equal(made!.NetworkAclId, id);
    assert.deepEqual(
      made!.Entries!.map((each) => [each.RuleNumber, each.RuleAction]),
      [
        [32767, "deny"],
        [32767, "deny"],
      ],
    );
    assert.deepEqual(made!.Associations ?? [], []);
    assert.deepEqual(
      (await filtered("default", "false")).map((each) => each.NetworkAclId),
      [id],
    );
    assert.equal((await filtered("vpc-id", vpcId)).length, 2);
    await lab.ec2.createTags({ Resources: [id], Tags: [{ Key: "more", Value: "yes" }] });
    assert.equal((await filtered("tag:more", "yes")).length, 1);
  });

  it("are swapped with a new association id each time, and packets follow at once", async () => {
    const id = await newAcl();
    const { acl: original, association } = await aclOf(subnets[1]!);
    assert.deepEqual(
      border(zones[1]).ingress.map((rule) => rule.allow),
      [true],
    );
    const swapped = await swap(association, id);
    assert.notEqual(swapped, association);
    assert.deepEqual([border(zones[1]).ingress, border(zones[1]).egress], [[], []]);
    assert.equal(border(zones[0]).ingress.length, 1, "the other zones keep theirs");
    assert.equal((await aclOf(subnets[1]!)).association, swapped);
    await assert.rejects(swap(association, id), {
      name: "InvalidAssociationID.NotFound",
      message: `The association ID '${association}' does not exist`,
    });
    const back = await swap(swapped, original.NetworkAclId!);
    assert.ok(![association, swapped].includes(back));
    assert.equal((await aclOf(subnets[1]!)).acl.NetworkAclId, original.NetworkAclId);
    assert.deepEqual(
      border(zones[1]).ingress.map((rule) => rule.allow),
      [true],
    );
  });

  it("can be deleted when unused, except for the default", async () => {
    const id = await newAcl();
    const { acl, association } = await aclOf(subnets[0]!);
    const swapped = await swap(association, id);
    const remove = (NetworkAclId: string) => lab.ec2.deleteNetworkAcl({ NetworkAclId });
    await assert.rejects(remove(id), {
      name: "DependencyViolation",
      message: `The networkAcl '${id}' has dependencies and cannot be deleted.`,
    });
    await swap(swapped, acl.NetworkAclId!);
    await remove(id);
    await assert.rejects(remove(id), {
      name: "InvalidNetworkAclID.NotFound",
      message: `The networkAcl ID '${id}' does not exist`,
    });
    await assert.rejects(remove(acl.NetworkAclId!), { name: "InvalidParameterValue" });
  });

  it("keep rules in numeric order as they are added and deleted", async () => {
    const NetworkAclId = await newAcl();
    const { association } = await aclOf(subnets[2]!);
    await swap(association, NetworkAclId);
    await addEntry(NetworkAclId, { RuleNumber: 200, RuleAction: "deny" });
    await addEntry(NetworkAclId);
    const rule = { protocol: 6, peers: ["10.200.2.0/24"], ports: { from: 2379, to: 2380 }, icmp: undefined };
    assert.deepEqual(border(zones[2]).ingress, [
      { ...rule, allow: true },
      { ...rule, allow: false },
    ]);
    await assert.rejects(addEntry(NetworkAclId), {
      name: "NetworkAclEntryAlreadyExists",
      message: "The network acl entry identified by 100 already exists.",
    });

    const remove = (RuleNumber: number) => lab.ec2.deleteNetworkAclEntry({ NetworkAclId, RuleNumber, Egress: false });
    await remove(200);
    assert.deepEqual(border(zones[2]).ingress, [{ ...rule, allow: true }]);
    const [acl] = await acls({ NetworkAclIds: [NetworkAclId] });
    assert.deepEqual(
      acl!.Entries!.map((each) => [each.Egress, each.RuleNumber, each.CidrBlock]),
      [
        [true, 32767, "0.0.0.0/0"],
        [false, 100, "10.200.2.0/24"],
        [false, 32767, "0.0.0.0/0"],
      ],
    );
    await assert.rejects(remove(200), { name: "InvalidNetworkAclEntry.NotFound" });
    await assert.rejects(remove(32767), {
      name: "InvalidParameterValue",
      message: "Value (32767) for parameter ruleNumber is invalid. Rulenumber must be in range 1..32766",
    });
  });

  const nonsense: [what: string, change: object, name: string][] = [
    ["an invalid CIDR", { CidrBlock: "10.200.300.0/24" }, "InvalidParameterValue"],
    ["TCP without ports", { PortRange: undefined }, "MissingParameter"],
    ["an unknown protocol", { Protocol: "carrier-pigeon" }, "InvalidParameterValue"],
    ["an unknown action", { RuleAction: "maybe" }, "InvalidParameterValue"],
    ["ports the wrong way round", { PortRange: { From: 20, To: 10 } }, "InvalidParameterValue"],
    ["no CIDR at all", { CidrBlock: undefined }, "InvalidParameterCombination"],
    ["an unknown ACL", { NetworkAclId: "acl-00000000000000000" }, "InvalidNetworkAclID.NotFound"],
    ["an id of another kind", { NetworkAclId: "sg-00000000000000000" }, "InvalidNetworkAclID.Malformed"],
  ];
  for (const [what, change, name] of nonsense) {
    it(`refuse ${what}`, async () => {
      const NetworkAclId = await newAcl();
      await assert.rejects(addEntry(NetworkAclId, change), {
        name,
      });
    });
  }

  it("stay in force after being swapped back under the sabotage acl-stays, until a reset", async () => {
    lab.aws.markWhole();
    const id = await newAcl();
    const { acl, association } = await aclOf(subnets[0]!);
    lab.sabotage.add("acl-stays");
    const swapped = await swap(association, id);
    await swap(swapped, acl.NetworkAclId!);
    assert.equal((await aclOf(subnets[0]!)).acl.NetworkAclId, acl.NetworkAclId, "as told");
    assert.deepEqual(border(zones[0]).ingress, [], "but packets go by the other");
    lab.sabotage.clear();
    lab.aws.reset();
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(border(zones[0]).ingress.length, 1);
  });

  it("are as they were after a reset", async () => {
    lab.aws.markWhole();
    const before = JSON.stringify(lab.aws.normalForm());
    const id = await newAcl();
    const { acl, association } = await aclOf(subnets[0]!);
    await swap(association, id);
    await addEntry(acl.NetworkAclId!, { RuleNumber: 5 });
    assert.notEqual(JSON.stringify(lab.aws.normalForm()), before);
    lab.aws.reset();
    assert.equal(JSON.stringify(lab.aws.normalForm()), before);
  });

  it("allow 19 rules per direction, as the final deny counts", async () => {
    const NetworkAclId = await newAcl();
    const add = (RuleNumber: number, Egress = false) => addEntry(NetworkAclId, { RuleNumber, Egress });
    for (let number = 1; number <= 19; number++) await add(number);
    await assert.rejects(add(20), { name: "NetworkAclEntryLimitExceeded" });
    await add(20, true);
  });
});
