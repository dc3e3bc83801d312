import assert from "node:assert/strict";
import { comparisonText } from "../../../reports/past/comparison.ts";
import junit from "../../../reports/junit.ts";
import { compareWith } from "../../../runner/campaigns/index.ts";
import { compareRuns, drillBaseline, measureOf, summaryOf, trendOf } from "../../../runner/history/index.ts";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { endedRun, gateDrill } from "../campaigns/gate/sample-gate.ts";
import { upgrade, upgradeDrill } from "../upgrade-run.ts";

/** One upgrade a day, each slightly different. */
const upgrades = (count: number, downMs: number, firstDay = 1): JudgedRun[] =>
  Array.from({ length: count }, (_, index) => upgrade(downMs + ((index * 37) % 5) * 20, { day: firstDay + index }));

describe("what a change costs", () => {
  const last = upgrades(6, 1_000);
  const now = upgrades(6, 2_200, 10);

  it("is compared with last time: writes were down significantly longer", () => {
    const [comparison] = compareRuns([
      { name: "last", runs: last.map(summaryOf) },
      { name: "this", runs: now.map(summaryOf) },
    ]);
    const [row] = comparison!.rows;
    assert.equal(row!.name, "writes: downtime");
    assert.deepEqual([row!.changes[0]!.finding, row!.changes[0]!.moreThanNoise], ["slower", true]);
    assert.ok(Math.abs(row!.changes[0]!.by - 1_200) < 100, String(row!.changes[0]!.by));
    assert.deepEqual(comparison!.notes, []);
    assert.match(comparisonText(comparison!), /^writes: downtime \(longest outage\) .* slower by 1\.2 s /m);
    const [same] = compareRuns([
      { name: "last", runs: last.map(summaryOf) },
      { name: "this", runs: upgrades(6, 1_010, 10).map(summaryOf) },
    ]);
    assert.equal(same!.rows[0]!.changes[0]!.moreThanNoise, false);
  });

  it("has a trend", () => {
    const [series] = trendOf("during-upgrade", [...last, ...now].map(summaryOf)).series;
    assert.equal(series!.points.length, 12);
    assert.equal(series!.change!.finding, "slower");
  });

  it("has a baseline for a gate to compare with", () => {
    const one = gateDrill("during-upgrade", { measure: measureOf(upgradeDrill) });
    const baseline = { schemaVersion: 1 as const, drills: { [one.id]: drillBaseline(last, one.measure) } };
    const slower = (runs: readonly JudgedRun[]): boolean[] =>
      compareWith(
        baseline,
        "main",
        [one],
        runs.map((judged) => endedRun(one, 0, { judged })),
      ).times.map((time) => time.slower);
    assert.deepEqual([slower(now), slower(upgrades(6, 1_010))], [[true], [false]]);
  });

  it("reports a failed command separately from the SLOs, with its own exit code", () => {
    const failed = upgrade(1_000, { exitCode: 3 });
    assert.deepEqual([failed.verdict.value, failed.verdict.exitCode, failed.measured!.exitCode], ["held", 7, 3]);
    assert.match(
      failed.verdict.fields!.fault![0]!,
      /your command “.\/upgrade.sh” ran for 9 s .*failed with exit code 3$/,
    );
    assert.match(failed.verdict.fields!.impact![0]!, /etcd writes failed; the outage lasted 1(\.1)? s/);
    const xml = junit.render(failed);
    assert.match(xml, /tests="2" failures="1" errors="0"/);
    assert.match(
      xml,
      /<testcase name="the command succeeds: \.\/upgrade\.sh" classname="during-upgrade" time="9\.000">\s*<failure message="it failed, with exit code 3"/,
    );
    assert.match(junit.render(upgrade(1_000)), /tests="2" failures="0" errors="0"/);
    assert.equal(upgrade(40_000, { exitCode: 3 }).verdict.exitCode, 1);
  });
});
