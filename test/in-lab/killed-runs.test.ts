import assert from "node:assert/strict";
import { readdirSync, renameSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { labSabotage } from "../../lab/index.ts";
import { readJournal } from "../../runner/journal/read-journal.ts";
import { accountOf, expectAccount } from "../e2e/account.ts";
import { expectExit, main, type RunsFolder, startFiredrill } from "../e2e/firedrill.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { killOverlappingRun } from "../e2e/overlapping-run.ts";
import { writeQuickDrill, writeSmallDrill } from "../e2e/small-drill.ts";
import { eventually, patiently } from "../eventually.ts";

const suspend = "id: stop, kind: asg-suspend, processes: [Launch], select: { role: etcd, zone: eu-west-1a }";
const partition = "id: cut, kind: zone-partition, at: 200ms, for: 2m, select: { role: etcd, zone: eu-west-1b }";
const isolate = "id: alone, kind: instance-isolate, at: 400ms, for: 2m, select: { names: [peer-9] }";

describe("a run that is killed with SIGKILL, in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  let before: unknown;
  eachInLab((test) => ({ lab, runs, before } = test));

  const killed = async (drill: string, at: RegExp, until: () => Promise<void> = async () => {}): Promise<void> => {
    const run = startFiredrill(["run", drill, "--lab", lab, "--out", runs.path, "--no-watchdog"]);
    await run.says(at);
    await until();
    run.child.kill("SIGKILL");
    await run.ended;
  };
  /**
   * Output may reach the terminal before the journal, and a run that dies in between has not finished its injection.
   */
  const isInJournal = async (fault: string): Promise<void> => {
    await eventually(
      "the injection in the journal",
      () =>
        [...readJournal(runs.newest()).entries].some(
          (entry) => entry.type === "fault.injected" && entry.fault === fault,
        ),
      patiently.withinMs,
    );
  };
  const again = (exit: number, ...args: string[]) => expectExit(exit, ...args, "--lab", lab, "--out", runs.path);

  it("blocks the next run until recover has undone everything, in reverse order", async () => {
    const drill = writeSmallDrill(runs, { faults: [suspend, partition, isolate] });
    await killed(drill, /fault alone: injected/, () => isInJournal("alone"));
    assert.notDeepEqual(await accountOf(lab), before);
    const dead = /died holding the lock .*; undo what it may have left: firedrill recover \S+-small-/;
    assert.match((await again(3, "run", drill)).stderr, dead);
    await expectExit(0, "locks", "--lab", lab, "--break", basename(runs.newest()));
    // From here on, the journal is what blocks.
    for (const command of ["run", "plan"]) {
      assert.match(
        (await again(3, command, drill)).stderr,
        /^refused: run \S+-small-\S+ did not undo faults stop, cut, alone; recover with: firedrill recover \S+-small-/,
      );
    }

    const { stdout } = await again(0, "recover");
    assert.match(
      stdout,
      /^undone: fault alone: .*\nundone: fault cut: .*\nundone: fault stop: resumed Launch of peer-1; .*\nundone: probe writes: deleted the keys below firedrill\/\S+-small-\S+\/writes\/\n$/,
    );
    await expectAccount(lab, before);
    assert.match((await again(0, "recover")).stdout, /has left nothing to undo/);
  });

  it("in the middle of an injection is fully undone by recover", async () => {
    await labSabotage(lab, "api-slow", true);
    await killed(writeSmallDrill(runs, { faults: [partition] }), /fault cut: will cut eu-west-1b off/, () =>
      wait(3_500),
    );
    await labSabotage(lab, "api-slow", false);
    const { stdout } = await again(0, "recover");
    assert.match(stdout, /^undone: fault cut: .*deleted our network ACL\nundone: probe writes: deleted .*\n$/);
    await expectAccount(lab, before);
  });

  for (const [doing, probe] of [
    ["records what etcd says", "etcd-consistency, rate: 40/s"],
    ["writes to etcd", "etcd-write"],
    ["keeps a ledger in etcd", "etcd-durability"],
  ]) {
    it(`while it ${doing} leaves its keys, and recover deletes them`, async () => {
      await killed(writeQuickDrill(runs, isolate, `kind: ${probe}`), /fault alone: injected/);
      const id = readdirSync(runs.path).at(-1);
      const keys = async (): Promise<string[]> =>
        (
          await expectExit(
            0,
            "lab",
            "exec",
            "--lab",
            lab,
            "--",
            "etcdctl",
            "get",
            "--prefix",
            "--keys-only",
            `firedrill/${id}/`,
          )
        ).stdout
          .split("\n")
          .filter(Boolean);
      const left = await keys();
      assert.ok(left.length > 0 && left.every((key) => key.startsWith(`firedrill/${id}/p/`)), left.join());
      const { stdout } = await again(0, "recover");
      assert.match(stdout, /^undone: fault alone: .*$/m);
      assert.match(stdout, new RegExp(`deleted the keys below firedrill/${id}/p/`));
      assert.deepEqual(await keys(), []);
      await expectAccount(lab, before);
    });
  }

  it("is recovered in turn with another killed run", async () => {
    const drill = writeSmallDrill(runs, { faults: [isolate] });
    const overlapping = await killOverlappingRun({ lab, runs, drill, lastFault: "alone" }, async () => {
      await killed(writeSmallDrill(runs, { faults: [suspend] }), /fault stop: injected/, () => isInJournal("stop"));
      await expectExit(0, "locks", "--lab", lab, "--break", basename(runs.newest()));
    });
    const older = basename(overlapping.folder);
    renameSync(overlapping.folder, join(runs.path, older));
    const first = await again(0, "recover");
    assert.match(first.stdout, /^undone: fault stop: .*\nundone: probe writes: .*\n$/);
    assert.match(
      first.stderr,
      new RegExp(`^run ${older} did not undo fault alone; recover with: firedrill recover ${older} --out `, "m"),
    );
    const second = await expectInside(
      lab,
      process.execPath,
      main,
      "recover",
      "--env",
      overlapping.env,
      "--yes",
      "--out",
      runs.path,
    );
    assert.match(second.stdout, /^undone: fault alone: .*\nundone: probe writes: .*\n$/);
    assert.doesNotMatch(second.stderr, /did not undo fault/);
    await expectAccount(lab, before);
    assert.match((await again(0, "recover")).stdout, /has left nothing to undo/);
  });
});
