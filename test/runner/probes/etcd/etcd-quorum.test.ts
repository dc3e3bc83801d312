import assert from "node:assert/strict";
import { ExpectedError } from "../../../../runner/core/errors.ts";
import etcdQuorum from "../../../../runner/probes/etcd/etcd-quorum/etcd-quorum.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { askOnce, check, openOnFleet, sampleContext, sampleFleet, set, wait, walks } from "../aws/sample-fleet.ts";

const setUp = ({ size = 5, election = 0 } = {}) => openOnFleet(etcdQuorum, { election }, { size });

describe("etcd-quorum", () => {
  walks(setUp, {
    "is bad when the followers still name a leader that is silent": [
      "good",
      set({ mood: "silent" }, 1),
      "a majority answers, but has no common leader",
    ],
    "is bad when the majority follows one leader in different terms": [
      set({ term: 3 }, 2, 3),
      set({ term: 4 }, 4),
      "bad",
    ],
    "does not take another cluster at a member's address for that member": [
      set({ clusterId: "another" }, 3, 4, 5),
      "fewer than 3 of 5 voters answer",
    ],
    "keeps the known voters while no member lists them": [
      set({ mood: "silent" }),
      wait(10_000),
      "fewer than 3 of 5 voters answer",
      set({ mood: "well" }),
      wait(10_000),
      "good",
    ],
  });

  walks(() => setUp({ election: 2_000 }), {
    "counts an election as good for as long as the drill allows": [
      "good",
      set({ leader: undefined }),
      "good",
      /^election$/,
      wait(2_500),
      "bad",
    ],
    "never counts a lost majority as an election": ["good", set({ mood: "refused" }, 3, 4, 5), "bad"],
  });

  it("is good with a bare majority, and doesn't wait for members that hang", async () => {
    const { ask, all } = await setUp();
    for (const member of all.slice(3)) member.mood = "silent";
    assert.deepEqual(await ask(), { value: "good", tookMs: 2 });
  });

  it("is bad when one fewer answers", async () => {
    const { ask, all } = await setUp();
    for (const member of all.slice(2)) member.mood = "refused";
    assert.deepEqual(await ask(), { value: "bad", why: "fewer than 3 of 5 voters answer", tookMs: 0 });
  });

  it("answers bad sooner when members have long been silent", async () => {
    const { ask, probe, clock, all } = await setUp();
    for (const member of all.slice(2)) member.mood = "silent";
    const first = check(probe.streams[0]!);
    await clock.advance(3000);
    await first;
    const { why, tookMs } = await ask();
    assert.equal(why, "fewer than 3 of 5 voters answer");
    assert.ok(tookMs <= 300);
  });

  it("gives learners no vote", async () => {
    const clock = simulatedClock();
    const fleet = sampleFleet(5, clock);
    fleet.all[3]!.learner = true;
    fleet.all[4]!.learner = true;
    const probe = await clock.until(
      etcdQuorum.open({ kind: "etcd-quorum", election: 0 }, sampleContext(clock, { fleet })),
    );
    fleet.all[2]!.mood = "silent";
    assert.equal((await askOnce(probe, clock)).value, "good");
    fleet.all[1]!.mood = "refused";
    assert.equal((await askOnce(probe, clock)).why, "fewer than 2 of 3 voters answer");
  });

  it("is unknown when firedrill's own machine has no network", async () => {
    const { ask, all, context } = await setUp({ size: 3 });
    for (const member of all) member.mood = "refused";
    const { members } = (await context.world.etcd()) as ReturnType<typeof sampleFleet>;
    for (const member of members)
      Object.assign(member, { status: async () => Promise.reject(new Error("no route to the network")) });
    assert.equal((await ask()).value, "unknown");
  });

  it("records when the leader was lost and a new one found, each with its interval", async () => {
    const { ask, clock, all, context } = await setUp();
    const firstMs = clock.now();
    await ask();
    await clock.advance(100);
    const goneMs = clock.now();
    for (const member of all) member.leader = undefined;
    await ask();
    await clock.advance(100);
    const backMs = clock.now();
    for (const member of all) Object.assign(member, { leader: "2", term: 3 });
    await ask();
    const told = context.milestones.map(({ state, detail, notYet, seen }) => ({
      state,
      term: detail?.["term"],
      notYet,
      seen,
    }));
    assert.deepEqual(told, [
      { state: "peer-1", term: 2, notYet: null, seen: firstMs + 2 },
      { state: "none", term: 2, notYet: firstMs, seen: goneMs + 2 },
      { state: "peer-2", term: 3, notYet: goneMs, seen: backMs + 2 },
    ]);
  });

  it("cannot be opened when no member answers", async () => {
    const clock = simulatedClock();
    const fleet = sampleFleet(3, clock);
    for (const member of fleet.all) member.mood = "refused";
    const opening = etcdQuorum.open({ kind: "etcd-quorum", election: 0 }, sampleContext(clock, { fleet }));
    await assert.rejects(
      clock.until(opening),
      (error) => error instanceof ExpectedError && /mine.*connection refused/.test(error.message),
    );
  });
});
