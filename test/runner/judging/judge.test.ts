import assert from "node:assert/strict";
import { ExpectedError, type Target } from "../../../runner/core/index.ts";
import type { Entry, Outcome } from "../../../runner/journal/entries.ts";
import { judge } from "../../judged.ts";
import { answers, drill, instance, JournalBuilder } from "../journal-builder.ts";
import { endMs, outage, started } from "./one-outage.ts";
import { verdictText } from "../../verdict-text.ts";

const strict = { slos: [{ name: "writes are back within 1 s", probe: "writes", longestOutage: "1s" }] };

describe("a wall clock that is set back during the run", () => {
  it("puts neither the first fault nor the end before the start", () => {
    const { entries } = new JournalBuilder()
      .fault(0, "zone")
      .observe("writes", answers(-5_000, 10_000))
      .end(1_000, 10_000);
    const anHour = 3_600_000;
    const setBack = entries.map((entry) =>
      entry.t > 2_000 ? { ...entry, at: new Date(Date.parse(entry.at) - anHour).toISOString() } : entry,
    );
    const { run } = judge(setBack);
    assert.deepEqual(
      [run.startedAt, run.firstFaultAt, run.endedAt],
      [judge(entries).run.startedAt, judge(entries).run.firstFaultAt, judge(entries).run.endedAt],
    );
  });
});

describe("the verdict on a run", () => {
  it("is held when every SLO is, and says what was measured", () => {
    const { verdict, run } = judge(started().end(1_000, endMs).entries);
    assert.deepEqual(verdict, {
      value: "held",
      exitCode: 0,
      basis: verdict.basis,
      doubts: [],
      keySlo: "writes are back within 5 s",
      notAsked: { pods: [], targets: [] },
      unchecked: [],
      headline: `Held: ${verdict.summary}`,
      summary: verdict.summary,
      fields: verdict.fields,
      figure: { of: "writes are back within 5 s", measured: "1.24 s ± 0.03 s" },
    });
    assert.equal(verdict.basis!.code, "held");
    assert.match(verdict.summary, /^etcd writes failed for 1\.2 s, within the limit of 5 s\.$/);
    assert.equal(run.outcome, "finished");
  });

  it("names the fault's targets when held, not what went down with them", () => {
    const pod = { ...instance(1), kind: "pod" as const, group: undefined, etcdMember: undefined };
    const headlineOf = (kind: string, targets: readonly Target[]): string =>
      verdictText(
        judge(
          new JournalBuilder(drill()).fault(0, "one", targets, null, kind).observe("writes", outage).end(1_000, endMs)
            .entries,
        ).verdict,
      );
    assert.match(
      headlineOf("node-drain", [
        { ...pod, kind: "node", name: "ip-10-0-1-9.eu-west-1.compute.internal" },
        { ...pod, name: "web-1" },
      ]),
      /^Fault: node ip-10-0-1-9 was drained at/m,
    );
    assert.match(
      headlineOf("of-a-later-version", [{ ...pod, kind: "workload", name: "web" }]),
      /^Fault: fault “one” \(of-a-later-version\) was injected on workload web at/m,
    );
    const workers = [1, 2].map((index) => ({
      ...instance(index),
      name: "worker",
      etcdMember: undefined,
      node: `ip-${index}`,
    }));
    assert.match(
      headlineOf("node-loss", [...workers, ...["a", "b", "c", "d"].map((name) => ({ ...pod, name }))]),
      /^Fault: nodes ip-1 and ip-2 in eu-west-1b were lost at/m,
    );
  });

  it("is broken when an SLO is, and says which and by how much", () => {
    const { verdict } = judge(started(strict).end(1_000, endMs).entries);
    assert.equal(verdict.value, "broken");
    assert.equal(verdict.exitCode, 1);
    assert.match(
      verdictText(verdict),
      /^Broken: etcd writes failed for 1.2 s \(limit 1 s\)\..*^Cause: 62 connections were refused$/ms,
    );
  });

  it("is inconclusive when an SLO is and none is broken; broken outranks it", () => {
    const unknown = { name: "quorum is never lost", probe: "quorum", always: true };
    const held = { name: "writes are back", probe: "writes", longestOutage: "5s" };
    const { verdict } = judge(started({ slos: [held, unknown] }).end(1_000, endMs).entries);
    assert.equal(verdict.value, "inconclusive");
    assert.equal(verdict.exitCode, 4);
    assert.match(
      verdictText(verdict),
      /^Inconclusive: .* whether the SLO “quorum is never lost” held\..*^Cause: no data from probe quorum$/ms,
    );
    const both = judge(started({ slos: [unknown, ...strict.slos] }).end(1_000, endMs).entries);
    assert.equal(both.verdict.value, "broken");
  });

  const ends: [Outcome, string, value: string, exitCode: number, headline: RegExp][] = [
    [
      "aborted",
      "writes was bad for 60 s",
      "inconclusive",
      5,
      /^Inconclusive: The run was aborted\..*^Cause: writes was bad for 60 s$/ms,
    ],
    ["interrupted", "interrupted by SIGINT", "inconclusive", 130, /^Inconclusive: The run was interrupted by SIGINT\./],
    ["interrupted", "SIGINT", "inconclusive", 130, /^Inconclusive: The run was interrupted: SIGINT\./],
    [
      "failed",
      "fault extra could not be injected",
      "inconclusive",
      4,
      /^Inconclusive: The run failed\.\nFault: etcd member.*^Cause: fault extra could not be injected$/ms,
    ],
    [
      "not-undone",
      "attach volume vol-1 again",
      "inconclusive",
      6,
      /^Inconclusive: A fault was not undone.*^Cause: attach volume vol-1 again$/ms,
    ],
  ];
  for (const [outcome, reason, value, exitCode, headline] of ends) {
    it(`is not held when the run was ${outcome}, though its SLOs are`, () => {
      const { verdict } = judge(started().end(1_000, endMs, outcome, reason).entries);
      assert.deepEqual([verdict.value, verdict.exitCode], [value, exitCode]);
      assert.match(verdictText(verdict), headline);
    });
  }

  it("is aborted when a fault failed halfway, and needs a human if that couldn't be undone", () => {
    const brokenOff = (verified: boolean) => {
      const journal = new JournalBuilder();
      journal.intent(0, "cut", {
        kind: "zone-partition",
        says: "cut",
        undo: { acl: "acl-1" },
      });
      journal
        .add(900, "fault.failed", { fault: "cut", error: "the API went away" })
        .add(2_000, "fault.undone", { fault: "cut", verified, said: "acl-1" });
      journal.observe("writes", answers(-5_800, endMs));
      return judge(
        journal.end(
          2_100,
          endMs,
          verified ? "failed" : "not-undone",
          "fault cut could not be injected: the API went away",
        ).entries,
      ).verdict;
    };
    assert.deepEqual([brokenOff(true).value, brokenOff(true).exitCode], ["inconclusive", 5]);
    assert.match(
      verdictText(brokenOff(true)),
      /^Inconclusive: The run failed\..*^Cause: fault cut could not be injected: the API went away$/ms,
    );
    assert.equal(brokenOff(false).exitCode, 6);
  });

  it("reports what was broken before an interruption", () => {
    const { verdict } = judge(started(strict).end(1_000, endMs, "interrupted", "SIGINT").entries);
    assert.deepEqual([verdict.value, verdict.exitCode], ["broken", 130]);
    assert.match(verdictText(verdict), /^Impact: SLO broken: etcd writes failed for 1.2 s \(limit 1 s\)$/m);
  });

  it("is inconclusive without a baseline, as nothing was injected", () => {
    const journal = new JournalBuilder().observe("writes", answers(-5_800, -100, "b"));
    journal.add(-50, "run.ended", { outcome: "no-baseline", reason: "writes was bad for 60 s" });
    const { verdict, slos, run, faults } = judge(journal.entries);
    assert.deepEqual([verdict.value, verdict.exitCode], ["inconclusive", 4]);
    assert.match(
      verdictText(verdict),
      /^Inconclusive: No fault was injected, because.*^Cause: writes was bad for 60 s$/ms,
    );
    assert.deepEqual(
      slos.map(({ verdict, measured, reason }) => [verdict, measured, reason]),
      [["inconclusive", "nothing", "no fault was injected"]],
    );
    assert.equal(run.firstFaultAt, null);
    assert.equal(run.startMs, 0);
    assert.deepEqual(faults, []);
  });

  it("needs a human while an undo is pending", () => {
    const open = judge(started({}, { acl: "acl-1" }).end(1_000, endMs).entries);
    assert.equal(open.faults[0]?.open, true);
    assert.deepEqual([open.verdict.value, open.verdict.exitCode], ["inconclusive", 6]);

    const failed = started({}, { acl: "acl-1" }).add(5_000, "fault.undone", {
      fault: "zone",
      verified: false,
      said: "subnet-1 still has acl-2",
    });
    const told = judge(failed.end(1_000, endMs, "not-undone", "fault zone: subnet-1 still has acl-2").entries);
    assert.equal(told.faults[0]?.open, true);
    assert.match(
      verdictText(told.verdict),
      /no undo was confirmed.*^Cause: the undo of “zone” failed: subnet-1 still has acl-2$/ms,
    );

    const later = judge(failed.undone(endMs + 60_000, "zone", "acl-1 is back (by firedrill recover)").entries);
    assert.match(
      verdictText(later.verdict),
      /they have been undone since\..*^Cause: .*fault zone: subnet-1 still has acl-2$/ms,
    );

    const undone = started({}, { acl: "acl-1" }).undone(5_000, "zone", "acl-1 is back");
    const good = judge(undone.end(1_000, endMs).entries);
    assert.deepEqual(good.faults[0]?.undone, { atMs: 5_000, verified: true, said: "acl-1 is back" });
    assert.deepEqual([good.faults[0].open, good.verdict.exitCode], [false, 0]);
  });
});

describe("a truncated journal", () => {
  it("says that the run did not end", () => {
    const { entries } = started().end(1_000, endMs);
    const { verdict, run, notes } = judge(entries.slice(0, -1));
    assert.deepEqual([verdict.value, verdict.exitCode], ["inconclusive", 4]);
    assert.match(verdictText(verdict), /^Inconclusive: The run has not ended/);
    assert.equal(run.outcome, null);
    assert.equal(notes.at(-1)?.text, "the journal stops here: the run did not end");
  });

  it("says what may still be in force, and how to fix it", () => {
    const { entries } = started({}, { acl: "acl-1" }).end(1_000, endMs);
    const { verdict } = judge(entries.slice(0, -1));
    assert.equal(verdict.exitCode, 6);
    assert.match(
      verdictText(verdict),
      /^Recovery: not confirmed: the fault may still be in force.*\tfiredrill recover \S+$/ms,
    );
  });

  it("is judged wherever it was cut, and never held", () => {
    const { entries } = started({}, { acl: "acl-1" })
      .add(3_000, "note", { text: "throttled" })
      .blind(4_000, 4_200)
      .milestone({ facet: "leader", subject: "cluster", state: "peer-1", notYet: null, seen: -5_000, source: "etcd" })
      .undone(5_000, "zone", "acl-1 is back")
      .end(1_000, endMs);
    for (let length = 1; length < entries.length; length++) {
      assert.notEqual(judge(entries.slice(0, length)).verdict.value, "held", `the first ${length} entries`);
    }
    assert.equal(judge(entries).verdict.value, "held");
  });

  it("is rejected with a message when empty", () => {
    assert.throws(
      () => judge([]),
      (error) => error instanceof ExpectedError && /nothing to judge/.test(error.message),
    );
  });
});

describe("a journal of a newer version", () => {
  it("is judged as far as it is understood, with a note", () => {
    const { entries } = started().end(1_000, endMs);
    const newer = entries.map((entry) => (entry.type === "run.started" ? { ...entry, version: 2 } : entry));
    newer.push({
      seq: newer.length,
      at: newer.at(-1)!.at,
      t: newer.at(-1)!.t,
      type: "weather",
      wind: "north",
    } as unknown as Entry);
    const { verdict, notes } = judge(newer);
    assert.equal(verdict.value, "held");
    const texts = notes.map(({ text }) => text);
    assert.ok(texts.includes("this journal has format 2; this firedrill knows up to 1"));
    assert.ok(texts.includes("entries of type weather were left out: this firedrill doesn't know them"));
  });
});
