import assert from "node:assert/strict";
import { sampleTarget } from "../sample-platform.ts";
import type { Milestone } from "../../../runner/journal/entries.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, instance, JournalBuilder, timeline } from "../journal-builder.ts";
import { before, leaderless, next, old, recovery, replaced, sources, step, type Seen } from "./lost-member.ts";

describe("the recovery waterfall", () => {
  it("lists the steps in order, with their error bars", () => {
    const { steps, slowest, whole, target, zone, fault } = recovery([...before, ...leaderless, ...replaced]);
    assert.deepEqual([target, zone, fault], ["peer-1", "eu-west-1b", "zone"]);
    assert.deepEqual(
      steps.map(({ step, at }) => [step, at?.min, at?.max]),
      [
        ["fault", 0, 8],
        ["leader lost", 0, 60],
        ["old instance gone", 400, 900],
        ["group noticed", 900, 1_400],
        ["leader elected", 1_150, 1_247],
        ["first write", 1_225, 1_247],
        ["SLO met", 1_225, 1_247],
        ["new instance running", 2_400, 2_900],
        ["DNS changed", 2_900, 3_150],
        ["volume attached", 2_900, 3_400],
        ["member started", 4_000, 4_250],
        ["member caught up", 4_250, 4_500],
      ],
    );
    assert.equal(slowest, "new instance running");
    assert.deepEqual(whole, { min: 4_242, max: 4_500 });
  });

  it("doesn't blame DNS for a slow launch that EC2 reported late", () => {
    const slowestIf = (runningMs: number, rules: number): string | null => {
      const late = replaced.map((one): Seen =>
        one[0] === "instance" && one[1] === "running"
          ? ["instance", "running", runningMs - 500, runningMs, { id: next }]
          : one,
      );
      return recovery([...before, ...late], instance(1), { rules }).slowest;
    };
    assert.equal(slowestIf(3_900, 5), "new instance running");
    assert.equal(slowestIf(3_900, 4), "DNS changed");
  });

  it("counts from the call that hit each machine, not from the injection's first", () => {
    const journal = new JournalBuilder();
    const struck = [
      [instance(1), 0],
      [instance(2), 2_000],
    ] as const;
    journal.intent(0, "zone", {
      kind: "instance-terminate",
      says: "terminate both",
      targets: struck.map(([target]) => target),
    });
    journal.add(2_010, "fault.injected", {
      fault: "zone",
      hits: Object.fromEntries(struck.map(([{ id }, atMs]) => [id, [atMs + faultAtMs, atMs + faultAtMs + 8]])),
    });
    for (const [{ name, id }, atMs] of struck) {
      const own = (detail: Milestone["detail"]) => ({
        detail: {
          ...detail,
          ...(detail?.["id"] === old ? { id } : {}),
          ...(detail?.["id"] === next ? { id: `${next}-${name}` } : {}),
        },
      });
      for (const [facet, state, notYet, seen, detail] of [...before.slice(0, 2), ...replaced]) {
        const shiftMs = notYet === null ? 0 : atMs;
        journal.milestone({
          facet,
          subject: name,
          state,
          ...own(detail),
          notYet: notYet === null ? null : notYet + shiftMs,
          seen: seen + shiftMs,
          source: sources[facet],
        });
      }
    }
    const { waterfall } = judge(journal.end(3_000, 10_000).entries);
    assert.deepEqual(
      waterfall.map(({ target, steps, whole }) => [target, steps[0]!.at, whole]),
      [
        ["peer-1", { min: 0, max: 8 }, { min: 4_242, max: 4_500 }],
        ["peer-2", { min: 2_000, max: 2_008 }, { min: 4_242, max: 4_500 }],
      ],
    );
  });

  it("shows how long each step took after the previous one", () => {
    const { steps } = recovery([...before, ...leaderless, ...replaced]);
    assert.equal(steps[0]?.tookMs, null);
    assert.equal(steps[1]?.tookMs, 26);
    assert.equal(
      steps.reduce((sum, { tookMs }) => sum + (tookMs ?? 0), 0),
      4_371,
    );
  });

  it("says who led before and after", () => {
    const found = recovery([...before, ...leaderless]);
    assert.equal(step(found, "leader lost")?.note, "it was the leader");
    assert.equal(step(found, "leader elected")?.note, "peer-2, term 4");
  });

  it("never puts a write before the election that it needs", () => {
    const lateSight = recovery([...before, ["leader", "none", 0, 60], ["leader", "peer-2", 1_230, 1_400]]);
    assert.deepEqual(
      ["leader elected", "first write"].map((name) => step(lateSight, name)?.at),
      [
        { min: 1_230, max: 1_247 },
        { min: 1_230, max: 1_247 },
      ],
    );
    const names = lateSight.steps.map((one) => one.step);
    assert.ok(names.indexOf("leader elected") < names.indexOf("first write"), names.join(", "));
  });

  it("has no election if an unaffected member led throughout", () => {
    const found = recovery([["leader", "peer-9", null, -5_000], ...replaced]);
    assert.equal(step(found, "leader lost"), undefined);
    assert.equal(step(found, "leader elected"), undefined);
  });

  it("doesn't mistake the old instance, volume or name for the new ones", () => {
    const found = recovery([
      ...before,
      ["dns", "10.200.1.5", null, 200],
      ["dns", "none", 450, 700],
      ["volume", "attached", null, 300, { id: "vol-1", instance: old }],
      ["instance", "shutting-down", 0, 400, { id: old }],
      ["member", "down", -50, 150],
    ]);
    for (const name of [
      "new instance running",
      "volume attached",
      "DNS changed",
      "member started",
      "member caught up",
      "old instance gone",
    ]) {
      assert.equal(step(found, name)?.at, null, name);
      assert.equal(step(found, name)?.note, "not seen before the run ended", name);
    }
    assert.equal(found.whole, null);
  });

  it("counts a member's answers only after it was seen down", () => {
    const found = recovery([...before, ...replaced.filter(([facet, state]) => facet !== "member" || state !== "down")]);
    assert.equal(step(found, "member caught up")?.at, null);
    assert.equal(step(found, "member caught up")?.note, "the member was not seen to be down");
  });

  it("doesn't blame the wait for a majority on a member that started long before", () => {
    const found = recovery([
      ...before,
      ["leader", "none", -50, 60, { term: 3 }],
      ...replaced.slice(0, -2),
      ["member", "starting", 3_500, 3_600],
      ["leader", "peer-2", 11_900, 12_000, { term: 4 }],
      ["member", "up", 11_950, 12_050, { lag: 0 }],
    ]);
    assert.deepEqual(step(found, "member started")?.at, { min: 3_500, max: 3_600 });
    assert.equal(found.slowest, "leader elected");
    assert.deepEqual(found.whole, { min: 11_942, max: 12_050 });
  });

  it("counts the start after which a member stayed up", () => {
    const found = recovery([
      ...before,
      ...replaced.slice(0, -2),
      ["member", "starting", 3_500, 3_600],
      ["member", "down", 3_600, 3_900],
      ["member", "starting", 4_500, 4_600],
      ["member", "up", 4_800, 4_900, { lag: 0 }],
    ]);
    assert.deepEqual(step(found, "member started")?.at, { min: 4_500, max: 4_600 });
  });

  it("puts unobserved steps where they belong", () => {
    const { steps, slowest } = recovery([...before, ...leaderless, ...replaced.slice(0, 5)]);
    assert.deepEqual(
      steps.map(({ step, at }) => `${step}${at ? "" : " ?"}`),
      [
        "fault",
        "leader lost",
        "old instance gone",
        "leader elected",
        "first write",
        "group noticed ?",
        "new instance running ?",
        "volume attached ?",
        "DNS changed ?",
        "member started ?",
        "member caught up ?",
        "SLO met",
      ],
    );
    assert.equal(slowest, "old instance gone");
  });

  it("has only the applicable steps for an instance without a group or member", () => {
    const found = recovery([...before, ...replaced], { ...instance(1), group: undefined, etcdMember: undefined });
    assert.deepEqual(
      found.steps.map(({ step }) => step).filter((name) => !/leader|write|SLO/.test(name)),
      ["fault", "old instance gone"],
    );
    assert.equal(found.forGood, "its machine is in no Auto Scaling Group");
  });

  it("gives each machine of a group its own replacement, and none from a similarly named group", () => {
    const group = "master.k8s";
    const masters = [1, 2].map((index) =>
      sampleTarget("instance", "master", { id: `i-${index}`, zone: "a", roles: ["master"], group }),
    );
    const journal = new JournalBuilder(drill()).fault(0, "zone", masters);
    const comes = (id: string, fromMs: number, of: string): void => {
      for (const [state, seen] of [
        ["pending", fromMs],
        ["running", fromMs + 900],
      ] as const) {
        journal.milestone({
          facet: "instance",
          subject: "master",
          state,
          detail: { id, group: of },
          notYet: seen - 500,
          seen,
          source: "ec2",
        });
      }
    };
    comes("i-other", 1_000, "master.other");
    comes("i-7", 1_200, group);
    comes("i-8", 2_000, group);
    for (const [id, instance, of, seen] of [
      ["vol-9", "i-9", "master", -10],
      ["vol-1", "i-1", "master", -10],
      ["vol-9", "i-other", "master", 2_500],
      ["vol-1", "i-7", "master", 3_000],
    ] as const) {
      journal.milestone({
        facet: "volume",
        subject: of,
        state: "attached",
        detail: { id, instance },
        notYet: seen - 500,
        seen,
        source: "ec2",
      });
    }
    const [first, second] = judge(journal.end(1_000, 10_000).entries).waterfall;
    assert.deepEqual(
      [first!, second!].map((one) => step(one, "new instance running")?.note),
      ["instance i-7", "instance i-8"],
    );
    assert.equal(step(first!, "volume attached")?.at?.max, 3_000);
  });

  it("follows machines by group if they are named after their ids, and by name if replacements keep it", () => {
    const lostOf = (name: string, id: string): Target =>
      sampleTarget("instance", name, { id, zone: "a", group: "workers" });
    const cameFor = (lost: readonly [string, string][], came: readonly [string, string][]) => {
      const journal = new JournalBuilder(drill()).fault(
        0,
        "zone",
        lost.map(([name, id]) => lostOf(name, id)),
      );
      const tell = (
        facet: Milestone["facet"],
        subject: string,
        state: string,
        seen: number,
        detail: Milestone["detail"],
      ): void =>
        void journal.milestone({
          facet,
          subject,
          state,
          ...(detail ? { detail } : {}),
          notYet: seen - 500,
          seen,
          source: sources[facet],
        });
      tell("volume", lost[0]![0], "available", 700, { id: "vol-1" });
      tell("group", "workers", "Terminating", 900, { id: lost[0]![1], healthy: false, group: "workers" });
      came.forEach(([name, id], index) =>
        tell("instance", name, "running", 2_000 + index * 100, { id, group: "workers" }),
      );
      tell("volume", came[0]![0], "attached", 3_000, { id: "vol-1", instance: came[0]![1] });
      return judge(journal.end(1_000, 10_000).entries).waterfall;
    };
    const [renamed] = cameFor([["web-i-1", "i-1"]], [["web-i-7", "i-7"]]);
    assert.deepEqual(
      ["group noticed", "new instance running", "volume attached"].map((name) => step(renamed!, name)?.at?.max),
      [900, 2_000, 3_000],
    );
    const named = cameFor(
      [
        ["web-1", "i-1"],
        ["web-2", "i-2"],
      ],
      [
        ["web-2", "i-7"],
        ["web-1", "i-8"],
      ],
    );
    assert.deepEqual(
      named.map((one) => step(one, "new instance running")?.note),
      ["instance i-8", "instance i-7"],
    );
  });

  it("skips a replacement that was terminated before it ran", () => {
    const failed: Seen[] = [
      ["instance", "pending", 900, 1_000, { id: "i-0" }],
      ["instance", "terminated", 1_000, 1_100, { id: "i-0" }],
    ];
    assert.equal(step(recovery([...before, ...failed, ...replaced]), "new instance running")?.note, `instance ${next}`);
  });

  it("ends when everything with an SLO has recovered, and names the last", () => {
    const slos = [
      { name: "writes", probe: "writes", longestOutage: "5s" },
      { name: "every group is whole", probe: "groups", recoversWithin: "5m" },
    ];
    const scenario = drill({ slos });
    const found = recovery([...before, ...replaced], instance(1), { groupsBadMs: 4_800, scenario });
    assert.deepEqual(found.steps.at(-1), {
      step: "SLO met",
      at: { min: 4_500, max: 4_820 },
      tookMs: 285,
      source: "probe groups",
      remark: { code: "last-slo", slo: "every group is whole" },
      note: "met last: every group is whole",
    });
    assert.equal(found.slowest, "new instance running");
    const never = recovery([...before, ...replaced], instance(1), { groupsBadMs: 10_000, scenario });
    assert.deepEqual(step(never, "SLO met"), {
      step: "SLO met",
      at: null,
      tookMs: null,
      source: "probes",
      remark: { code: "not-seen", detail: "every group is whole" },
      note: "not seen before the run ended: every group is whole",
    });
  });

  it("shows each step of a rolling fault separately", () => {
    const scenario = drill({
      slos: [{ name: "writes", probe: "writes", longestOutage: "5s" }],
      recovery: { timeout: "10m", stableFor: "1s" },
    });
    const journal = new JournalBuilder(scenario)
      .fault(0, "each/peer-1", [instance(1)])
      .fault(4_000, "each/peer-2", [instance(2)]);
    journal.observe("writes", timeline(-5_800, "g", 5, "b", 1_005, "g", 4_005, "b", 6_005, "g", 10_000));
    const [first, second] = judge(journal.end(8_000, 10_000).entries).waterfall;
    assert.deepEqual(
      [first, second].map((one) => Math.round(step(one!, "SLO met")!.at!.max)),
      [1_007, 6_007],
    );
  });

  it("says when writes were never interrupted", () => {
    const journal = new JournalBuilder().fault(0, "zone", [instance(1)]).observe("writes", answers(-5_800, 10_000));
    const [found] = judge(journal.end(1_000, 10_000).entries).waterfall;
    assert.deepEqual(step(found!, "first write"), {
      step: "first write",
      at: { min: 20, max: 22 },
      tookMs: 17,
      source: "etcd",
      remark: { code: "writes-went-on" },
      note: "etcd writes went on",
    });
  });

  it("has one recovery for each target of each fault", () => {
    const journal = new JournalBuilder()
      .fault(0, "zone", [instance(1), instance(4)])
      .fault(1_000, "extra", [instance(6, "eu-west-1a")]);
    const { waterfall } = judge(journal.end(2_000, 10_000).entries);
    assert.deepEqual(
      waterfall.map(({ target, fault }) => `${target} ${fault}`),
      ["peer-1 zone", "peer-4 zone", "peer-6 extra"],
    );
  });
});
