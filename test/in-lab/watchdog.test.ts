import assert from "node:assert/strict";
import { labSabotage } from "../../lab/index.ts";
import { readJournal } from "../../runner/journal/read-journal.ts";
import { expectAccount } from "../e2e/account.ts";
import { expectExit, type RunsFolder, startFiredrill, type Running } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { writeSmallDrill } from "../e2e/small-drill.ts";
import { textAt } from "../scratch.ts";
import { eventually, patiently } from "../eventually.ts";

const isolate = (lasts: string) => `id: alone, kind: instance-isolate, for: ${lasts}, select: { names: [peer-9] }`;
const suspend = "id: stop, kind: asg-suspend, processes: [Launch], for: 5m, select: { role: etcd, zone: eu-west-1a }";

describe("the watchdog, in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  let before: unknown;
  eachInLab((test) => ({ lab, runs, before } = test));

  const start = async (...faults: string[]): Promise<Running> => {
    const run = startFiredrill(["run", writeSmallDrill(runs, { faults }), "--lab", lab, "--out", runs.path]);
    await run.says(/fault (alone|stop): injected[^]*fault (alone|stop): injected/);
    return run;
  };
  const entries = () => [...readJournal(runs.newest()).entries];
  const undone = async (): Promise<readonly { fault: string; said: string }[]> =>
    entries().flatMap((entry) => (entry.type === "fault.undone" && entry.verified ? [entry] : []));
  /** The probes' leftovers are deleted last; only then is the lock released and the folder safe to remove. */
  const allUndone = async (faults = 2): Promise<void> => {
    await eventually("every undo", async () => (await undone()).length >= faults, patiently);
    await eventually(
      "the lock to be released",
      async () => /^no environment is locked$/m.test((await expectExit(0, "locks", "--lab", lab)).stdout),
      patiently,
    );
  };

  it("puts everything back by itself when the run is killed with SIGKILL", async () => {
    const run = await start(isolate("5m"), suspend);
    run.child.kill("SIGKILL");
    await run.ended;
    await allUndone();
    assert.ok((await undone()).every(({ said }) => said.endsWith("(by firedrill watchdog)")));
    await expectAccount(lab, before);
    assert.match(textAt(runs.newest(), "watchdog.log"), /is gone; undoing alone, stop|is gone; undoing stop, alone/);
    // The lock was released with the leftovers.
    await expectExit(0, "recover", "--lab", lab, "--out", runs.path);
    assert.match((await expectExit(0, "locks", "--lab", lab)).stdout, /^no environment is locked$/m);
  });

  it("kills a hung harness once a fault is overdue, and undoes everything", async () => {
    const run = await start(isolate("3s"), suspend);
    run.child.kill("SIGSTOP");
    await allUndone();
    await run.ended;
    assert.equal(run.child.signalCode, "SIGKILL");
    await expectAccount(lab, before);
    assert.match(
      textAt(runs.newest(), "watchdog.log"),
      /has been silent for [\d.]+ s, and a fault is overdue: killing it/,
    );
  });

  it("keeps trying when the run itself could not undo", async () => {
    await labSabotage(lab, "launch-stays-suspended", true);
    const run = startFiredrill([
      "run",
      writeSmallDrill(runs, { faults: [suspend.replace("5m", "1s")] }),
      "--lab",
      lab,
      "--out",
      runs.path,
      "--undo-timeout",
      "2s",
    ]);
    const { code, stderr } = await run.ended;
    assert.equal(code, 6, stderr);
    assert.match(stderr, /the watchdog goes on trying to undo what is left/);
    await labSabotage(lab, "launch-stays-suspended", false);
    await allUndone(1);
    await expectAccount(lab, before);
  });

  it("leaves a run that ends by itself alone @nightly", async () => {
    const run = startFiredrill([
      "run",
      writeSmallDrill(runs, {
        faults: ["id: alone, kind: instance-isolate, for: 3s, select: { follower: true, pick: 1 }"],
      }),
      "--lab",
      lab,
      "--out",
      runs.path,
    ]);
    assert.equal((await run.ended).code, 0);
    assert.equal(textAt(runs.newest(), "watchdog.log"), "");
    assert.ok(entries().every((entry) => entry.type !== "note" || !entry.text.includes("watchdog")));
  });
});
