import assert from "node:assert/strict";
import { parseReport } from "../../../cli/results/judged-run.ts";
import json from "../../../reports/json.ts";
import { brokenRun, heldRun } from "../../reports/sample-runs.ts";

describe("a report.json that is read again", () => {
  for (const [what, run] of Object.entries({ held: heldRun, "broken, with outages that did not end": brokenRun })) {
    it(`is the run that was judged: ${what}`, () => {
      const { observations: _, ...told } = run;
      assert.deepEqual(parseReport(json.render(run)), JSON.parse(JSON.stringify(told, mark), unmark));
    });
  }

  it("keeps its infinite bounds", () => {
    const [slo] = parseReport(
      json.render({
        ...brokenRun,
        slos: [{ ...brokenRun.slos[0]!, times: [{ of: "recovery", length: { min: 5, max: Infinity }, bestMs: 5 }] }],
      }),
    ).slos;
    assert.deepEqual(slo!.times, [{ of: "recovery", length: { min: 5, max: Infinity }, bestMs: 5 }]);
  });
});

/** JSON has no infinity. */
function mark(_: string, value: unknown): unknown {
  return value === Infinity ? "∞" : value;
}
function unmark(_: string, value: unknown): unknown {
  return value === "∞" ? Infinity : value;
}
