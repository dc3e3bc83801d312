import assert from "node:assert/strict";
import type { EtcdSelf } from "../../../../runner/platform/etcd/data.ts";
import type { Knocks } from "../../../../runner/platform/etcd/link.ts";
import type { EtcdMemberClient } from "../../../../runner/platform/etcd/client.ts";
import type { Milestone } from "../../../../runner/journal/entries.ts";
import { MemberHistory } from "../../../../runner/probes/etcd/etcd-members/etcd-members.ts";
import { simulatedClock } from "../../simulated-clock.ts";

const well: EtcdSelf = {
  leader: "1",
  term: 2,
  raftIndex: 100,
  revision: 50,
  clusterId: "c",
  memberId: "3",
  dbSizeBytes: 0,
  version: "3.4.23",
};

const replaced = "answers for another etcd cluster, cafe";

async function setUp() {
  const clock = simulatedClock();
  const milestones: Milestone[] = [];
  const history = new MemberHistory({ clock, milestone: (one) => milestones.push(one) }, 50);
  let knocks: Knocks = { shutMs: undefined, openMs: undefined };
  const voter = { id: "3", name: "peer-3", client: { knocks: () => knocks } as EtcdMemberClient };
  const beganMs = clock.now();
  /** Advances to that time and checks; `knocked` is what the port checks found until then. */
  const ask = async (atMs: number, answer: EtcdSelf | string, knocked: Partial<Knocks> = {}): Promise<void> => {
    const at = (ms: number | undefined): number | undefined => (ms === undefined ? undefined : beganMs + ms);
    knocks = { shutMs: at(knocked.shutMs), openMs: at(knocked.openMs) };
    await clock.advance(beganMs + atMs - clock.now());
    const status = typeof answer === "string" ? undefined : answer;
    history.saw(history.begin(clock.now()), {
      voter,
      status,
      why: status ? "" : String(answer),
      ...(answer === replaced && { isReplaced: true }),
    });
  };
  const told = () =>
    milestones.map(({ state, notYet, seen }) => [state, notYet === null ? null : notYet - beganMs, seen - beganMs]);
  return { ask, told, milestones };
}

describe("the history of an etcd member", () => {
  it("dates a member's return from the last port check that found it down, however late the next check", async () => {
    const { ask, told } = await setUp();
    await ask(0, well);
    await ask(250, "connection refused", { shutMs: 240 });
    // Based on the port check at 600; it may have started at 610.
    await ask(750, "connection refused", { shutMs: 600 });
    await ask(1_000, well);
    assert.deepEqual(told(), [
      ["up", null, 0],
      ["down", 0, 250],
      ["up", 600, 1_000],
    ]);
  });

  it("records when its process started, if it must wait for a majority before answering", async () => {
    const { ask, told } = await setUp();
    await ask(0, well);
    await ask(250, "connection refused", { shutMs: 240 });
    await ask(1_000, "connection refused", { shutMs: 700, openMs: 910 });
    await ask(5_000, "no answer", { shutMs: 700, openMs: 910 });
    await ask(5_250, well);
    assert.deepEqual(told(), [
      ["up", null, 0],
      ["down", 0, 250],
      ["starting", 700, 910],
      ["up", 4_800, 5_250],
    ]);
  });

  it("explains that a restarted member is in a cluster of its own", async () => {
    const { ask, milestones } = await setUp();
    await ask(0, well);
    await ask(250, "connection refused", { shutMs: 240 });
    await ask(1_000, "connection refused", { shutMs: 700, openMs: 910 });
    for (const atMs of [1_250, 1_500]) await ask(atMs, replaced, { shutMs: 700, openMs: 910 });
    assert.deepEqual(
      milestones.slice(2).map(({ state, detail }) => [state, detail?.["why"]]),
      [
        ["starting", undefined],
        ["down", replaced],
      ],
    );
  });

  it("doesn't mistake a stalled process for a new one, as its port never closed", async () => {
    const { ask, told } = await setUp();
    await ask(0, well);
    await ask(1_000, "no answer", { openMs: 500 });
    await ask(1_250, well);
    assert.deepEqual(told(), [
      ["up", null, 0],
      ["down", 0, 1_000],
      ["up", 1_000, 1_250],
    ]);
  });

  it("records each reason once, and each start of a crash loop, up to a limit", async () => {
    const { ask, told, milestones } = await setUp();
    await ask(0, well);
    for (let atMs = 1_000; atMs < 101_000; atMs += 1_000) {
      await ask(atMs, "connection refused", { shutMs: atMs - 300, openMs: atMs - 100 });
      await ask(atMs + 500, "no answer", { shutMs: atMs + 400 });
    }
    assert.deepEqual(new Set(milestones.slice(1).map(({ state }) => state)), new Set(["down", "starting"]));
    assert.ok(told().length < 50, `${told().length} milestones`);
    assert.equal(milestones.at(-1)!.state, "down");
  });
});
