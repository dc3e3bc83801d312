import assert from "node:assert/strict";
import { DescribeInstancesCommand, RunInstancesCommand } from "@aws-sdk/client-ec2";
import type { EtcdFleet } from "../../../runner/platform/etcd/client.ts";
import { takeInventory } from "../../../runner/platform/discovery.ts";
import { matchMachines } from "../../../runner/kinds/select.ts";
import { accountId, eventually, imageId, region, startAws, type AwsUnderTest } from "../../lab/aws/aws-under-test.ts";
import { worldOf } from "./worlds.ts";

describe("the machine of an etcd member", () => {
  let aws: AwsUnderTest;
  beforeEach(async () => void (aws = await startAws({ ipv6: true })));
  afterEach(() => aws.close());

  /** The leader is on the second of two machines, with this client URL and this endpoint. */
  const leaderBy = async (
    ofMachine: (machine: { address: string; ipv6: string; name: string }) => { url: string; endpoint?: string },
  ): Promise<void> => {
    const { Instances = [] } = await aws.ec2.send(
      new RunInstancesCommand({ ImageId: imageId, MinCount: 2, MaxCount: 2 }),
    );
    await eventually("the machines to run", () =>
      Instances.every(({ InstanceId }) => aws.hypervisor.running.has(InstanceId!)),
    );
    const { Reservations = [] } = await aws.ec2.send(
      new DescribeInstancesCommand({ InstanceIds: [Instances[1]!.InstanceId!] }),
    );
    const {
      InstanceId,
      PrivateIpAddress: address = "",
      Ipv6Address: ipv6 = "",
      PrivateDnsName: name = "",
    } = Reservations[0]!.Instances![0]!;
    const { url, endpoint = "tunnel.test" } = ofMachine({ address, ipv6, name });
    const member = {
      host: endpoint,
      port: 2379,
      members: async () => [{ id: "a", name: "a", learner: false, clientUrls: [url] }],
    };
    const fleet = {
      members: [member],
      warm: async () => {},
      statuses: async () => [{ memberId: "a", clusterId: "c", leader: "a" }],
    } as unknown as EtcdFleet;
    const credentials = { accessKeyId: "tester", secretAccessKey: "secret" };
    const world = worldOf({
      aws: { region, accountId, endpoint: aws.endpoint, credentials },
      etcd: { endpoints: ["http://etcd.test:2379"], clusterId: "c" },
    });
    try {
      const inventory = await takeInventory({ ...world, etcd: async () => fleet }, { kubernetes: false });
      assert.deepEqual(
        matchMachines(inventory, { leader: true }).map(({ id }) => id),
        [InstanceId],
        url,
      );
    } finally {
      await world.close();
    }
  };

  it("is found by its address", () => leaderBy(({ address }) => ({ url: `https://${address}:2379` })));
  it("is found by its IPv6 address, in any notation", () =>
    leaderBy(({ ipv6 }) => ({ url: `https://[${ipv6.replace("::", ":0:0:0:").toUpperCase()}]:2379` })));
  it("is found by its name in the VPC", () => leaderBy(({ name }) => ({ url: `https://${name}:2379` })));
  it("is found by the endpoint at which it answers", () =>
    leaderBy(({ address }) => ({ url: "http://localhost:2379", endpoint: address })));
});
