import assert from "node:assert/strict";
import { startAws, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2 with IPv6", () => {
  let lab: AwsUnderTest;
  beforeEach(async () => (lab = await startAws({ ipv6: true })));

  it("gives each subnet a range, and has one IPv6-only subnet", async () => {
    const all = (await lab.subnets()).map(({ CidrBlock, Ipv6Native, Ipv6CidrBlockAssociationSet }) => [
      CidrBlock,
      Ipv6Native,
      Ipv6CidrBlockAssociationSet![0]!.Ipv6CidrBlock,
    ]);
    assert.deepEqual(all, [
      ["10.200.1.0/24", false, "2001:db8:0:c801::/64"],
      ["10.200.2.0/24", false, "2001:db8:0:c802::/64"],
      ["10.200.3.0/24", false, "2001:db8:0:c803::/64"],
      [undefined, true, "2001:db8:0:c8ff::/64"],
    ]);
  });

  it("gives each instance an address, and launches none in the IPv6-only subnet", async () => {
    const instance = await lab.instance((await lab.launch()).InstanceId!);
    assert.equal(instance.Ipv6Address, "2001:db8:0:c801::5");
    assert.equal(instance.NetworkInterfaces![0]!.Ipv6Addresses![0]!.Ipv6Address, "2001:db8:0:c801::5");
    await assert.rejects(lab.launch({ SubnetId: (await lab.subnets()).at(-1)!.SubnetId }), {
      name: "InsufficientFreeAddressesInSubnet",
    });
  });

  it("has separate network ACL rules, whose final deny counts towards the limit", async () => {
    const [acl] = (await lab.ec2.describeNetworkAcls({})).NetworkAcls!;
    const incoming = acl!
      .Entries!.filter(({ Egress }) => !Egress)
      .map(({ RuleNumber, RuleAction, CidrBlock, Ipv6CidrBlock }) => [
        RuleNumber,
        RuleAction,
        CidrBlock ?? Ipv6CidrBlock,
      ]);
    assert.deepEqual(incoming, [
      [100, "allow", "0.0.0.0/0"],
      [101, "allow", "::/0"],
      [32_767, "deny", "0.0.0.0/0"],
      [32_768, "deny", "::/0"],
    ]);
    const { NetworkAcl } = await lab.ec2.createNetworkAcl({ VpcId: acl!.VpcId });
    const add = (RuleNumber: number, Ipv6CidrBlock: string) =>
      lab.ec2.createNetworkAclEntry({
        NetworkAclId: NetworkAcl!.NetworkAclId,
        RuleNumber,
        Protocol: "-1",
        RuleAction: "deny",
        Egress: false,
        Ipv6CidrBlock,
      });
    await assert.rejects(add(1, "2001:db8::/129"), { name: "InvalidParameterValue" });
    await assert.rejects(add(1, "10.0.0.0/8"), { name: "InvalidParameterValue" });
    for (let number = 1; number <= 18; number++) await add(number, "2001:db8::/32");
    await assert.rejects(add(19, "2001:db8::/32"), { name: "NetworkAclEntryLimitExceeded" });
  });
});
