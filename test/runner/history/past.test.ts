import assert from "node:assert/strict";
import { comparisonNote } from "../../../reports/words/differences.ts";
import {
  compareRuns,
  listingOf,
  summaryOf,
  trendOf,
  type BaselineSide,
  type ListedRun,
  type RunsComparison,
  type RunSummary,
  type Side,
} from "../../../runner/history/index.ts";
import { ownLengths, type RecoveryStep } from "../../../runner/judging/index.ts";
import { abortedRun, heldRun, noBaselineRun, unfinishedRun } from "../../reports/sample-runs.ts";
import { repeats, summed } from "./many-runs.ts";

describe("the summary of a run", () => {
  it("has the verdict, the score, the longest of each step, and when the last target was back", () => {
    const summary = summaryOf(heldRun);
    assert.deepEqual(
      [summary.drill, summary.verdict, summary.score.value, summary.complete],
      ["etcd-zone-plus-one", "held", heldRun.score.value, true],
    );
    const middle = (steps: readonly RecoveryStep[], name: string): number =>
      steps.flatMap(({ step, at }) => (step === name && at ? [(at.min + at.max) / 2] : []))[0]!;
    const running = heldRun.waterfall.flatMap(({ fault, steps }) =>
      fault === "zone" ? [middle(steps, "new instance running") - middle(steps, "group noticed")] : [],
    );
    assert.equal(
      summary.steps.find(({ fault, step }) => fault === "zone" && step === "new instance running")!.ms,
      Math.max(...running),
    );
    const back = heldRun.waterfall.map(({ whole }) => (whole!.min + whole!.max) / 2);
    assert.equal(summary.recovery!.ms, Math.max(...back));
  });

  it("has no recovery if a target didn't come back, and is incomplete if the run was", () => {
    assert.equal(summaryOf(unfinishedRun).recovery, null);
    for (const run of [unfinishedRun, abortedRun, noBaselineRun]) assert.equal(summaryOf(run).complete, false);
  });
});

describe("a list of runs", () => {
  const listed = (summary: RunSummary): ListedRun => ({ summary, folder: summary.run, hasPage: true, problems: [] });
  const runs = [summed(1), summed(3, { verdict: "broken" }), summed(2, { drill: "other", tags: ["pods"] })].map(listed);

  it("has the newest first, and the areas of the listed runs", () => {
    const { runs: shown, areas } = listingOf(runs, {}, {});
    assert.deepEqual(
      shown.map(({ summary }) => summary.startedAt.slice(8, 10)),
      ["04", "03", "02"],
    );
    assert.deepEqual(areas.map(({ area }) => area).sort(), [...new Set(["pods", ...heldRun.run.tags])].sort());
  });

  it("has only the gates with a verdict, and the game days with such a run", () => {
    const campaigns = [
      ...[0, 1, 4, 130].map((exitCode) => ({ kind: "gate" as const, folder: `exit-${exitCode}`, exitCode })),
      { kind: "game day" as const, folder: "day" },
    ].map((one) => ({ ...one, says: "", page: null }));
    const own = [summed(1, { campaign: "exit-1" }), summed(2, { campaign: "day", verdict: "broken" })].map(listed);
    const of = (verdict?: RunSummary["verdict"]): string[] =>
      listingOf(own, { campaigns }, { verdict }).campaigns.map(({ folder }) => folder);
    assert.deepEqual([of("held"), of("broken"), of("inconclusive")], [["exit-0"], ["exit-1", "day"], ["exit-4"]]);
    assert.equal(of().length, 5);
  });

  it("is filtered by drill, verdict and time: since is inclusive, until exclusive", () => {
    const of = (filter: Parameters<typeof listingOf>[2]): string[] =>
      listingOf(runs, {}, filter).runs.map(({ summary }) => summary.startedAt.slice(8, 10));
    assert.deepEqual(of({ drill: "other" }), ["03"]);
    assert.deepEqual(of({ verdict: "broken" }), ["04"]);
    assert.deepEqual(of({ sinceMs: Date.UTC(2026, 10, 3, 10) }), ["04", "03"]);
    assert.deepEqual(of({ untilMs: Date.UTC(2026, 10, 3, 10) }), ["02"]);
  });
});

describe("a comparison of runs", () => {
  const aAndB = (a: readonly RunSummary[], b: readonly RunSummary[]): Side[] => [
    { name: "a", runs: a },
    { name: "b", runs: b },
  ];
  const compared = (sides: readonly Side[], baseline?: BaselineSide): RunsComparison =>
    compareRuns(sides, baseline)[0]!;

  it("reports significant changes of SLOs and steps, with their intervals", () => {
    const { rows, notes } = compared(aAndB(repeats(8, 1), repeats(8, 1.4, 10)));
    for (const kind of ["slo", "step"] as const) {
      const [change] = rows.find((row) => row.kind === kind)!.changes;
      assert.equal(change!.moreThanNoise, true);
      assert.ok(Math.abs(change!.byPart! - 0.4) < 0.05);
      assert.ok(change!.interval!.min < change!.by && change!.by < change!.interval!.max);
      assert.equal(change!.finding, "slower");
    }
    assert.deepEqual(notes, []);
  });

  it("ignores differences within the noise", () => {
    const { rows } = compared(aAndB(repeats(10, 1), repeats(10, 1.005, 10)));
    assert.deepEqual(
      [
        ...new Set(
          rows
            .flatMap(({ changes }) => changes)
            .filter((change) => change !== null)
            .map(({ moreThanNoise }) => moreThanNoise),
        ),
      ],
      [false],
    );
  });

  it("says when there are too few repeats, and still shows the figures", () => {
    const { rows, notes } = compared(aAndB([summed(1)], [summed(2, { factor: 2 })]));
    const row = rows.find(({ of }) => of === "longest outage")!;
    assert.deepEqual(
      row.figures.map((figure) => figure!.median),
      [1_000, 2_000],
    );
    assert.deepEqual(
      [row.changes[0]!.by, row.changes[0]!.interval, row.changes[0]!.moreThanNoise, row.changes[0]!.more],
      [1_000, null, null, { now: 4, before: 4 }],
    );
    assert.deepEqual(notes, []);
  });

  it("notes unfinished runs, which it leaves out, and differences in method or platform", () => {
    const odd = summed(9, { complete: false, measure: "other", environment: "staging" });
    const { rows, notes } = compared(aAndB([summed(1)], [odd]));
    assert.deepEqual(rows[0]!.figures[1], null);
    assert.match(
      notes.map(comparisonNote).join("\n"),
      /faults, probes or SLOs differ.*\n.*different environments: lab, staging\n.*0009 ended early/,
    );
  });

  it("compares each of several sides with the first", () => {
    const { rows, sides } = compared(
      [1, 2, 3].map((factor) => ({ name: String(factor), runs: [summed(factor, { factor })] })),
    );
    assert.equal(sides.length, 3);
    assert.deepEqual(
      rows.find(({ of }) => of === "longest outage")!.changes.map((change) => change!.by),
      [1_000, 2_000],
    );
  });

  it("accepts a baseline, which has no steps", () => {
    const drill = {
      drill: "etcd-zone-plus-one",
      environment: "lab",
      firedrill: "0.1.0",
      measure: summed(1).measure,
      runs: 6,
      times: {
        "writes are back": { "longest outage": { ms: [900, 950, 1_000, 1_000, 1_050, 1_100], plusMinusMs: 20 } },
      },
    };
    const { rows, sides } = compared([{ name: "now", runs: repeats(8, 2) }], { name: "baseline", drills: [drill] });
    assert.deepEqual(
      sides.map(({ name, runs }) => [name, runs]),
      [
        ["baseline", 6],
        ["now", 8],
      ],
    );
    assert.equal(rows.find(({ of }) => of === "longest outage")!.changes[0]!.moreThanNoise, true);
    assert.equal(rows.find(({ kind }) => kind === "step")!.changes[0], null);
    assert.deepEqual(
      compareRuns([{ name: "now", runs: repeats(1, 2) }], { name: "baseline", drills: [{ ...drill, drill: "other" }] }),
      [],
      "one side alone is no comparison",
    );
  });

  it("names the step that grew, even if the steps changed order", () => {
    const steps = (runningMs: number, nameMs: number): RecoveryStep[] =>
      [
        ["fault", 0],
        ["group noticed", 1_000],
        ["new instance running", runningMs],
        ["DNS changed", nameMs],
        ["volume attached", runningMs + 100],
      ].map(([step, at]) => ({
        step: String(step),
        at: { min: Number(at), max: Number(at) },
        tookMs: null,
        source: "",
        note: "",
      }));
    const lengths = (all: RecoveryStep[]) =>
      ownLengths([{ target: "a", zone: "z", fault: "f", steps: all, slowest: null, whole: null }]);
    const before = Array.from({ length: 6 }, (_, index) =>
      summed(index, { steps: lengths(steps(2_000 + index, 2_500)) }),
    );
    const now = Array.from({ length: 6 }, (_, index) =>
      summed(10 + index, { factor: 2, steps: lengths(steps(32_000 + index, 32_050)) }),
    );
    const { grown } = compared(aAndB(before, now));
    assert.deepEqual(grown, [{ fault: "f", step: "new instance running", byMs: 30_000 }]);
  });

  it("goes drill by drill, and gives the same answer as a gate", () => {
    const other = (runs: readonly RunSummary[]): RunSummary[] => runs.map((run) => ({ ...run, drill: "other" }));
    const found = compareRuns(
      aAndB([...repeats(8, 1), ...other(repeats(8, 1))], [...repeats(8, 1, 10), ...other(repeats(8, 1.4, 10))]),
    );
    const findings = found.map(({ drill, rows }) => [
      drill,
      rows.find(({ of }) => of === "longest outage")!.changes[0]!.finding,
    ]);
    assert.deepEqual(findings, [
      ["etcd-zone-plus-one", "no slower"],
      ["other", "slower"],
    ]);
    assert.deepEqual(compareRuns(aAndB(repeats(1, 1), other(repeats(1, 1)))), []);
  });

  it("scores a side by its worst run, and not at all if one is unknown", () => {
    const score = (value: number | null) => ({ value, slo: null, says: "" });
    const { sides } = compared([
      { name: "a", runs: [summed(1, { score: score(0.5) }), summed(2, { score: score(0.2) })] },
      { name: "b", runs: [summed(3, { score: score(0.5) }), summed(4, { score: score(null) })] },
      { name: "c", runs: [summed(5, { score: score(-0.5) }), summed(6, { score: score(null) })] },
    ]);
    assert.deepEqual(
      sides.map((side) => side.score),
      [0.2, null, -0.5],
    );
  });
});

describe("the trend of a drill", () => {
  it("finds a slowdown although a stall spoiled a run before it", () => {
    const run = summed(15);
    const times = [{ of: "longest outage", limitMs: 5_000, ms: 7_000, minusMs: 6_000, plusMs: 20 }];
    const spoiled: RunSummary = { ...run, slos: [{ ...run.slos[0]!, verdict: "inconclusive", times }] };
    const { points, change } = trendOf(run.drill, [...repeats(6, 1), spoiled, ...repeats(5, 2, 20)]).series[0]!;
    assert.deepEqual([points.length, change?.before, change?.finding], [12, 6, "slower"]);
  });

  it("has each time across all complete runs, oldest first", () => {
    const { series, leftOut } = trendOf("etcd-zone-plus-one", [
      summed(3, { factor: 2 }),
      summed(1),
      summed(2, { complete: false }),
    ]);
    assert.equal(leftOut, 1);
    assert.deepEqual(
      series.map(({ name, of }) => [name, of]),
      [
        ["writes are back", "longest outage"],
        ["the last target is healthy again", "recovery"],
      ],
    );
    assert.deepEqual(
      series[0]!.points.map(({ ms, limitMs }) => [ms, limitMs]),
      [
        [1_000, 5_000],
        [2_000, 5_000],
      ],
    );
  });
});
