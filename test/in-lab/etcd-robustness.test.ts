import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { counterexamples } from "../../reports/data/counterexamples.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { catalogueDrill, expectReasons, findsRealBugs, sabotaged } from "../e2e/catalogue-drills.ts";
import { expectExit, firedrill, RunsFolder } from "../e2e/firedrill.ts";
import { noteUntested } from "../notes.ts";
import { verdictText } from "../verdict-text.ts";

const lab = `robustness-${process.pid}`;

const violations = (run: JudgedRun) => counterexamples(run).flatMap(({ shown }) => shown.violation ?? []);
const has = (code: string) => (run: JudgedRun) => violations(run).some((one) => one.code === code);
const skipped = (isAtCompaction: boolean) => (run: JudgedRun) =>
  violations(run).some((one) => one.code === "watch-skipped" && Boolean(one.isKnown) === isAtCompaction);
const divergedAfter = (fault: string) => (run: JudgedRun) =>
  run.slos.some(
    ({ causedBy }) =>
      causedBy?.code === "members-diverged" && causedBy.divergences.some(({ after }) => after?.fault.startsWith(fault)),
  );

/** What shows each bug in a report, by its number in etcd's issue tracker. */
const symptoms: Readonly<Record<number, (run: JudgedRun) => boolean>> = {
  13766: divergedAfter("crash/"),
  14685: divergedAfter("defrag/"),
  15220: has("watch-progress"),
  15271: has("watch-order"),
  17529: skipped(false),
  18089: skipped(true),
  18667: has("refused-write"),
  20221: has("watch-early"),
};

const bugsOfRelease: Readonly<Record<string, readonly number[]>> = {
  "3.4.23": [15220, 15271, 17529, 18089, 18667, 20221],
  "3.5.2": [13766, 14685],
  "3.7.1": [],
};

/** The installed etcd if it has this version, or else `<version>/etcd` in the folder `FIREDRILL_ETCD_RELEASES`. */
function programOf(version: string): string | undefined {
  const installed = execFileSync("sh", ["-c", "command -v etcd"], { encoding: "utf8" }).trim();
  if (execFileSync(installed, ["--version"], { encoding: "utf8" }).includes(`Version: ${version}\n`)) return installed;
  const folder = process.env["FIREDRILL_ETCD_RELEASES"];
  return folder !== undefined && existsSync(join(folder, version, "etcd")) ? join(folder, version, "etcd") : undefined;
}

/** Each run gets a lab of its own, as the bugs leave members corrupted. */
async function runWith(program: string, seed: number, exitCode: number, sabotage?: string): Promise<JudgedRun> {
  const runs = new RunsFolder();
  const args = ["--lab", lab, "--yes", "--seed", String(seed), "--out", runs.path];
  try {
    await expectExit(0, "lab", "up", "--lab", lab, "--etcd", program);
    if (sabotage !== undefined) {
      await expectExit(0, "lab", "sabotage", sabotage, "on", "--lab", lab);
      args.push("--set", "duration=10s");
    }
    await expectExit(exitCode, "run", findsRealBugs, ...args);
    return runs.report();
  } finally {
    await firedrill("lab", "down", "--lab", lab);
    runs.remove();
  }
}

describe(`${findsRealBugs} on releases of etcd`, function () {
  this.timeout("30m");

  for (const [version, bugs] of Object.entries(bugsOfRelease)) {
    const program = programOf(version);
    if (program === undefined) noteUntested(`${findsRealBugs} on other releases`, "needs FIREDRILL_ETCD_RELEASES");
    else if (bugs.length === 0) {
      it(`finds nothing in ${version}`, async () => {
        const run = await runWith(program, 1, 0);
        assert.deepEqual(violations(run), [], verdictText(run.verdict));
      });
      // The other releases are broken with or without a sabotage.
      it(`is broken on ${version} by the sabotage in its failsWhen`, async () => {
        const { sabotage, failures } = sabotaged([await catalogueDrill(findsRealBugs)])[0]!;
        expectReasons(await runWith(program, 1, 1, sabotage.join()), failures);
      });
    } else
      it(`finds each known bug of ${version} with at least two of three seeds`, async () => {
        const runs: JudgedRun[] = [];
        const missed = (): number[] => bugs.filter((bug) => runs.filter(symptoms[bug]!).length < 2);
        for (const seed of [1, 2, 3]) if (missed().length > 0) runs.push(await runWith(program, seed, 1));
        assert.deepEqual(missed(), []);
        for (const { verdict } of runs.filter(divergedAfter("")))
          assert.match(verdictText(verdict), /peer-\d.* may still hold different data.*compare the hashes/s);
      });
  }
});
