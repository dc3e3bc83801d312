import assert from "node:assert/strict";
import { isSpoiledByStall, type JudgedRun } from "../../../runner/judging/index.ts";
import { sampleRuns } from "../../reports/sample-runs.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder, timeline } from "../journal-builder.ts";
import { allGood, endMs, outOf } from "./one-slo.ts";
import { stalledRun } from "./stalled-run.ts";
import { verdictText } from "../../verdict-text.ts";

const outcome = (run: JudgedRun) => [run.verdict.value, isSpoiledByStall(run)];

describe("a run that firedrill's own stall spoiled", () => {
  for (const [slo, rows] of [
    [{ always: true }, allGood],
    [{ longestOutage: "1s" }, allGood],
    [{ longestOutage: "6s" }, outOf(5_000)],
    [{ recoversWithin: "6s" }, outOf(5_000)],
    [{ availability: "99%" }, allGood],
    [{ latency: { p99: "100ms" } }, allGood],
    [{ errorBudget: { slo: "99%", window: "100s", spend: "100%" } }, allGood],
  ] as const)
    it(`is told from the same gap without a stall: ${JSON.stringify(slo)}`, () => {
      const run = stalledRun([slo], rows);
      assert.deepEqual(outcome(run), ["inconclusive", true]);
      assert.match(verdictText(run.verdict), /firedrill itself stalled for (3|2\.9\d*) s/);
      assert.deepEqual(outcome(stalledRun([slo], rows, () => {})), ["inconclusive", false]);
    });

  it("may have recovered in time, and skipped a few checks later", () => {
    const outcomes = [
      [6_000, 6_200],
      [3_000, 3_200],
    ].map(([fromMs, toMs]) => {
      const journal = new JournalBuilder(drill({ slos: [{ name: "back", probe: "writes", recoversWithin: "5s" }] }));
      journal
        .fault(0, "zone")
        .observe("writes", timeline(-5_800, "g", 0, "b", 1_000, "g", 6_000, "u", 6_200, "g", endMs));
      journal.blind(fromMs!, toMs!);
      return outcome(judge(journal.end(1_000, endMs).entries));
    });
    assert.deepEqual(outcomes, [
      ["inconclusive", true],
      ["inconclusive", false],
    ]);
  });

  it("is never one that broke or held", () => {
    assert.deepEqual(outcome(stalledRun([{ longestOutage: "1s" }, { always: true }], outOf(200))), ["broken", false]);
    assert.deepEqual(outcome(stalledRun([{ longestOutage: "10s" }])), ["held", false]);
    for (const run of Object.values(sampleRuns)) assert.equal(isSpoiledByStall(run), false, run.run.id);
  });

  const run = stalledRun();
  const others: Record<string, JudgedRun> = {
    "a later gap has another cause": stalledRun(undefined, [...answers(0, 10_000), ...answers(13_000, endMs)]),
    "another SLO is too close to call": stalledRun(
      [{ latency: { p99: "100ms" } }, { recoversWithin: "1095ms" }],
      outOf(1_000),
    ),
    "the service was down on both sides of it": stalledRun([{ longestOutage: "7s" }], outOf(9_000)),
    "too many of the known answers were bad": stalledRun([{ availability: "90%" }], outOf(1_900)),
    "a fault had no effect": { ...run, verdict: { ...run.verdict, doubts: [{ code: "no-effect", fault: "zone" }] } },
    "something wasn't undone": { ...run, verdict: { ...run.verdict, exitCode: 6 } },
  };
  for (const [what, other] of Object.entries(others))
    it(`is not one in which ${what}`, () => assert.deepEqual(outcome(other), ["inconclusive", false]));

  it("may have ended before its fault, unless the service failed by itself", () => {
    const endedBy = (ending: JudgedRun["run"]["ending"], of = run): boolean =>
      isSpoiledByStall({ ...run, probes: of.probes, faults: [], run: { ...run.run, ending } });
    const unsteady = { code: "no-baseline", forMs: 3_000, withinMs: 9_000, troubles: [] } as const;
    const starved = { ...unsteady, stalled: { forMs: 3_000, ofMs: 9_000 } };
    assert.deepEqual(
      [endedBy(starved), endedBy(unsteady), endedBy(starved, stalledRun(undefined, outOf(200)))],
      [true, false, false],
    );
  });

  it("may have had its fault refused as stale, unless something is still down", () => {
    const why = "firedrill itself stalled";
    for (const [exitCode, ending] of [
      [4, { code: "recorded", text: why }],
      [5, { code: "not-injected", fault: "zone", why }],
    ] as const) {
      const isSpoiled = (more: object, notBack: string[] = []): boolean =>
        isSpoiledByStall({
          ...run,
          faults: [],
          run: { ...run.run, ending: { ...ending, ...more } },
          verdict: { ...run.verdict, exitCode, basis: { code: "ended-early", wasUndone: true, notBack } },
        });
      assert.deepEqual(
        [isSpoiled({ isStall: true }), isSpoiled({}), isSpoiled({ isStall: true }, ["m1"])],
        [true, false, false],
      );
    }
  });
});
