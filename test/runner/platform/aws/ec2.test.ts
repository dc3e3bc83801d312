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
});
