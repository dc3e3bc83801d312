import assert from "node:assert/strict";
import { parseReport, reportOf, writeReports } from "../../cli/results/judged-run.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { tempFolder, textAt } from "../scratch.ts";
import { assertKept } from "./kept.ts";
import { storedRuns, unpack } from "./stored-runs.ts";

describe("a stored run", () => {
  for (const { name, release, rules } of storedRuns)
    it(`of ${release} opens whole, and keeps its verdicts and the keys of its report.json: ${name}`, async () => {
      const folder = unpack(name, tempFolder());
      const then = textAt(folder, "report.json");
      const { run, problems } = await reportOf(folder);
      const { failures } = await writeReports(folder, run);
      const now = textAt(folder, "report.json");
      assert.deepEqual([run.run.rules, problems, failures], [rules, [], []]);
      assert.deepEqual(resultsOf(parseReport(now)), resultsOf(parseReport(then)));
      const keys = new Set(keysOf(JSON.parse(now)));
      assert.deepEqual(
        [...new Set(keysOf(JSON.parse(then)))].filter((key) => !keys.has(key)),
        [],
      );
    });

  for (const { name, release } of storedRuns.filter(({ rules }) => rules >= 4))
    it(`of ${release} keeps every figure of its report.json: ${name}`, async () => {
      const folder = unpack(name, tempFolder());
      const then = figuresIn(textAt(folder, "report.json"));
      await writeReports(folder, (await reportOf(folder)).run);
      assertKept(then, figuresIn(textAt(folder, "report.json")), "report.json");
    });
});

/** A report without its texts, whose wording may improve. */
function figuresIn(report: string): unknown {
  return JSON.parse(report, (_key, value: unknown) => (typeof value === "string" ? undefined : value));
}

function resultsOf({ verdict, slos, probes, faults, phases, milestones, waterfall }: JudgedRun): unknown {
  return {
    verdict: [verdict.value, verdict.exitCode, verdict.basis?.code],
    slos: slos.map((slo) => [slo.name, slo.verdict, slo.times]),
    answers: probes.flatMap(({ streams }) => streams.map(({ name, good, bad, unknown }) => [name, good, bad, unknown])),
    faults: faults.map(({ id, targets, injectedMs, undone }) => [id, targets, injectedMs, undone]),
    recoveries: waterfall.map(({ target }) => target),
    phases,
    milestones,
  };
}

/** Such as `.slos[].verdict`. */
function keysOf(value: unknown, path = ""): string[] {
  if (typeof value !== "object" || value === null) return [path];
  const isList = Array.isArray(value);
  return [path, ...Object.entries(value).flatMap(([key, item]) => keysOf(item, `${path}${isList ? "[]" : `.${key}`}`))];
}
