// The archive has a store that 0.3.0 filled, the survey.json of the survey in it, and what `history --json` printed.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { join } from "node:path";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { collect, expectEnded, main } from "../e2e/firedrill.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import { assertKept } from "./kept.ts";
import { unpack } from "./stored-runs.ts";

const survey = "20261230T073528Z-survey-27ff";

describe("a team's store of 0.3.0", () => {
  let folder: string;
  beforeEach(() => {
    folder = tempFolder();
    execFileSync("tar", ["-xzf", join(import.meta.dirname, "store-0.3.0.tar.gz"), "-C", folder]);
    put(folder, "staging.yaml", JSON.stringify({ name: "staging", store: join(folder, "store") }));
  });

  async function printed(code: number, ...args: string[]): Promise<string> {
    const words = [main, ...args, "--env", "staging.yaml"];
    const { ended } = collect(spawn(process.execPath, words, { cwd: folder, stdio: ["ignore", "pipe", "pipe"] }));
    return expectEnded(code, args, await ended).stdout;
  }

  it("has the same history", async () => {
    assertKept(
      JSON.parse(textAt(folder, "history.json")),
      JSON.parse(await printed(0, "history", "--json")),
      "history",
    );
  });

  it("gives the same evidence from its journals", async () => {
    const period = ["--since", "2026-12-30T07:00Z", "--until", "2026-12-30T07:37Z"];
    assert.match(await printed(0, "evidence", ...period), /^6 tests, 1 open finding,/);
  });

  it("is not needed to open a run from its own folder", async () => {
    const run = unpack("rollout-drops-requests", folder);
    const countsIn = (report: string): unknown =>
      (JSON.parse(report) as JudgedRun).probes.map(({ streams }) => streams.map(({ good, bad }) => [good, bad]));
    const then = countsIn(textAt(run, "report.json"));
    assert.deepEqual(countsIn(await printed(1, "report", run, "--format", "json")), then);
  });

  it("has a survey that opens whole, with its cells, causes and fixes", async () => {
    const now = await printed(1, "report", survey, "--format", "json");
    assertKept(JSON.parse(textAt(folder, "survey.json")), JSON.parse(now), "survey.json");
    const page = await printed(1, "report", survey, "--format", "html");
    for (const text of ["22 failed", "has no readiness probe", "patch deployment/cart"])
      assert.ok(page.includes(text), text);
  });
});
