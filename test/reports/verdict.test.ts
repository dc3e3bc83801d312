import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import * as fc from "fast-check";
import { parseDuration } from "../../scenarios/duration.ts";
import { slowestAnswerMs } from "../../reports/data/probes.ts";
import { briefLines, fieldsOf } from "../../reports/words/verdict/fields.ts";
import { impactField } from "../../reports/words/verdict/impact.ts";
import { recoveryField } from "../../reports/words/verdict/recovery.ts";
import { resultOf } from "../../reports/words/verdict/result.ts";
import type { JudgedProbe } from "../../runner/judging/index.ts";
import type { Entry } from "../../runner/journal/index.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { judge as factsOf } from "../../runner/judging/judge.ts";
import { judge } from "../judged.ts";
import { answers, instance, JournalBuilder } from "../runner/journal-builder.ts";
import { verdictText } from "../verdict-text.ts";
import { verdictJournals } from "./verdict-journals.ts";

describe("verdicts", () => {
  it("are unchanged for every kind of verdict (UPDATE_GOLDEN=1 rewrites them)", () => {
    const file = new URL("./golden/verdicts.txt", import.meta.url);
    const text = Object.entries(verdictJournals)
      .map(([name, entries]) => `# ${name}\n${verdictText(judge(entries).verdict).trimEnd()}\n`)
      .join("\n");
    if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(file, text);
    assert.equal(text, readFileSync(file, "utf8"));
  });

  it("say what was hit and what users noticed, whatever the probes and SLOs are called", () => {
    const entries = verdictJournals["held: nobody noticed"];
    const renamed = JSON.parse(
      JSON.stringify(entries).replaceAll('"served"', '"x"').replaceAll("customers are served", "y"),
    ) as typeof entries;
    for (const journal of [entries, renamed])
      assert.deepEqual(verdictText(judge(journal).verdict).split("\n"), [
        "Held: No request failed.",
        "Fault: pod web-86d77fdf8f-hmppf (1 of 6) was killed at 10:21:39 UTC",
        "Impact: no request failed (750 succeeded)",
        "Recovery: everything had recovered 2.3 s after the fault",
        "Recovery: 1 new pod replaced web-86d77fdf8f-hmppf",
      ]);
  });

  it("name what is still down, and why", () => {
    const { summary, fields } = judge(verdictJournals["broken: no recovery"]).verdict;
    assert.equal(summary, "Not every etcd member had rejoined 3 min after the fault (limit 2 min).");
    assert.match(fields!.recovery![0]!, /^not recovered when the run ended: /);
    assert.match(fields!.cause!.join(), /no replacement .*peer-4, peer-7, peer-8 and peer-9/);
  });

  it("blame firedrill's own machine for a missing baseline only if no check failed", () => {
    const summaryOf = (name: keyof typeof verdictJournals): string => judge(verdictJournals[name]).verdict.summary;
    assert.match(summaryOf("inconclusive: no steady baseline on a busy machine"), /own machine was too busy/);
    assert.match(summaryOf("inconclusive: failing probes on a busy machine"), /probes were not passing/);
  });

  describe("about a recovery that is not complete", () => {
    const facts = factsOf(verdictJournals["held: nobody noticed"]);

    it("make an exception of a check that failed", () => {
      const smoke = { ...facts.slos[0]!, probe: "smoke", measure: { code: "check", passed: false } } as const;
      assert.deepEqual(recoveryField({ ...facts, slos: [...facts.slos, smoke] }).slice(0, 2), [
        "probe smoke failed its check",
        "everything else had recovered 2.3 s after the fault",
      ]);
    });

    it("don't claim that a member has stopped giving stale answers", () => {
      const causedBy = { code: "wrong-member", member: "peer-5", answer: "get k" } as const;
      assert.deepEqual(recoveryField({ ...facts, slos: [{ ...facts.slos[0]!, causedBy }] }).slice(0, 2), [
        "nothing shows that member peer-5 has stopped giving stale answers",
        "everything else had recovered 2.3 s after the fault",
      ]);
    });

    it("say who has a role that nobody took over, if that is known, even of an aborted run", () => {
      const linesWith = (holders: string[]): string =>
        recoveryField({
          ...facts,
          run: { ...facts.run, outcome: "aborted" },
          failovers: [{ fault: facts.faults[0]!.id, role: "primary", from: "m3", to: null, at: null }],
          roles: [{ role: "primary", segments: [{ fromMs: 0, toMs: 9_000, holders, silent: [] }] }],
        }).join("\n");
      assert.match(linesWith(["m3"]), /from m3 as the primary; it had that role when the run ended$/m);
      assert.doesNotMatch(linesWith([]), /primary/);
    });

    it("only call a process restarted if it came back after every kill", () => {
      const back = { ...facts.targets[0]!, kind: "process", name: "api on m1", state: "back" } as const;
      const linesWith = (last: "back" | "not-proven"): string =>
        recoveryField({ ...facts, targets: [back, { ...back, state: last }] }).join("\n");
      assert.match(linesWith("back"), /^api on m1 was restarted$/m);
      assert.doesNotMatch(linesWith("not-proven"), /restarted/);
    });
  });

  describe("about slow answers", () => {
    const slow = (fromMs: number, toMs: number, latencyMs: number) =>
      answers(fromMs, toMs, "g", { everyMs: 200, latencyMs });
    const toldOf = (...afterFault: ReturnType<typeof answers>[]): string => {
      const journal = new JournalBuilder()
        .fault(0, "zone", [instance(3)])
        .observe("writes", [answers(-5_000, 0), ...afterFault].flat());
      return verdictText(judge(journal.end(1_000, 10_000).entries).verdict);
    };

    it("count the whole of a slowdown that is close to the threshold", () => {
      assert.match(toldOf(slow(0, 3_000, 130), slow(3_000, 7_000, 90), answers(7_000, 10_000)), /slow for about 7 s/);
    });

    it("mention a slowdown that outlasted an outage", () => {
      const told = toldOf(answers(0, 1_000, "b"), slow(1_000, 6_000, 150), answers(6_000, 10_000));
      assert.match(told, /writes failed; the outage lasted .*; other answers were slow for about 5 s/);
    });

    it("don't prolong a slowdown to a stray second that was a little slow", () => {
      const later = [answers(3_000, 8_000), slow(8_000, 9_000, 70), answers(9_000, 10_000)];
      assert.match(toldOf(slow(0, 3_000, 500), ...later), /slow for about 3 s/);
    });

    it("don't give an end to one that went on", () => {
      assert.match(toldOf(slow(0, 10_000, 150)), /slow for at least 10 s.*still slow when the run ended/s);
    });
  });

  it("name the path that requests went to, but not its query", () => {
    const facts = factsOf(verdictJournals["held: nobody noticed"]);
    const probes = { ...facts.scenario.probes, served: { kind: "http", url: "http://shop/orders/{{n}}?token=abc" } };
    assert.deepEqual(impactField({ ...facts, scenario: { ...facts.scenario, probes } }, undefined), [
      "no request failed (750 to /orders/{{n}} succeeded)",
    ]);
  });

  it("say which of several faults came last before an outage, unless they came together", () => {
    const impactWith = (secondMs: number): string => {
      const journal = new JournalBuilder()
        .fault(0, "first", [instance(1)])
        .fault(secondMs, "second", [instance(2)])
        .observe("writes", [answers(-5_000, 4_000), answers(4_000, 6_000, "b"), answers(6_000, 10_000)].flat());
      return judge(journal.end(5_000, 10_000).entries).verdict.fields!.impact!.join("\n");
    };
    assert.match(impactWith(3_900), /it began after fault 2 of 2 \(“second”\)/);
    assert.match(impactWith(4_900), /it began after fault 1 of 2 \(“first”\)/);
    assert.doesNotMatch(impactWith(100), /it began/);
  });

  it("name a response that failed, and say what to do about it", () => {
    const facts = factsOf(verdictJournals["held: nobody noticed"]);
    const ending = { code: "response-failed", response: "runbook", why: "exit code 1" } as const;
    const { says, why, next } = resultOf({
      ...facts,
      run: { ...facts.run, outcome: "failed", ending },
      verdict: { ...facts.verdict, basis: { code: "ended-early", wasUndone: true, notBack: [] } },
    });
    assert.deepEqual(
      [says, why, next],
      [
        "the run was stopped, because response “runbook” failed",
        ["exit code 1"],
        ["repair the response, and run the drill again"],
      ],
    );
  });

  it("count the failures that prevented a baseline", () => {
    const { fields } = judge(verdictJournals["inconclusive: no steady baseline"]).verdict;
    assert.deepEqual(fields!.impact, ["250 of 250 etcd writes failed beforehand"]);
  });

  it("keep the beginning and the end of a line that is too long to show", () => {
    const line = `fault “broker” was injected at 10:21:39 UTC; its command was “ssh ${"-o Option=yes ".repeat(40)}stop kafka”`;
    const shown = (maxLines?: number): string => fieldsOf({ fault: [line] }, maxLines)[0]!.items[0]!.text;
    assert.match(shown(briefLines), /^fault “broker” was injected at 10:21:39 UTC.* … .*stop kafka”$/);
    assert.equal(shown(briefLines).length, 300);
    assert.equal(shown(), line);
  });

  it("name the slowest request if users would notice it, although none failed", () => {
    const slowestOf = (beforeMs: number, afterMs: number): number => {
      const latency = [
        { atMs: -500, p50: beforeMs, max: beforeMs },
        { atMs: 500, p50: beforeMs, max: afterMs },
      ];
      return slowestAnswerMs({ streams: [{ latency }] } as unknown as JudgedProbe);
    };
    assert.deepEqual([slowestOf(50, 700), slowestOf(50, 400), slowestOf(1_500, 2_000)], [700, 0, 0]);
  });

  it("say that a failed injection was undone", () => {
    const { entries } = new JournalBuilder()
      .add(0, "fault.intent", { fault: "f", kind: "network-cut", says: "", sum: "", targets: [], undo: {} })
      .add(100, "fault.failed", { fault: "f", error: "ssh failed" })
      .undone(200, "f", "restored")
      .end(200, 1_000);
    assert.deepEqual(judge(entries).verdict.fields?.recovery, [
      "firedrill undid whatever the failed injection had changed",
    ]);
  });

  it("name a zone only if every target is in it", () => {
    const faultWith = (zone: string): string => {
      const { entries } = new JournalBuilder()
        .fault(0, "zone", [instance(1, "eu-west-1b"), instance(2, zone)])
        .observe("writes", answers(-5_800, 5_000))
        .end(1_000, 5_000);
      return judge(entries).verdict.fields!.fault![0]!;
    };
    assert.match(faultWith("eu-west-1b"), /peer-1 and peer-2 in eu-west-1b were/);
    assert.match(faultWith("eu-west-1c"), /peer-1 and peer-2 were/);
  });

  it("give the time of a recovery by the upper end of the error bar", () => {
    const seenLate = verdictJournals["held: nobody noticed"].map((entry) =>
      entry.type === "milestone" && entry.state === "ready" ? { ...entry, seen: entry.seen + 2_000 } : entry,
    );
    assert.deepEqual(judge(seenLate).verdict.fields?.recovery, [
      "everything had recovered at most 4.3 s after the fault",
      "1 new pod replaced web-86d77fdf8f-hmppf",
    ]);
  });

  it("name the killed pods that a finalizer still keeps, although their workload has recovered", () => {
    const entries = verdictJournals["held: nobody noticed"];
    const created = entries.findIndex((entry) => entry.type === "milestone");
    const detail = {
      uid: "uid-1",
      namespace: "shop",
      workload: "deployment/web",
      reason: "Finalizer",
      finalizers: "backup",
    };
    const kept = { ...entries[created]!, subject: "web-86d77fdf8f-hmppf", state: "waiting", detail } as Entry;
    const journal = entries.toSpliced(created, 0, kept).map((entry, seq) => ({ ...entry, seq }));
    assert.deepEqual(judge(journal).verdict.fields?.recovery, [
      "the finalizer backup still kept the deleted pod web-86d77fdf8f-hmppf",
      "everything else had recovered 2.3 s after the fault",
      "1 new pod replaced web-86d77fdf8f-hmppf",
    ]);
  });

  it("never round a bound the wrong way", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 80_000_000 }), (ms) => {
        assert.ok(parseDuration(roughTime(ms, "up"))! >= ms && parseDuration(roughTime(ms, "down"))! <= ms);
      }),
    );
  });
});

describe("the facts behind a verdict", () => {
  const expected = {
    "held: a short outage": ["held", "outage", "longest-outage"],
    "broken: no recovery": ["slo", "no-recovery", "not-recovered"],
    "broken: too few good answers": ["slo", "share", "measured"],
    "inconclusive: no data": ["slo", "nothing", "no-data"],
    "inconclusive: the fault hit nothing": ["doubts", "no-outage", "steady"],
    "inconclusive: no steady baseline": ["no-baseline", "nothing", "no-fault"],
    "not undone": ["not-undone", "no-outage", "unwatched"],
  } as const;
  for (const [name, codes] of Object.entries(expected)) {
    it(`are codes and figures: ${name}`, () => {
      const {
        verdict,
        slos: [slo],
      } = factsOf(verdictJournals[name as keyof typeof expected]);
      assert.deepEqual([verdict.basis.code, slo!.measure.code, slo!.basis.code], codes);
      assert.ok(!("headline" in verdict) && !("reason" in slo!));
    });
  }
});
