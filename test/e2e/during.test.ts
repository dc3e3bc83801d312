import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { tempFolder, put, textAt } from "../scratch.ts";
import { expectEnded, RunsFolder, startFiredrill, type Ended } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { besideWitness, expectAgreement } from "../witness/beside-witness.ts";
import { etcdWrites } from "../witness/customers.ts";

describe("firedrill during", function () {
  this.timeout("3m");
  let etcd: LocalEtcd;
  let runs: RunsFolder;
  let cwd: string;
  /** Stops all members for some seconds, like a hasty upgrade, and exits with the given code. */
  const upgrade = (seconds: number, code: number): string[] => [
    "sh",
    "-c",
    `echo upgrading; pkill -STOP -f '${dataFolder()}'; sleep ${seconds}; pkill -CONT -f '${dataFolder()}'; echo done >&2; exit ${code}`,
  ];
  const dataFolder = (): string => etcd.endpoints.map((endpoint) => `[-]-listen-client-urls ${endpoint}`).join("|");
  const during = (words: readonly string[], ...options: string[]): Promise<Ended> =>
    startFiredrill(["during", "--env", "environment.yaml", "--out", runs.path, ...options, "--", ...words], { cwd })
      .ended;

  before(async () => {
    etcd = await startLocalEtcd(3);
    cwd = tempFolder();
    const { stdout } = expectEnded(
      0,
      [],
      await startFiredrill(["init", "environment.yaml", "--etcd", etcd.endpoints[0]!], { cwd }).ended,
    );
    assert.match(stdout, /wrote/);
  });
  beforeEach(() => (runs = new RunsFolder()));
  afterEach(() => runs.remove());
  after(() => etcd.close());

  it("measures the write outage as a witness does, records no output, and passes on output and exit code", async () => {
    const { ended, testimony } = await besideWitness([etcdWrites(etcd.endpoints)], () =>
      during(upgrade(2, 3), "--objective", "longestOutage: 30s"),
    );
    const { code, stdout, stderr } = ended;
    assert.equal(code, 7, stderr);
    assert.equal(stdout, "upgrading\n", "only what the command says");
    assert.match(stderr, /the command failed, with exit code 3/);
    const { slos, notes, faults } = runs.report();
    const { min, max } = slos.find(({ probe }) => probe === "writes")!.times![0]!.length;
    // Signals take time. The witness knows the upper bound.
    assert.ok(min > 1_500 && max > 2_000, `${min} to ${max} ms`);
    expectAgreement(runs.report(), "writes", testimony);
    assert.doesNotMatch(JSON.stringify(notes), /upgrading/);
    assert.match(faults[0]!.effect!.says, /^it ended with 3 after [2-9]/);
  });

  it("exits with 1 if an SLO was broken, even if the command succeeded", async () => {
    const { code, stderr } = await during(upgrade(2, 0), "--objective", "longestOutage: 500ms");
    assert.equal(code, 1, stderr);
  });

  it("observes without a command, reports an outage at once, and writes a report on Ctrl-C", async () => {
    const running = startFiredrill(["during", "--for", "1h", "--env", "environment.yaml", "--out", runs.path], { cwd });
    await running.says(/firedrill injects no fault/);
    await etcd.pause(0);
    await etcd.pause(1);
    // A hiccup of the disk can cause the same lines in the baseline.
    await running.says(/phase: inject[^]*DOWN: writes/);
    etcd.resume(0);
    etcd.resume(1);
    await running.says(/phase: inject[^]*recovered: writes, after about/);
    running.child.kill("SIGINT");
    const { code, stdout, stderr } = await running.ended;
    assert.equal(code, 0, `${stdout}\n${stderr}`);
    const { run, measured, slos } = runs.report();
    assert.deepEqual([run.outcome, run.drill, measured!.of], ["finished", "observe", "others"]);
    assert.ok(slos.find(({ probe }) => probe === "writes")!.times![0]!.length.min > 0);
  });

  it("takes probes and objectives from a drill, and runs nothing without a steady baseline", async () => {
    put(
      cwd,
      "drill.yaml",
      textAt(import.meta.dirname, "../../scenarios/catalogue/etcd-leader-paused.yaml")
        .replace(/baseline: .*/, "baseline: { for: 1s, within: 3s }")
        .replace(/writes: .*/, "writes: { kind: etcd-write, every: 500ms, timeout: 1ms }"),
    );
    const { code, stdout, stderr } = await during(["echo", "begun"], "--drill", "drill.yaml");
    assert.equal(`${code} ${stdout}`, "4 ", stderr);
    assert.match(stderr, /the command was not run: no steady state/);
    assert.equal(
      runs.report().run.drillFile!.sha256,
      createHash("sha256")
        .update(readFileSync(join(cwd, "drill.yaml")))
        .digest("hex"),
    );
  });
});
