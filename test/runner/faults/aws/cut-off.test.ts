import assert from "node:assert/strict";
import instanceIsolate from "../../../../runner/faults/aws/instance-isolate/instance-isolate.ts";
import zonePartition from "../../../../runner/faults/aws/zone-partition/zone-partition.ts";
import type { World } from "../../../../runner/platform/world.ts";
import { FakeAws } from "./fake-aws.ts";
import { selecting, underTest } from "../fault-under-test.ts";

const zoneB = { select: { role: "etcd", zone: "eu-west-1b" } };
const peer2 = selecting("peer-2");

describe("that machines are cut off", () => {
  /** @param clientUrl what a member calls itself; the harness knows peer-2, peer-4 and peer-7 by name */
  const observed = async (
    fault: Parameters<typeof underTest>[0],
    spec: Record<string, unknown>,
    leader: string,
    clientUrl = (name: string) => `https://${name}.test:2379`,
  ) => {
    const aws = new FakeAws();
    const members = ["peer-2", "peer-4", "peer-7"].map((name, index) => ({
      name,
      id: `${"247"[index]}`.repeat(3),
      instance: `i-${"247"[index]}`,
    }));
    const statusOf = ({ id, instance }: (typeof members)[number]) => ({
      memberId: id,
      leader: aws.isCutOff(instance) ? undefined : leader,
    });
    const etcd = {
      members: members.map(({ name, instance }) => ({
        host: `${name}.test`,
        port: 2379,
        takesConnections: async () => aws.takesConnections(instance),
      })),
      statuses: async () => members.map(statusOf),
    };
    const inventory = aws.inventory();
    const listed = inventory.etcd!.members.map((member) => ({ ...member, clientUrls: [clientUrl(member.name)] }));
    aws.inventory = () => ({ ...inventory, etcd: { ...inventory.etcd!, members: listed } });
    const one = underTest(fault, aws, { ...aws.world(), etcd: async () => etcd } as unknown as World);
    const plan = await one.plan(spec);
    const before = await one.observe(plan);
    await one.inject(plan);
    return { before: before.map(({ took }) => took), after: await one.observe(plan) };
  };

  it("is seen when a new connection fails", async () => {
    const { before, after } = await observed(instanceIsolate, peer2, "444");
    assert.deepEqual(before, [false]);
    assert.deepEqual(after, [
      {
        id: "i-2",
        took: true,
        partly: true,
        says: "peer-2 accepted no new connections, but existing ones may have survived",
      },
    ]);
  });

  it("is seen by endpoint, whatever client URLs the members advertise", async () => {
    for (const clientUrl of [() => "https://10.200.1.12:2379", () => "https://[fd00::12]:2379"]) {
      assert.deepEqual(
        (await observed(instanceIsolate, peer2, "222", clientUrl)).after.map(({ says }) => says),
        ["peer-2 still leads etcd over connections that were already open"],
      );
      assert.deepEqual(
        (await observed(instanceIsolate, peer2, "444", clientUrl)).after.map(({ took }) => took),
        [true],
      );
    }
  });

  it("is reported by the other members, for a leader that the harness can't reach", async () => {
    const peer1 = { select: { leader: true } };
    assert.deepEqual((await observed(instanceIsolate, peer1, "111")).after, [
      {
        id: "i-1",
        took: false,
        inForce: true,
        says: "peer-1 still leads etcd over connections that were already open",
      },
    ]);
    assert.deepEqual((await observed(instanceIsolate, peer1, "444")).after, [
      { id: "i-1", took: true, says: "the etcd member on peer-1 is no longer the leader" },
    ]);
  });

  it("is seen through etcd if the harness still reaches the zone, and covers machines that can't be checked", async () => {
    const { before, after } = await observed(zonePartition, zoneB, "222");
    assert.deepEqual(before, [false, false, false]);
    assert.deepEqual(
      after.map(({ took, says }) => [took, says]),
      [
        [true, "the etcd member on peer-4 has lost its leader"],
        [true, "peer-5 can't be checked; the others were hit"],
        [true, "peer-6 can't be checked; the others were hit"],
      ],
    );
  });

  it("is declared unobservable if the harness reaches no member on them", async () => {
    assert.match(
      (await underTest(instanceIsolate).plan(peer2)).unobservable!,
      /^nothing is sure to show that the machines are cut off/,
    );
  });
});
