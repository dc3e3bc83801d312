import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readRuns } from "../../cli/results/read-runs.ts";
import type { ListedRun } from "../../runner/history/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { main } from "../e2e/firedrill.ts";
import { DayBuilder } from "../reports/gameday/sample-day.ts";
import { row, surveyOf } from "../reports/survey/sample.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import { unpack } from "./stored-runs.ts";

describe("a run of 0.4.0 among many", () => {
  let out: string;
  let then: JudgedRun;
  beforeEach(() => {
    out = tempFolder();
    const folder = unpack("failover-too-slow", out);
    then = JSON.parse(textAt(folder, "report.json")) as JudgedRun;
    renameSync(folder, join(out, then.run.id));
  });

  /** Each writes a campaign's record as 0.4.0 did, with a whole paragraph and no fields. */
  const campaigns: Readonly<Record<string, (folder: string, run: JudgedRun) => void>> = {
    gate(folder, { run, verdict: { headline } }) {
      const common = { startedAt: run.startedAt, tookMs: 1, exitCode: 1 };
      const runs = [{ ...common, drill: run.drill, round: 1, run: run.id, headline }];
      const rest = { gate: "g", suite: "s", firedrillVersion: "0.4.0", notRun: [], notWhole: [], comparison: null };
      put(folder, "gate.json", JSON.stringify({ schemaVersion: 1, ...common, ...rest, headline: "Broken", runs }));
    },
    survey(folder, { run, verdict }) {
      const cell = { state: "broken", run: `../${run.id}`, headline: verdict.summary } as const;
      put(folder, "survey.json", JSON.stringify(surveyOf([row("web", { rollout: cell })])));
    },
    gameday(folder, { run: { id, startedAt, endedAt, firstFaultAt }, verdict: { value, exitCode, headline } }) {
      const verdict = { value, exitCode, headline };
      const run = { id, startedAt, endedAt, firstFaultAt, verdict, slos: [], ended: true, open: [] };
      const { entries } = DayBuilder.begun()
        .add(1, "drill.begun", { step: 0, plan: "7-abc" })
        .add(2, "drill.ended", { step: 0, code: 1, signal: null, run, said: [] });
      put(folder, "day.ndjson", entries.map((entry) => `${JSON.stringify(entry)}\n`).join(""));
    },
  };

  function printed(...args: string[]): string {
    const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...args], { cwd: out, encoding: "utf8" });
    assert.equal(status, 1, stderr);
    return stdout;
  }

  for (const [kind, write] of Object.entries(campaigns))
    it(`has fields in a ${kind} while its journal is there, and its stored headline otherwise`, () => {
      const folder = join(out, `20270104T160000Z-${kind}-7f3a`);
      write(folder, then);
      const command = [...(kind === "gameday" ? [kind] : []), "report", folder];
      const now = printed(...command);
      assert.match(now, /Impact +60 of 136 requests failed/);
      assert.ok(!now.includes(then.verdict.summary), now);
      rmSync(join(out, then.run.id, "journal.ndjson"));
      const without = printed(...command);
      assert.ok(without.includes(then.verdict.summary), without);
      assert.doesNotMatch(without, /Impact/);
    });

  it("has fields in the history", async () => {
    const [{ summary }] = (await readRuns(out)).runs as [ListedRun];
    assert.equal(summary.verdict, then.verdict.value);
    assert.match(summary.fields!.impact![0]!, /^60 of 136 requests failed/);
  });
});
