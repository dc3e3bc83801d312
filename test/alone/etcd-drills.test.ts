import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expectExit, type RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { expectBroken, runToVerdict } from "../e2e/run-to-verdict.ts";
import { put, textAt } from "../scratch.ts";

describe("drills of etcd, in the lab", function () {
  this.timeout("10m");
  let lab: string;
  let runs: RunsFolder;
  eachInLab((test) => ({ lab, runs } = test));

  it("etcd-zone-plus-one is held, and every lost member's recovery is in the report", async () => {
    const { stdout } = await runToVerdict(0, { lab, runs, drill: "etcd-zone-plus-one", options: ["--json"] });
    const report = runs.report();
    assert.equal(report.verdict.value, "held");
    assert.ok(report.slos.every((slo) => slo.verdict === "held"));
    const hit = report.faults.flatMap((fault) => fault.targets.map((target) => target.name)).sort();
    assert.deepEqual(report.waterfall.map((recovery) => recovery.target).sort(), hit);
    for (const { target, whole, steps } of report.waterfall) {
      assert.ok(whole, `${target} came back`);
      const seen = steps.filter((step) => step.at).map((step) => step.step);
      for (const step of [
        "fault",
        "group noticed",
        "old instance gone",
        "new instance running",
        "volume attached",
        "DNS changed",
        "member started",
        "member caught up",
        "SLO met",
      ]) {
        assert.ok(seen.includes(step), `${target}: ${step} was seen`);
      }
      for (const { step, at } of steps)
        assert.ok(!at || at.min <= at.max, `${target}: ${step} has its bounds in order`);
    }
    for (const file of ["report.json", "report.html", "report.md", "journal.ndjson"])
      assert.ok(existsSync(join(runs.newest(), file)), file);
    assert.equal(stdout, textAt(runs.newest(), "journal.ndjson"), "with --json standard output is the journal's lines");
    await expectSameReportsAgain(runs.newest());
    await expectHalfAJournalToTell(runs.newest());
  });

  it("etcd-zone-plus-one is broken under no-volume, for that reason", () =>
    expectBroken("etcd-zone-plus-one", "no-volume", { lab, runs }));
});

/** Reports rebuilt from a run's journal are identical. */
async function expectSameReportsAgain(run: string): Promise<void> {
  const again = join(run, "again");
  await expectExit(0, "report", run, "--out", again);
  for (const file of ["report.json", "report.html", "report.md"]) {
    assert.equal(textAt(again, file), textAt(run, file), file);
  }
}

/** Half a journal still gives a report, which says that the run did not finish. */
async function expectHalfAJournalToTell(run: string): Promise<void> {
  const journal = readFileSync(join(run, "journal.ndjson"));
  const half = join(run, "half");
  mkdirSync(half);
  put(half, "journal.ndjson", journal.subarray(0, journal.length / 2));
  const { stdout } = await expectExit(4, "report", half);
  assert.match(stdout, /run has not ended/);
  assert.match(textAt(half, "report.html"), /run has not ended/);
}
