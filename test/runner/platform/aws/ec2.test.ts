import assert from "node:assert/strict";
import { ec2Behind } from "./ec2-behind.ts";

describe("an EC2 instance", () => {
  it("has the IPv4 and IPv6 prefixes that are delegated to it", async () => {
    const NetworkInterfaces = [
      { Ipv4Prefixes: [{ Ipv4Prefix: "10.0.0.16/28" }], Ipv6Prefixes: [{ Ipv6Prefix: "2001:db8::/80" }] },
    ];
    const ec2 = ec2Behind({
      send: async () => ({ Reservations: [{ Instances: [{ InstanceId: "i-1", NetworkInterfaces }] }] }),
    });
    const [instance] = await ec2.instances({});
    assert.deepEqual(instance!.secondary, ["10.0.0.16/28", "2001:db8::/80"]);
  });

  it("tells the disks that it was launched with from those attached later", async () => {
    const BlockDeviceMappings = Object.entries({ xvda: 0, xvdb: 15_000, xvdc: 0 }).map(([name, atMs]) => ({
      DeviceName: `/dev/${name}`,
      Ebs: { AttachTime: new Date(atMs) },
    }));
    const Instances = [{ RootDeviceName: "/dev/xvda", BlockDeviceMappings }];
    const [instance] = await ec2Behind({ send: async () => ({ Reservations: [{ Instances }] }) }).instances();
    assert.deepEqual(
      instance!.volumes.map(({ isFromLaunch }) => isFromLaunch),
      [undefined, undefined, true],
    );
  });

  it("has instance store if its type does", async () => {
    const Instances = ["m5.large", "m5d.large", "i4i.large"].map((InstanceType) => ({
      InstanceId: InstanceType,
      InstanceType,
    }));
    const found = await ec2Behind({ send: async () => ({ Reservations: [{ Instances }] }) }).instances();
    assert.deepEqual(
      found.map(({ hasInstanceStore }) => hasInstanceStore),
      [undefined, true, true],
    );
  });

  it("is stopped with SkipOsShutdown only if that is asked for", async () => {
    const sent: object[] = [];
    const ec2 = ec2Behind({ send: async ({ input }: { input: object }) => sent.push(input) });
    await ec2.stop(["i-1"]);
    await ec2.stop(["i-1"], { shutdown: false });
    assert.deepEqual(sent, [{ InstanceIds: ["i-1"] }, { InstanceIds: ["i-1"], SkipOsShutdown: true }]);
  });
});
