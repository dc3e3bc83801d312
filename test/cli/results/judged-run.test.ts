import assert from "node:assert/strict";
import { parseReport, withSilence } from "../../../cli/results/judged-run.ts";
import json from "../../../reports/json.ts";
import { inWords } from "../../../reports/words/report.ts";
import { judge } from "../../../runner/judging/judge.ts";
import { brokenRun, heldRun } from "../../reports/sample-runs.ts";
import { verdictJournals } from "../../reports/verdict-journals.ts";
import { verdictText } from "../../verdict-text.ts";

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

describe("a run that has not ended", () => {
  const facts = judge(verdictJournals["inconclusive: the run was killed"]);
  const textAfter = (ms: number): string =>
    verdictText(inWords(withSilence(facts, Date.parse(facts.run.endedAt) + ms)).verdict);

  it("may still be running while its journal is fresh", () => {
    assert.match(textAfter(5_000), /killed or is still running.*^Next: see with firedrill status/ms);
  });

  it("may still be reading its writes back after its faults", () => {
    const recovering = { ...facts, phases: [{ phase: "recover" as const, fromMs: 0, toMs: 1 }] };
    assert.equal(withSilence(recovering, Infinity), recovering);
  });

  it("was probably killed if its journal has been silent for minutes", () => {
    assert.match(
      textAfter(120_000),
      /^Inconclusive: The run stopped before its end\..*^Cause: firedrill's guess: its process was killed, as it has recorded nothing since [\d:]{8} UTC\nNext: undo what it left now with:\n\tfiredrill recover /ms,
    );
  });
});
