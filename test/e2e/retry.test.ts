import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { allGood, outOf } from "../runner/judging/one-slo.ts";
import { stalledRun } from "../runner/judging/stalled-run.ts";
import { put, root, tempFolder, textAt } from "../scratch.ts";

const reports = {
  held: stalledRun([{ longestOutage: "10s" }]),
  stalled: stalledRun(),
  inconclusive: stalledRun(undefined, allGood, () => {}),
  broken: stalledRun(undefined, outOf(200)),
};

/** Stands in for `firedrill run`: each call leaves the next prepared run. */
const drill = "next=$(ls prepared | head -n 1); mkdir -p runs; mv prepared/$next runs; exit $(cat runs/$next/code)";
const inTest = `const { retryAfterStall } = await import(${JSON.stringify(import.meta.resolve("./retry.ts"))});
process.exitCode = await retryAfterStall("runs", async () => child_process.spawnSync("sh", ["-c", '${drill}']).status)`;

for (const [where, program, args] of [
  ["a test", process.execPath, ["--input-type=module", "--eval", inTest]],
  ["a CI script", join(root, ".ci/expect-held"), ["runs", "sh", "-c", drill]],
] as const) {
  describe(`a drill that must hold in ${where}`, () => {
    for (const [title, outcomes, expected] of [
      ["is retried after a stall", ["stalled", "held"], { passed: true, retries: 1 }],
      ["fails at the third stall", ["stalled", "stalled", "stalled", "held"], { passed: false, retries: 2 }],
      ["fails if it is inconclusive without a stall", ["inconclusive", "held"], { passed: false, retries: 0 }],
      ["fails if it is broken, even with a stall", ["broken", "held"], { passed: false, retries: 0 }],
    ] as const) {
      it(title, () => {
        const cwd = tempFolder();
        for (const [index, outcome] of outcomes.entries()) {
          put(cwd, `prepared/${index}/report.json`, JSON.stringify(reports[outcome]));
          put(cwd, `prepared/${index}/report.html`, outcome);
          put(cwd, `prepared/${index}/code`, String(reports[outcome].verdict.exitCode));
        }
        const env = { ...process.env, FIREDRILL_TEST_NOTES: put(cwd, "notes", "") };
        const { status, stderr } = spawnSync(program, args, { cwd, env, encoding: "utf8" });
        const retries = textAt(cwd, "notes").split("\n").length - 1;
        assert.deepEqual({ passed: status === 0, retries }, expected, stderr);
      });
    }
  });
}
