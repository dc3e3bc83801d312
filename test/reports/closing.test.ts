import assert from "node:assert/strict";
import { reportOf } from "../../cli/results/judged-run.ts";
import { plainStyle } from "../../reports/format.ts";
import { closingSummary } from "../../reports/terminal/closing.ts";
import text from "../../reports/text.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { savedJournals } from "../released/stored-runs.ts";
import { tempFolder } from "../scratch.ts";
import { hostileTexts, invisible, runFullOf } from "./any-run.ts";
import { abortedRun, brokenRun, heldRun, sampleRuns } from "./sample-runs.ts";
import { commandLines } from "../../runner/core/index.ts";

const closing = (run: JudgedRun, columns?: number): string =>
  closingSummary(run, `runs/${run.run.id}`, { ...plainStyle, ...(columns && { columns }) });

const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

const broken = brokenRun.slos.find(({ verdict }) => verdict === "broken")!;
const crowded: JudgedRun = {
  ...brokenRun,
  slos: times(60, (index) => ({ ...(index < 40 ? heldRun.slos[0]! : broken), name: `SLO ${index}` })),
  faults: times(30, (index) => ({ ...heldRun.faults[0]!, id: `fault-${index}` })),
  waterfall: times(90, () => heldRun.waterfall[0]!),
};

describe("a run's closing summary", () => {
  it("fits one screen, and ends with the complete verdict and the report's path", async () => {
    const saved = await Promise.all(savedJournals(tempFolder()).map(async (path) => (await reportOf(path)).run));
    const squeezed = (words: string): string => words.replaceAll(/\s/g, "");
    for (const run of [...Object.values(sampleRuns), ...saved, crowded]) {
      for (const columns of [undefined, 80, 100]) {
        const shown = closing(run, columns);
        const rows = shown
          .trimEnd()
          .split("\n")
          .map((line) => Math.ceil(line.length / (columns ?? 100)) || 1);
        assert.ok(rows.reduce((sum, one) => sum + one) <= 22, shown);
        assert.ok(squeezed(shown.split("\n\n").at(-2)!).includes(squeezed(run.verdict.summary)), shown);
        assert.ok(shown.endsWith(`\nReport: runs/${run.run.id}/report.html\n`), shown);
      }
    }
  });

  it("leaves hashes and counts of API calls to the full text", () => {
    const run: JudgedRun = { ...heldRun, notes: [{ atMs: 0, text: "9 calls to AWS", fact: { code: "calls" } }] };
    for (const detail of [/[0-9a-f]{16}/, /calls to AWS/]) {
      assert.doesNotMatch(closing(run), detail);
      assert.match(text.render(run), detail);
    }
  });

  it("gives its rows to broken SLOs first, and counts the others", () => {
    assert.match(closing(crowded, 100), /margin\n {2}✗ broken +SLO 40 [^✓]*… and \d+ more SLOs: 40 held, \d+ broken\n/);
  });

  it("says all that is left to do, even if that takes more than a screen", () => {
    const undos = times(30, (index) => `kubectl uncordon node-${index}`);
    const cause = undos.map((command) => `the undo failed; by hand:${commandLines(command)}`);
    const fact = { code: "job-denied", name: "sync", namespace: "shop" } as const;
    const verdict = { ...abortedRun.verdict, fields: { ...abortedRun.verdict.fields, cause } };
    const shown = closing({ ...crowded, verdict, notes: [{ atMs: 0, text: "check job/sync", fact }] });
    const expected = [
      ...undos.map((command) => ` ${command}\n`),
      "may still be in force",
      "Warning: check job/sync",
      `firedrill recover ${abortedRun.run.id}`,
    ];
    for (const line of expected) assert.ok(shown.includes(line), line);
  });

  it("escapes text from the platform", () => {
    for (const hostile of hostileTexts) assert.doesNotMatch(closing(runFullOf(hostile, abortedRun)), invisible);
  });
});
