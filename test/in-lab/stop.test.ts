import assert from "node:assert/strict";
import { expectAccount } from "../e2e/account.ts";
import { expectExit, type RunsFolder, startFiredrill, type Running } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { writeSmallDrill } from "../e2e/small-drill.ts";

const isolate = "id: alone, kind: instance-isolate, for: 5m, select: { names: [peer-9] }";

describe("firedrill stop and firedrill locks, in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  let before: unknown;
  eachInLab((test) => ({ lab, runs, before } = test));

  const started = async (...options: string[]): Promise<Running> => {
    const run = startFiredrill([
      "run",
      writeSmallDrill(runs, { faults: [isolate] }),
      "--lab",
      lab,
      "--out",
      runs.path,
      ...options,
    ]);
    await run.says(/fault alone: injected/);
    return run;
  };

  it("stop a run from another terminal, undo it, and say so", async () => {
    const run = await started();
    const { stdout: locks } = await expectExit(0, "locks");
    assert.match(
      locks,
      new RegExp(`^lab-${lab}: run \\S+-small-\\S+, under way\n  process ${run.child.pid} on .*`, "m"),
    );
    const watching = startFiredrill(["watch", "--out", runs.path]);
    await watching.says(/fault alone: injected/);
    const { stdout } = await expectExit(0, "stop", "--lab", lab);
    assert.match(
      stdout,
      /^asked run \S+ \(process \d+ on \S+\) to stop and undo its faults\nundone: fault alone: .*\nrun \S+ has ended \(interrupted: .*\); its report is in .*\n$/,
    );
    assert.equal((await run.ended).code, 130);
    const watched = await watching.ended;
    assert.equal(watched.code, 0, "who watches is told, and is not to blame");
    assert.match(watched.stdout, /fault alone: undone: .*\n[^]*ended \(interrupted\): /);
    assert.equal(runs.report().verdict.exitCode, 130);
    assert.match(runs.report().verdict.headline, /firedrill stop, by \S+@/);
    await expectAccount(lab, before);
    assert.match(
      (await expectExit(0, "stop", "--lab", lab)).stdout,
      /^nothing is running: nobody holds lock .*\.lock; /,
    );
  });

  it("undo what a dead run left, and free its lock", async () => {
    const run = await started("--no-watchdog");
    run.child.kill("SIGKILL");
    await run.ended;
    const drill = writeSmallDrill(runs, { faults: [isolate] });
    const { stderr } = await expectExit(3, "run", drill, "--lab", lab, "--out", runs.path);
    assert.match(
      stderr,
      /^refused: run \S+ died holding the lock of environment lab-\S+ \(lock .*\), which expires at .*; undo what it may have left: firedrill recover /,
    );
    assert.match((await expectExit(0, "locks", "--lab", lab)).stdout, /died; the lock expires at /);
    await expectExit(2, "locks", "--lab", lab, "--break", "another-run");
    assert.match((await expectExit(0, "stop", "--lab", lab)).stdout, /had died\nundone: fault alone: /);
    await expectAccount(lab, before);
    assert.equal((await expectExit(0, "locks", "--lab", lab)).stdout, "no environment is locked\n");
  });
});
