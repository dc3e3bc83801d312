import assert from "node:assert/strict";
import { utimesSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { parseReport, reportOf } from "../../../cli/results/judged-run.ts";
import json from "../../../reports/json.ts";
import { journalFileName } from "../../../runner/journal/index.ts";
import { brokenRun, heldRun } from "../../reports/sample-runs.ts";
import { verdictJournals } from "../../reports/verdict-journals.ts";
import { put, tempFolder } from "../../scratch.ts";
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
  const [started, ...later] = verdictJournals["inconclusive: the run was killed"];
  const textOf = async (host: string, silentMs: number, ...more: object[]): Promise<string> => {
    const folder = tempFolder();
    const entries = [{ ...started, by: { user: userInfo().username, host } }, ...later, ...more];
    const journal = put(folder, journalFileName, entries.map((entry) => `${JSON.stringify(entry)}\n`).join(""));
    utimesSync(journal, new Date(), new Date(Date.now() - silentMs));
    return verdictText((await reportOf(folder)).run.verdict);
  };
  const stopped =
    /^Inconclusive: The run stopped before its end\..*^Cause: firedrill's guess: its process was killed, as it has recorded nothing since [\d:]{8} UTC\nNext: undo what it left now with:\n\tfiredrill recover /ms;
  const unknown = /killed or is still running.*^Next: see with firedrill status/ms;

  it("has stopped if it ran on this machine, and holds no lock", async () => {
    assert.match(await textOf(hostname(), 0), stopped);
  });

  it("may still be running on another machine while its journal is fresh", async () => {
    assert.match(await textOf("elsewhere", 0), unknown);
    assert.match(await textOf("elsewhere", 120_000), stopped);
  });

  it("may still be reading its writes back after its faults", async () => {
    const { seq, t, at } = later.at(-1)!;
    assert.match(await textOf("elsewhere", 120_000, { seq: seq + 1, t, at, type: "phase", phase: "recover" }), unknown);
  });
});
