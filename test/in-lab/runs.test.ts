import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { labStatus } from "../../lab/index.ts";
import { expectExit, root, type RunsFolder, startFiredrill } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { writeQuickDrill } from "../e2e/small-drill.ts";

describe("runs in the lab", () => {
  let lab: string;
  let runs: RunsFolder;
  eachInLab((test) => ({ lab, runs } = test));

  it("a plan shows targets, blast radius and the quorum sum, and the same targets for the same seed", async () => {
    const args = ["plan", "etcd-zone-plus-one", "--lab", lab, "--set", "zone=eu-west-1b", "--seed", "1"];
    const { stdout } = await expectExit(0, ...args);
    assert.match(stdout, /whole zones hit: eu-west-1b/, "this lab has only etcd's machines");
    assert.match(stdout, /kept: 5 of 9 voters would be left, and quorum needs 5/);
    const { plan } = JSON.parse((await expectExit(0, ...args, "--json")).stdout) as {
      plan: { faults: { targets: { id: string }[] }[] };
    };
    const targets = plan.faults.flatMap((fault) => fault.targets.map(({ id }) => ` ${id} `));
    assert.equal(targets.length, 4);
    assert.deepEqual(stdout.match(/ i-[0-9a-f]{17} /g)?.sort(), targets.sort());
  });

  it("a run whose output is closed after one line still undoes, judges and reports", async () => {
    const drill = writeQuickDrill(runs, "id: f, kind: instance-isolate, for: 3s, select: { follower: true, pick: 1 }");
    const run = startFiredrill(["run", drill, "--lab", lab, "--out", runs.path]);
    await run.says(/\n/);
    run.child.stdout!.destroy();
    run.child.stderr!.destroy();
    const { code } = await run.ended;
    const { verdict, faults } = runs.report();
    assert.equal(code, verdict.exitCode);
    assert.ok(verdict.value === "held" || verdict.value === "broken", verdict.headline);
    assert.ok(faults.length === 1 && faults.every(({ undone }) => undone), JSON.stringify(faults));
  });

  it("a drill that would take quorum is refused with the sum, and nothing dies", async () => {
    const drill = writeDrill(runs, (text) =>
      text
        .replace("pick: 1", "pick: 2")
        .replace("instances: 4, etcdMembersDown: 4", "instances: 5, etcdMembersDown: 5"),
    );
    const before = await instances(lab);
    const { stderr } = await expectExit(3, "run", drill, "--lab", lab, "--out", runs.path);
    assert.match(stderr, /refused: etcd would lose quorum: 4 of 9 voters would be left, and quorum needs 5/);
    assert.deepEqual(await instances(lab), before);
  });

  it("a selection that matches nothing is bad input, not a pass", async () => {
    const { stderr } = await expectExit(
      2,
      "run",
      "etcd-zone-plus-one",
      "--lab",
      lab,
      "--out",
      runs.path,
      "--set",
      "zone=eu-west-1z",
    );
    assert.match(stderr, /fault zone: there is no zone eu-west-1z; eu-west-1 has eu-west-1a/);
    assert.ok(runs.isEmpty());
  });

  it("a second run in the same environment is refused, and Ctrl-C ends the first, which still writes its report", async () => {
    const first = startFiredrill(["run", "etcd-member-loss", "--lab", lab, "--out", runs.path]);
    await first.says(/phase: baseline/);
    const { stderr } = await expectExit(3, "run", "etcd-member-loss", "--lab", lab, "--out", runs.drills());
    assert.match(stderr, /refused: run \S+ \(process \d+ on \S+, since .*\) is in progress in environment/);
    first.child.kill("SIGINT");
    assert.equal((await first.ended).code, 130);
    assert.equal(runs.report().run.outcome, "interrupted");
  });
});

/** The main drill, changed. */
function writeDrill(runs: RunsFolder, change: (text: string) => string): string {
  const original = join(root, "scenarios/catalogue/etcd-zone-plus-one.yaml");
  const path = join(runs.path, "changed.yaml");
  const text = readFileSync(original, "utf8");
  assert.notEqual(change(text), text);
  writeFileSync(path, change(text));
  return path;
}

async function instances(lab: string): Promise<unknown> {
  return (await labStatus(lab)).members.map(({ instanceId }) => instanceId);
}
