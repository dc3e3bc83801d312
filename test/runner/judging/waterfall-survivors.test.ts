import assert from "node:assert/strict";
import { recoveryTime } from "../../../reports/words/recoveries.ts";
import { targetOf } from "../../../runner/kinds/select.ts";
import { samplePlatform } from "../sample-platform.ts";
import type { Milestone } from "../../../runner/journal/entries.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import type { Recovery } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { instance, JournalBuilder } from "../journal-builder.ts";
import { before, old, recovery, type Seen } from "./lost-member.ts";

describe("the recovery waterfall", () => {
  it("has no replacement steps for an instance that survives its fault, only its disk", () => {
    const seen: Seen[] = [
      ...before,
      ["volume", "attached", null, 200, { id: "vol-1", instance: old }],
      ["member", "down", -50, 150],
      ["volume", "available", 200, 700, { id: "vol-1" }],
      ["volume", "attached", 2_000, 2_500, { id: "vol-1", instance: old }],
      ["member", "up", 3_000, 3_200, { lag: 0 }],
    ];
    const { steps, whole } = recovery(seen, { ...instance(1), survives: true });
    const names = steps.map((one) => one.step);
    assert.deepEqual(
      names.filter((name) => !/leader|write|SLO/.test(name)),
      ["fault", "volume attached", "member started", "member caught up"],
    );
    assert.ok(whole);
  });

  const lives = { ...instance(1), survives: true as const };
  const told = ({ steps }: Recovery) =>
    steps
      .filter(({ step: name }) => !/leader|write|SLO/.test(name))
      .map(({ step: name, at, note }) => [name, at?.min, at?.max, note]);

  it("shows when a cut-off member was unreachable, reachable again, and caught up", () => {
    const found = recovery(
      [
        ...before,
        ["member", "down", -50, 150],
        ["member", "behind", 3_000, 3_200, { lag: 40 }],
        ["member", "up", 3_400, 3_600],
      ],
      lives,
    );
    assert.deepEqual(told(found), [
      ["fault", 0, 8, ""],
      ["member unreachable", 0, 150, ""],
      ["member reachable", 3_000, 3_200, ""],
      ["member caught up", 3_400, 3_600, "was 40 entries behind"],
    ]);
    assert.deepEqual(found.whole, { min: 3_392, max: 3_600 });
    assert.equal(found.slowest, "member reachable");
  });

  it("shows a member that refuses new connections while open ones still work", () => {
    const found = recovery(
      [...before, ["door", "open", null, -4_000], ["door", "closed", -400, 900], ["door", "open", 9_000, 9_502]],
      lives,
    );
    assert.deepEqual(told(found), [
      ["fault", 0, 8, ""],
      ["member unreachable", 0, 900, "new connections only: it went on answering those that were open"],
      ["member reachable", 9_000, 9_502, ""],
      ["member caught up", 9_000, 9_502, "it never lost touch with its peers"],
    ]);
    assert.deepEqual(found.whole, { min: 8_992, max: 9_502 });
  });

  it("shows a member that answers but has lost its peers", () => {
    const found = recovery([...before, ["member", "behind", 1_000, 1_200], ["member", "up", 6_000, 6_200]], lives);
    assert.deepEqual(told(found).slice(1), [
      ["member unreachable", 1_000, 1_200, "it answered, but had lost its peers"],
      ["member reachable", 6_000, 6_200, ""],
      ["member caught up", 6_000, 6_200, ""],
    ]);
  });

  it("doesn't report the return of a member that was not seen to be down, or stays down", () => {
    const stayed = recovery(before, lives);
    assert.deepEqual(told(stayed).at(-1), [
      "member unreachable",
      undefined,
      undefined,
      "it was not seen to be unreachable",
    ]);
    assert.deepEqual(stayed.whole, { min: 0, max: 0 });
    const gone = recovery(
      [...before, ["door", "closed", -400, 900], ["member", "down", -50, 150], ["member", "up", 3_000, 3_200]],
      lives,
    );
    assert.deepEqual(gone.steps.find(({ step: name }) => name === "member reachable")?.at, null);
    assert.equal(recovery([...before, ["member", "down", -50, 150]], lives).whole, null);
  });

  describe("of a surviving machine without etcd", () => {
    const worker: Target = { ...instance(1), etcdMember: undefined, node: "ip-10-0-0-1", survives: true };
    const way = (target: Target, milestones: readonly Milestone[]): Recovery => {
      const journal = new JournalBuilder().fault(0, "it", [target], { some: "record" });
      for (const one of milestones) journal.milestone(one);
      journal.add(4_000, "change", {
        service: "ec2",
        action: "ModifyNetworkInterfaceAttribute",
        target: "eni-1",
        requestId: "r",
        outcome: "done",
        from: 9_900,
        fault: "it",
        during: "undo",
      });
      journal.undone(4_100, "it", "it has its groups back");
      return judge(journal.end(10, 20_000).entries).waterfall[0]!;
    };
    const own = (found: Recovery) =>
      told(found)
        .slice(1)
        .map(([name, , max]) => [name, max]);

    it("is back when it runs again, even if its group was told to leave it alone", () => {
      const states: Milestone[] = [
        ["stopping", 300],
        ["stopped", 900],
        ["pending", 4_050],
        ["running", 5_000],
      ].map(([state, seen]) => ({
        facet: "instance",
        subject: "peer-1",
        state: String(state),
        detail: { id: worker.id },
        notYet: Number(seen) - 100,
        seen: Number(seen),
        source: "ec2",
      }));
      for (const target of [worker, { ...instance(1), etcdMember: undefined, node: "ip-10-0-0-1" }]) {
        const found = way(target, states);
        assert.deepEqual(own(found), [
          ["machine stopped", 300],
          ["machine running again", 5_000],
        ]);
        assert.deepEqual(found.whole, { min: 4_892, max: 5_000 });
      }
      assert.equal(way(worker, states.slice(0, 2)).whole, null);
    });

    it("is back when its node is ready again, and not before", () => {
      const node = (state: string, seen: number): Milestone => ({
        facet: "node",
        subject: "ip-10-0-0-1",
        state,
        detail: { uid: "u" },
        notYet: seen - 100,
        seen,
        source: "kubernetes",
      });
      const found = way(worker, [node("ready", 20), node("not ready", 3_000), node("ready", 6_000)]);
      assert.deepEqual(own(found), [
        ["node lost", 3_000],
        ["node ready", 6_000],
      ]);
      assert.equal(found.whole?.max, 6_000);
      assert.equal(way(worker, [node("ready", 20), node("not ready", 3_000)]).whole, null);
    });

    it("is back with its etcd member, if that is probed by address", () => {
      const platform = samplePlatform({ member: () => ({ endpoint: "10.0.0.1" }) });
      const member = (state: string, seen: number): Milestone => ({
        facet: "member",
        subject: "10.0.0.1:2379",
        state,
        notYet: seen - 100,
        seen,
        source: "etcd",
      });
      const found = way({ ...targetOf(platform.instances[0]!, platform), survives: true }, [
        member("down", 300),
        member("up", 13_200),
      ]);
      assert.equal(found.whole?.max, 13_200);
    });

    it("is reported as restored, not as back, if only its undo checked", () => {
      const found = way(worker, []);
      assert.match(recoveryTime(found)!, /^restored after /);
      assert.deepEqual(own(found), [["restored", 4_100]]);
      assert.deepEqual(found.whole, { min: 3_892, max: 4_100 });
    });
  });
});
