import assert from "node:assert/strict";
import type { Instance } from "@aws-sdk/client-ec2";
import { eventually } from "../../eventually.ts";
import { startAws, zones, type AwsUnderTest } from "./aws-under-test.ts";

describe("lab EC2: a walled part", () => {
  let lab: AwsUnderTest;
  let masters: string;
  beforeEach(async () => {
    lab = await startAws({
      peers: [{ name: "vault", cidr: "10.201.0.0/16", subnets: [{ zone: zones[1], cidr: "10.201.2.0/24" }] }],
    });
    masters = await lab.aws.createSecurityGroup({
      name: "masters",
      description: "masters",
      from: { cidr: "10.200.0.0/16" },
      ports: [{ from: 22, to: 22 }],
    });
    const vault = await lab.aws.createSecurityGroup({
      name: "vault",
      description: "vault",
      vpc: "vault",
      from: { group: masters },
      ports: [{ from: 8200, to: 8200 }],
    });
    lab.aws.createGroup({ name: "master", zones: [zones[1]], userData: "true", tags: {}, securityGroupIds: [masters] });
    lab.aws.createGroup({
      name: "vault",
      zones: [zones[1]],
      subnets: ["vault"],
      userData: "true",
      tags: {},
      securityGroupIds: [vault],
    });
    await eventually("both to be in service", () => lab.aws.status().groups.every(({ inService }) => inService === 1));
    lab.aws.markWhole();
  });

  const living = async (): Promise<Instance> => {
    const { Reservations } = await lab.ec2.describeInstances({
      Filters: [
        { Name: "tag:Name", Values: ["vault"] },
        { Name: "instance-state-name", Values: ["running"] },
      ],
    });
    return Reservations!.flatMap(({ Instances }) => Instances!)[0]!;
  };

  it("has machines in a separate VPC, which only one group reaches, on one port", async () => {
    const { PrivateIpAddress, SecurityGroups } = await living();
    assert.match(PrivateIpAddress!, /^10\.201\.2\./);
    const master = lab.aws.status().instances.find(({ group }) => group === "master")!.address;
    const { ingress } = lab.hypervisor.network().groups.find(({ id }) => id === SecurityGroups![0]!.GroupId)!;
    assert.deepEqual(
      ingress.map(({ protocol, peers, ports }) => [protocol, peers, ports]),
      [
        [6, [master], { from: 8200, to: 8200 }],
        [1, [master], undefined],
      ],
    );
  });

  it("comes up too open under the sabotage wall-opens-on-recovery, until a reset", async () => {
    lab.sabotage.add("wall-opens-on-recovery");
    const before = await living();
    await lab.terminate(before.InstanceId!);
    await eventually(
      "a replacement",
      async () => ((await living())?.InstanceId ?? before.InstanceId) !== before.InstanceId,
    );
    assert.deepEqual(
      (await living()).SecurityGroups!.map(({ GroupName }) => GroupName),
      ["vault", "launch-wizard-1"],
    );
    lab.sabotage.clear();
    lab.aws.reset();
    assert.deepEqual(
      (await living()).SecurityGroups!.map(({ GroupName }) => GroupName),
      ["vault"],
    );
  });

  it("is peered with the main VPC, with routes both ways", async () => {
    const { RouteTables } = await lab.ec2.describeRouteTables({});
    const routes = RouteTables!.map(({ Routes }) =>
      Routes!.map((one) => `${one.DestinationCidrBlock} ${one.GatewayId ?? one.VpcPeeringConnectionId}`),
    );
    const peering = RouteTables![1]!.VpcId!.replace("vpc-", "pcx-");
    assert.deepEqual(routes, [
      ["10.200.0.0/16 local", `10.201.0.0/16 ${peering}`],
      ["10.201.0.0/16 local", `10.200.0.0/16 ${peering}`],
    ]);
  });

  it("refuses an instance with a security group from the other VPC", async () => {
    const { SubnetId, VpcId } = await living();

    await assert.rejects(lab.launch({ SubnetId, SecurityGroupIds: [masters] }), {
      name: "InvalidParameter",
      message: `Security group ${masters} and subnet ${SubnetId} belong to different networks.`,
    });
    const launched = await lab.launch({ SubnetId });
    const { SecurityGroups } = await lab.ec2.describeSecurityGroups({
      Filters: [
        { Name: "group-name", Values: ["default"] },
        { Name: "vpc-id", Values: [VpcId!] },
      ],
    });
    assert.deepEqual(
      launched.SecurityGroups!.map(({ GroupId }) => GroupId),
      [SecurityGroups![0]!.GroupId],
      "without one it has its own VPC's default group",
    );
  });
});
