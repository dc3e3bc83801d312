import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { idInDrill, parseFaultId } from "../../runner/core/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";

describe("faults that are timed to what a real etcd does", function () {
  this.timeout("4m");
  let etcd: LocalEtcd;
  let cwd: string;
  let supervisor: NodeJS.Timeout;

  const expect = async (code: number, ...args: string[]): Promise<string> => {
    const { stdout, stderr } = expectEnded(code, args, await startFiredrill(args, { cwd }).ended);
    return (stdout + stderr).replaceAll(/\s+/g, " ");
  };
  const drill = (fault: string): string =>
    put(
      cwd,
      "timed.yaml",
      `name: timed
title: A timed fault
why: It tests the timing
probes:
  members: { kind: etcd-members, every: 250ms, timeout: 2s }
  writes: { kind: etcd-write }
baseline: { for: 1s }
faults: [{ id: f, select: { role: etcd, leader: false, pick: 1 }, ${fault} }]
slos:
  - { name: every member comes back, probe: members, recoversWithin: 2m, outageUntilUndo: expected }
  - { name: writes go on, probe: writes, recoversWithin: 2m, outageUntilUndo: expected }
recovery: { timeout: 2m, stableFor: 1s }
limits: { instances: 3, etcdMembersDown: 1 }
`,
    );
  const run = (code: number, fault: string): Promise<string> =>
    expect(code, "run", drill(fault), "--env", "environments/compacting.yaml", "--yes");
  const report = (): JudgedRun =>
    JSON.parse(textAt(cwd, join("runs", readdirSync(join(cwd, "runs")).sort().at(-1)!, "report.json"))) as JudgedRun;
  const kill = "kind: process-kill, restartedBy: the test";

  before(async () => {
    etcd = await startLocalEtcd(3, { flags: ["--snapshot-count=100"] });
    supervisor = setInterval(() => {
      for (const member of etcd.endpoints.keys()) if (!etcd.isRunning(member)) etcd.start(member);
    }, 1_000);
    cwd = tempFolder();
    await expect(0, "init", "--etcd", etcd.endpoints[0]!);
    const file = textAt(cwd, "environments/default.yaml");
    put(
      cwd,
      "environments/compacting.yaml",
      file.replace(
        /^etcd:.*\n/m,
        "allowLoss: [etcd-history, etcd-integrity]\n$&  maxRate: 1000/s\n  restartedBy: the test\n",
      ),
    );
  });
  after(async () => {
    clearInterval(supervisor);
    await etcd.close();
  });

  it("refuses to compact unless the environment allows it, and to keep a killed member away", async () => {
    const plan = (fault: string) => expect(3, "plan", drill(fault), "--env", "environments/default.yaml");
    assert.match(await plan(`${kill}, during: etcd-compaction`), /allowLoss: \[etcd-history, etcd-integrity\]/);
    assert.match(await plan(`${kill}, until: etcd-snapshot`), /until only works with a fault that stays in force/);
  });

  for (const [during, name, evidence] of [
    ["etcd-defrag", "a defragmentation", /left the unfinished copy of its database behind/],
    ["etcd-compaction", "a compaction", /had begun the compaction, and died before it reported the end/],
    ["etcd-transactions", "a burst of transactions", /died after \d+ transactions?, with more on their way/],
  ] as const)
    it(`kills a member during ${name}, and says what proves that`, async () => {
      const output = await run(0, `${kill}, during: ${during}, repeat: 3`);
      assert.match(output, new RegExp(`was injected 3 times (\\(once |\\(2 times )?during ${name}`));
      assert.match(output, evidence);
    });

  it("keeps a member away until it needs a snapshot, and sees it receive one", async () => {
    const output = await run(0, "kind: process-pause, until: etcd-snapshot");
    assert.match(output, /entries behind, and received a snapshot/);
    assert.match(output, / until it needed a snapshot/);
    assert.ok(!report().verdict.qualifications?.some(({ code }) => code === "missed-moment"));
  });

  it("lists the snapshot as not tested if the time runs out first", async () => {
    const output = await run(0, "kind: process-pause, until: etcd-snapshot, for: 3s");
    assert.match(
      output,
      /Not tested:? fault “f” until it needed a snapshot: it fell [\d,]+ entries behind in the time allowed/,
    );
  });

  // It comes last, as it may leave the members with different data.
  it("runs etcd-robustness on hosts if the environment allows compaction, and names what Debian's etcd gets wrong @nightly", async () => {
    const refusal = await expect(3, "plan", "etcd-robustness", "--env", "environments/default.yaml");
    assert.match(refusal, /allowLoss: \[etcd-history, etcd-integrity\]/);
    const env = "environments/compacting.yaml";
    const output = await expect(1, "run", "etcd-robustness", "--env", env, "--set", "duration=30s", "--yes");
    assert.match(output, /Cause:? etcd's watches had .*premature progress notifications/);
    assert.deepEqual(
      new Set(report().faults.map(({ id }) => idInDrill(parseFaultId(id)))),
      new Set(["crash", "defrag", "compaction", "behind"]),
    );
  });
});
