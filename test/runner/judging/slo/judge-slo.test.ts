import assert from "node:assert/strict";
import type { Expectation, Target } from "../../../../runner/core/shapes.ts";
import type { Entry } from "../../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../../runner/judging/judged-run.ts";
import { judge } from "../../../judged.ts";
import { answers, drill, instance, JournalBuilder, timeline } from "../../journal-builder.ts";

const endMs = 20_000;
const killed = instance(4);
const cut = { acl: "acl-1" };

type Change = (journal: JournalBuilder) => JournalBuilder;

/** Judges one SLO during the fault and one during recovery, for a probe that was refused for the first ten seconds. */
function parts(change: Change, recoverMs = 1_000): { fault: JudgedSlo; recovery: JudgedSlo } {
  const slos = (["fault", "recovery"] as const).map((during) => ({
    name: during,
    probe: "writes",
    availability: "99%",
    during,
  }));
  const journal = change(new JournalBuilder(drill({ slos })));
  journal.observe("writes", timeline(-5_800, "g", 0, "b", 10_000, "g", endMs));
  const [fault, recovery] = judge(journal.end(recoverMs, endMs).entries).slos;
  return { fault: fault!, recovery: recovery! };
}

/** The member of a killed machine is seen to answer again. */
function backAt(atMs: number, name = killed.name): Change {
  const seen = (seenMs: number, state: string) =>
    ({ facet: "member", subject: name, state, notYet: seenMs - 100, seen: seenMs, source: "etcd" }) as const;
  return (journal) => journal.milestone(seen(200, "down")).milestone(seen(atMs, "up"));
}

const noTimeLeft = "the run ended before the fault was seen to be over";

describe("the fault phase of a run", () => {
  it("ends with the undo, not with the injection", () => {
    const { fault, recovery } = parts((journal) => journal.fault(0, "cut", [], cut).undone(10_000, "cut", ""), 10_000);
    assert.deepEqual(fault.part, { fromMs: 0, toMs: 10_000 });
    assert.deepEqual(recovery.part, { fromMs: 10_000, toMs: endMs });
    assert.deepEqual([fault.verdict, recovery.verdict], ["broken", "held"]);
  });

  it("of a kill lasts until the last target is back, including its error bar", () => {
    const other = instance(5);
    const { fault, recovery } = parts((journal) =>
      backAt(10_100, other.name)(backAt(4_000)(journal.fault(0, "kill", [killed, other]))),
    );
    assert.deepEqual(fault.part, { fromMs: 0, toMs: 10_100 });
    assert.deepEqual(recovery.part, { fromMs: 10_100, toMs: endMs });
    assert.deepEqual([fault.verdict, recovery.verdict], ["broken", "held"]);
  });

  it("lasts until the end if a target wasn't seen to come back", () => {
    const { fault, recovery } = parts((journal) => backAt(4_000)(journal.fault(0, "kill", [killed, instance(5)])));
    assert.deepEqual(fault.part, { fromMs: 0, toMs: endMs });
    assert.deepEqual([recovery.part, recovery.verdict, recovery.reason], [undefined, "inconclusive", noTimeLeft]);
  });

  it("lasts until the end if returns can't be observed, or an undo wasn't verified", () => {
    const rollout = { ...killed, kind: "workload" as const };
    for (const change of [
      (journal: JournalBuilder) => journal.fault(0, "rollout", [rollout]),
      (journal: JournalBuilder) =>
        journal.fault(0, "cut", [], cut).add(9_000, "fault.undone", { fault: "cut", verified: false, said: "" }),
      (journal: JournalBuilder) => journal.fault(0, "cut", [], cut),
    ]) {
      const { fault, recovery } = parts(change);
      assert.deepEqual(fault.part, { fromMs: 0, toMs: endMs });
      assert.equal(recovery.reason, noTimeLeft);
    }
  });

  it("runs from the first fault to the end of the last, including pauses", () => {
    const undone = { verified: true, said: "" };
    const { fault, recovery } = parts(
      (journal) =>
        journal
          .fault(0, "a", [], cut)
          .add(2_000, "fault.undone", { fault: "a", ...undone })
          .fault(6_000, "b", [], cut)
          .add(12_000, "fault.undone", { fault: "b", ...undone }),
      12_000,
    );
    assert.deepEqual(fault.part, { fromMs: 0, toMs: 12_000 });
    assert.deepEqual(recovery.part, { fromMs: 12_000, toMs: endMs });
  });

  it("doesn't extend past the recovery phase if leftovers are undone later", () => {
    const { fault, recovery } = parts((journal) => journal.fault(0, "cut", [], cut).undone(endMs + 2, "cut", ""));
    assert.deepEqual(fault.part, { fromMs: 0, toMs: endMs });
    assert.equal(recovery.verdict, "inconclusive");
  });
});

describe("an SLO on a subject of the recovery table", () => {
  const endMs = 40_000;
  const pods = [1, 2].map((n): Target => ({
    kind: "pod",
    name: `web-${n}`,
    id: `uid-${n}`,
    zone: "",
    roles: [],
    group: undefined,
    etcdMember: undefined,
    namespace: "shop",
    workload: "deployment/web",
    survives: true,
  }));

  /** All pods of a workload are stopped. Kubernetes notices after 3.4 s, and sees them answer again after 22.3 s. */
  function judged(longestOutage: string, probe: object = {}): JudgedSlo {
    const journal = new JournalBuilder(
      drill({
        probes: {
          pods: {
            kind: "pods-ready",
            every: "250ms",
            timeout: "2s",
            select: { namespace: "shop", owner: "deployment/web" },
            ...probe,
          },
        },
        slos: [{ name: "pods are back", probe: "pods", longestOutage }],
      }),
    ).fault(0, "stop", pods, null, "container-signal");
    for (const { id, name } of pods) {
      for (const [state, seen] of [
        ["not ready", 3_400],
        ["ready", 22_300],
      ] as const)
        journal.milestone({
          facet: "pod",
          subject: name,
          state,
          detail: { uid: id },
          notYet: seen - 20,
          seen,
          source: "kubernetes",
        });
    }
    const at = { everyMs: 250, latencyMs: 0 };
    journal.observe("pods", [
      ...answers(-5_800, 3_400, "g", at),
      ...answers(3_400, 22_300, "b", at),
      ...answers(22_300, endMs, "g", at),
    ]);
    return judge(journal.end(23_000, endMs).entries).slos[0]!;
  }

  it("is no better than the table", () => {
    const { verdict, measured, reason } = judged("20s");
    assert.equal(verdict, "inconclusive");
    assert.match(measured, /22\.3 s/);
    assert.match(reason, /^probe pods measured 18\.\d+ s.*, but web-1 took 22\.\d+ s/);
  });

  it("is held if the table agrees", () => assert.equal(judged("23s").verdict, "held"));

  it("may be better if not all targets are needed", () => assert.equal(judged("20s", { atLeast: 1 }).verdict, "held"));
});

describe("a run's expected result", () => {
  const endMs = 10_000;
  const outage = timeline(-5_800, "g", 100, "b", 1_340, "g", endMs);
  const slo = "writes are back within 5 s";

  /** The SLO of a run in which writes were down for 1.24 s. */
  function judged(expected: Omit<Expectation, "slo">, limit = "5s"): JudgedSlo {
    const { entries } = new JournalBuilder(drill({ slos: [{ name: slo, probe: "writes", longestOutage: limit }] }))
      .fault(0, "zone", [instance(1)])
      .observe("writes", outage)
      .end(1_000, endMs);
    const [first, ...rest] = entries;
    const plan = {
      seq: 1,
      at: first!.at,
      t: first!.t,
      type: "plan",
      plan: null,
      expects: [{ slo, ...expected }],
    } as unknown as Entry;
    return judge([first!, plan, ...rest.map((entry) => ({ ...entry, seq: entry.seq + 1 }))]).slos[0]!;
  }

  const six = { runs: 6, says: "held in all 6 runs here", verdict: "held" as const };

  it("is shown next to the actual one, and is no surprise if they agree", () => {
    const { expected, surprise } = judged({ ...six, times: [{ of: "longest outage", minMs: 900, maxMs: 1_300 }] });
    assert.equal(expected, "longest outage 900 ms to 1.3 s; held in all 6 runs here");
    assert.equal(surprise, undefined);
  });

  it("is a surprise if the verdict differs, or a duration is out of range", () => {
    assert.equal(judged(six, "1s").surprise, "unexpectedly broken; before: held in all 6 runs here");
    assert.equal(
      judged({ ...six, times: [{ of: "longest outage", minMs: 100, maxMs: 900 }] }).surprise,
      "1.24 s ± 0.03 s, longer than expected: longest outage 100 ms to 900 ms",
    );
    assert.match(
      judged({ ...six, times: [{ of: "longest outage", minMs: 2_000, maxMs: 3_000 }] }).surprise!,
      /, shorter than expected: longest outage 2 s to 3 s$/,
    );
  });

  it("from the plan alone is dropped if other targets were hit than the planned ones", () => {
    const expects = [{ slo, runs: 0, says: "down until peer-3 and peer-4 are replaced" }];
    const planned = {
      id: "two",
      kind: "instance-terminate",
      says: "",
      sum: "",
      targets: [3, 4].map((n) => instance(n)),
    };
    const blastRadius = { instances: 2, zonesLost: [], etcdMembersDown: 2 };
    const expectedFor = (...hit: number[]): string | undefined => {
      const { entries } = new JournalBuilder(drill({ slos: [{ name: slo, probe: "writes", longestOutage: "5s" }] }))
        .add(-20, "plan", {
          plan: {
            faults: [{ ...planned, when: "", objections: [], undo: null }],
            blastRadius,
            quorum: null,
            zones: {},
          },
          expects,
        })
        .fault(
          0,
          "two",
          hit.map((n) => instance(n)),
        )
        .observe("writes", outage)
        .end(1_000, endMs);
      return judge(entries).slos[0]!.expected;
    };
    assert.equal(expectedFor(4, 3), expects[0]!.says);
    assert.equal(expectedFor(4, 5), undefined);
  });

  it("from the plan alone makes an outage a surprise if nothing was to be hit", () => {
    const stays = {
      runs: 0,
      verdict: "held" as const,
      says: "8 of 9 voters are left, and 5 are needed",
      times: [{ of: "longest outage", minMs: 0, maxMs: 1_000 }],
    };
    const { expected, surprise } = judged(stays);
    assert.equal(expected, "held (8 of 9 voters are left, and 5 are needed)");
    assert.equal(
      surprise,
      "1.24 s ± 0.03 s, although the plan expected no outage (8 of 9 voters are left, and 5 are needed)",
    );
  });

  it("is omitted if there was none", () => {
    const { entries } = new JournalBuilder(drill())
      .fault(0, "zone", [instance(1)])
      .observe("writes", outage)
      .end(1_000, endMs);
    assert.ok(judge(entries).slos.every((one) => !("expected" in one) && !("surprise" in one)));
  });
});
