import assert from "node:assert/strict";
import junit from "../../../reports/junit.ts";
import openmetrics from "../../../reports/openmetrics.ts";
import text from "../../../reports/text.ts";
import { measureOf, samplesOf } from "../../../runner/history/baseline.ts";
import { summaryOf } from "../../../runner/history/summary.ts";
import { drillFingerprint } from "../../../runner/planning/approval.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder } from "../journal-builder.ts";

describe("a renamed SLO", () => {
  const runWith = (names: object) =>
    judge(
      new JournalBuilder(drill({ slos: [{ ...names, probe: "writes", longestOutage: "5s" }] }))
        .fault(0, "zone")
        .observe("writes", answers(-5_000, 10_000))
        .end(1_000, 10_000).entries,
    );
  const [before, after] = [
    runWith({ name: "writes are not away" }),
    runWith({ name: "writes go on", formerly: "writes are not away" }),
  ];

  it("has its new name in the report of a run", () => assert.match(text.render(after), /held +writes go on/));

  it("still matches in baselines, histories and approvals", () => {
    assert.equal(measureOf(after.scenario), measureOf(before.scenario));
    assert.deepEqual(samplesOf([after]), samplesOf([before]));
    assert.deepEqual(summaryOf(after).slos, summaryOf(before).slos);
    assert.equal(
      drillFingerprint(after.scenario, after.environment),
      drillFingerprint(before.scenario, before.environment),
    );
  });

  it("keeps its test case and its time series", () => {
    assert.match(junit.render(after), /<testcase name="writes are not away"/);
    assert.equal(openmetrics.render(after), openmetrics.render(before));
  });
});
