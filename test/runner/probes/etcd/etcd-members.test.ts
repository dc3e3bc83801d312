import assert from "node:assert/strict";
import etcdMembers from "../../../../runner/probes/etcd/etcd-members/etcd-members.ts";
import { openOnFleet, set, walks } from "../aws/sample-fleet.ts";

const setUp = () => openOnFleet(etcdMembers, { behind: 50 });

describe("etcd-members", () => {
  walks(setUp, {
    "names the members that are down": ["good", set({ mood: "refused" }, 1, 3), "down: peer-1, peer-3"],
    "calls a member behind that lacks what was committed before the check, and not because writes go on during it": [
      set({ raftIndex: 2000 }),
      set({ raftIndex: 1900 }, 3),
      "good",
      "behind: peer-3",
      set({ raftIndex: 1950 }, 3),
      "good",
      ({ context }) =>
        assert.deepEqual(
          context.milestones.slice(2).map(({ state }) => state),
          ["up", "behind", "up"],
        ),
    ],
    "calls a member behind that has no leader": [set({ leader: undefined }, 3), "behind: peer-3"],
    "starts over when etcd was restored from a snapshot, and says so once": [
      set({ term: 7 }),
      "good",
      set({ term: 2, raftIndex: 8, revision: 450 }),
      "good",
      "good",
      ({ context }) => assert.match(context.notes.join("\n"), /^etcd was restored: .* term 2 and revision 450$/),
    ],
    "recognises a restore that ends in the same term": ["good", set({ raftIndex: 8 }), "good"],
    "is bad after etcd came back empty, whatever is written then, until it is restored": [
      "good",
      set({ raftIndex: 8, revision: 1 }),
      "etcd came back without its data",
      set({ raftIndex: 2000, revision: 1990 }),
      "bad",
      set({ raftIndex: 8, revision: 450 }),
      "good",
    ],
    "does not start over for one member with a new log": ["good", set({ raftIndex: 8 }, 3), "behind: peer-3"],
    "is bad when the members follow different leaders": [set({ leader: "2" }, 3), "members disagree about the leader"],
    "does not take a member of another cluster for the original": [
      set({ clusterId: "another" }, 3),
      "down: peer-3 (a different member answers at its endpoint)",
      ({ context }) => assert.match(String(context.milestones.at(-1)?.detail?.["why"]), /^a different member/),
    ],
  });

  it("names a silent member before the check times out", async () => {
    const { ask, all } = await setUp();
    all[2]!.mood = "silent";
    const { why, tookMs } = await ask();
    assert.equal(why, "down: peer-3");
    assert.ok(tookMs < 1000);
  });

  it("records each member's role, term, log index and lag", async () => {
    const { ask, all, context } = await setUp();
    for (const member of all) member.raftIndex = 2000;
    await ask();
    const roles = context.milestones.map(({ subject, detail }) => [
      subject,
      detail?.["role"],
      detail?.["raftIndex"],
      detail?.["lag"],
    ]);
    assert.deepEqual(roles, [
      ["peer-1", "leader", 2000, 0],
      ["peer-2", "follower", 2000, 0],
      ["peer-3", "follower", 2000, 0],
    ]);
    assert.ok(context.milestones.every(({ detail }) => typeof detail?.["term"] === "number"));
  });

  it("records when a member left and returned, dating silence from the check's start", async () => {
    const { ask, clock, all, context } = await setUp();
    const firstMs = clock.now();
    await ask();
    await clock.advance(200);
    const silentMs = clock.now();
    all[2]!.mood = "silent";
    await ask();
    await clock.advance(200);
    const backMs = clock.now();
    all[2]!.mood = "well";
    await ask();
    const told = context.milestones
      .filter(({ subject }) => subject === "peer-3")
      .map(({ state, notYet, seen }) => ({ state, notYet, seen }));
    assert.deepEqual(told, [
      { state: "up", notYet: null, seen: firstMs + 2 },
      { state: "down", notYet: firstMs, seen: silentMs + 2 },
      { state: "up", notYet: silentMs, seen: backMs + 2 },
    ]);
  });
});
