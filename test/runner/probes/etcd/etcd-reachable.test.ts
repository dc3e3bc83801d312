import assert from "node:assert/strict";
import etcdReachable from "../../../../runner/probes/etcd/etcd-reachable/etcd-reachable.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { check, sampleContext, sampleFleet } from "../aws/sample-fleet.ts";

describe("etcd-reachable", () => {
  it("is good while every endpoint accepts connections, and names those that don't, as they change", async () => {
    const clock = simulatedClock();
    const fleet = sampleFleet(3, clock);
    const closed = new Set<string>();
    const isOpen = async (name: string): Promise<boolean> => {
      if (closed.has(name) && name === "peer-3") throw new Error("peer-3 has no address");
      return !closed.has(name);
    };
    const members = fleet.members.map((member) => ({ ...member, takesConnections: () => isOpen(member.name) }));
    const context = sampleContext(clock, {});
    const probe = await etcdReachable.open(
      { kind: "etcd-reachable" },
      { ...context, world: { ...context.world, etcd: async () => ({ ...fleet, members }) } },
    );
    const ask = () => check(probe.streams[0]!);
    assert.equal((await ask()).value, "good");
    closed.add("peer-2").add("peer-3");
    assert.equal((await ask()).why, "cannot connect to peer-2, peer-3");
    const told = context.milestones.map(({ facet, subject, state, notYet, seen }) => [
      facet,
      subject,
      state,
      notYet !== null && notYet <= seen,
    ]);
    assert.deepEqual(told, [
      ["door", "peer-1", "open", false],
      ["door", "peer-2", "open", false],
      ["door", "peer-3", "open", false],
      ["door", "peer-2", "closed", true],
      ["door", "peer-3", "closed", true],
    ]);
  });
});
