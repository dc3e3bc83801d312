import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Plan } from "../../runner/core/index.ts";
import { eventually, patiently } from "../eventually.ts";
import { tempFolder, put, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill, type Ended, type Running } from "./firedrill.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { onTerminal, type OnTerminal } from "./terminal.ts";
import { retryAfterStall } from "./retry.ts";

describe("an etcd of three plain processes", function () {
  this.timeout("4m");
  let etcd: LocalEtcd;
  let cwd: string;
  const start = (...args: string[]): Running => startFiredrill(args, { cwd });
  const expect = async (code: number, ...args: string[]): Promise<Ended> =>
    expectEnded(code, args, await start(...args).ended);
  /** Names the environment, so that it never runs in a lab, whose process ids mean nothing on this machine. */
  const pauseLeader = (...args: string[]): Running =>
    start("run", "etcd-leader-paused", "--env", "environments/default.yaml", "--yes", ...args);

  before(async () => {
    etcd = await startLocalEtcd(3);
    cwd = tempFolder();
  });
  after(() => etcd.close());

  it("is described by firedrill init, from one of its members", async () => {
    const { stdout } = await expect(0, "init", "--etcd", etcd.endpoints[0]!);
    assert.match(stdout, /^found {4}etcd cluster [0-9a-f]+ of 3 members: /);
    const file = textAt(cwd, "environments/default.yaml");
    for (const endpoint of etcd.endpoints) assert.ok(file.includes(endpoint));
    await assert.rejects(
      expect(0, "init", "--etcd", etcd.endpoints[0]!),
      /already exists and can be used as it is: firedrill list drills --fits shows/,
    );
    await assert.rejects(
      expect(0, "init", "--aws", "environments/default.yaml"),
      /environments\/default\.yaml already exists/,
      "a file is not taken for a profile",
    );
  });

  it("has the known bugs of its release named by doctor and plan, which still succeed", async () => {
    for (const command of ["doctor", "plan"]) {
      const { stdout } = await expect(0, command, "etcd-leader-paused");
      assert.equal(
        stdout.match(/^warning +etcd 3\.\d+\.\d+ has known bugs that can lose or corrupt data: /gm)?.length,
        1,
      );
    }
  });

  it("is planned and drilled without naming it again, and the report shows its leader back", async () => {
    const { stdout } = await expect(0, "plan", "etcd-leader-paused");
    assert.match(stdout, /quorum {9}kept: 2 of 3 voters would be left, and quorum needs 2/);
    const file = textAt(cwd, "environments/default.yaml");
    put(cwd, "environments/elsewhere.yaml", `${file}\nlock: { file: ../nowhere/it.lock }\n`);
    const { stderr } = await expect(2, "plan", "etcd-leader-paused", "--env", "environments/elsewhere.yaml");
    assert.match(stderr, /^the lock \S+nowhere\/it\.lock can't be taken: ENOENT/);
    const ended = await retryAfterStall(join(cwd, "runs"), () => start("run", "etcd-leader-paused", "--yes").ended);
    assert.equal(ended.code, 0, ended.stdout + ended.stderr);
    assert.match(ended.stdout, /fault pause: undone: .*etcd resumed/);
  });

  const leaving: [string, (terminal: OnTerminal) => void | Promise<unknown>][] = [
    ["Ctrl-C", (terminal) => terminal.pressesCtrlC()],
    ["Ctrl-D", (terminal) => terminal.pressesCtrlD()],
    ["firedrill stop", () => start("stop").ended],
  ];
  for (const [by, leave] of leaving) {
    it(`is left alone if the name prompt is cancelled with ${by}`, async () => {
      const terminal = onTerminal(
        "run",
        "etcd-leader-paused",
        "--env",
        join(cwd, "environments/default.yaml"),
        "--out",
        join(cwd, "left"),
      );
      await terminal.sees(/Type the environment's name \(my-etcd\) to go on: /);
      await leave(terminal);
      const { code, stdout } = await terminal.ended;
      assert.equal(code, 130, stdout);
      assert.match(stdout, /to go on: [^\n]*\r\ninterrupted: nothing was touched\r\n$/);
      assert.ok(!existsSync(join(cwd, "left")));
    });
  }

  it("has its members told apart on one machine, also from another cluster's", async () => {
    const beside = await startLocalEtcd(1);
    try {
      const portOf = (endpoint: string | undefined): string => new URL(endpoint!).port;
      const planned = async (code: number, meant: string) => {
        const drill = put(
          cwd,
          "one.yaml",
          `name: one\ntitle: t\nwhy: w\nprobes: { writes: { kind: etcd-write } }\nbaseline: { for: 3s }\nfaults: [{ id: f, kind: process-pause, for: 5s, ${meant} }]\nslos: [{ name: s, probe: writes, longestOutage: 10s }]\nrecovery: { timeout: 30s, stableFor: 3s }\nlimits: { instances: 1, etcdMembersDown: 1 }\n`,
        );
        const { stdout } = await expect(code, "plan", drill, "--json");
        const { plan, refusals } = JSON.parse(stdout) as { plan: Plan; refusals: string[] };
        return {
          names: plan.faults[0]!.targets.map(({ name }) => name),
          taken: plan.quorum!.taken,
          refusals: refusals.join(),
        };
      };
      assert.deepEqual(await planned(0, "select: { names: [m1] }"), {
        names: ["etcd m1 on 127.0.0.1"],
        taken: 1,
        refusals: "",
      });
      assert.deepEqual(await planned(0, `process: { port: ${portOf(etcd.endpoints[2])} }`), {
        names: ["etcd m2 on 127.0.0.1"],
        taken: 1,
        refusals: "",
      });
      assert.deepEqual(await planned(0, `process: { port: ${portOf(beside.endpoints[0])} }`), {
        names: ["etcd on 127.0.0.1"],
        taken: 0,
        refusals: "",
      });
      assert.match(
        (await planned(3, "process: { name: etcd }")).refusals,
        /these processes are 3 etcd members \(m0, m1, m2\)/,
      );
    } finally {
      await beside.close();
    }
  });

  it("keeps no keys or lock of a killed run, even one with nothing to undo", async () => {
    const drill = put(
      cwd,
      "watch.yaml",
      "name: watch\ntitle: t\nwhy: w\nprobes: { writes: { kind: etcd-write } }\nbaseline: { for: 1s }\nfaults: []\nobserve: 10m\nslos: [{ name: s, probe: writes, longestOutage: 10s }]\nrecovery: { timeout: 30s, stableFor: 1s }\n",
    );
    const keys = (): string =>
      execFileSync("etcdctl", ["--endpoints", etcd.endpoints[0]!, "get", "--prefix", "--keys-only", "firedrill/"], {
        encoding: "utf8",
        env: { ...process.env, ETCDCTL_API: "3" },
      }).trim();
    const running = start("run", drill, "--yes");
    const [, run] = await running.says(/ run (\S+-watch-\w+):[^]*will measure for 10 min/);
    // The list has the locks of other tests too.
    const isLocked = async (): Promise<boolean> => (await expect(0, "status", "--locks")).stdout.includes(run!);
    assert.notEqual(keys(), "");
    assert.ok(await isLocked());
    running.child.kill("SIGKILL");
    await running.ended;
    await eventually("no lock and no keys", async () => !(await isLocked()) && keys() === "", 120_000);
  });

  it("shows a drill in status from any folder, and as over in history once the run is killed", async () => {
    const running = pauseLeader("--no-watchdog", "--set", "continues-after=60s");
    const [, pid] = await running.says(/process (\d+) is stopped/);
    const elsewhere = tempFolder();
    try {
      assert.match(
        (await expect(0, "status")).stdout,
        /^active faults {2}fault pause of run \S+, which is under way: .*etcd m\d/m,
      );
      const { stdout } = expectEnded(4, ["status"], await startFiredrill(["status"], { cwd: elsewhere }).ended);
      assert.match(
        stdout,
        /^active faults {2}none known\nelsewhere {6}(?:.*\n)*?.*run \S+-etcd-leader-paused-\S+ in my-etcd is under way; its records are in /m,
      );
      running.child.kill("SIGKILL");
      await running.ended;
      assert.match((await expect(0, "history")).stdout, /etcd-leader-paused +my-etcd +\? inconclusive/);
      assert.match(
        (await expect(6, "status")).stdout,
        /^last verdicts {2}\? etcd-leader-paused: died before its end, .*[^]*^active faults {2}run \S+ has not undone fault pause /m,
      );
      expectEnded(4, ["status"], await startFiredrill(["status"], { cwd: elsewhere }).ended);
      await expect(0, "recover");
    } finally {
      process.kill(Number(pid), "SIGCONT");
    }
  });

  it("is not held if someone else resumes its paused leader", async () => {
    const running = pauseLeader("--set", "continues-after=15s");
    const [, pid] = await running.says(/process (\d+) is stopped/);
    process.kill(Number(pid), "SIGCONT");
    const { code, stdout } = await running.ended;
    assert.equal(code, 4, stdout);
    assert.match(
      stdout,
      /INCONCLUSIVE .* ended before firedrill undid it.*\n.*something else ended that within [\d.]+ m?s\n[^]*Cause +etcd \S+ on \S+: process \d+ is running/,
    );
  });

  it("resumes by itself when firedrill is killed without a watchdog", async () => {
    const running = pauseLeader("--no-watchdog", "--set", "continues-after=2s");
    await running.says(/process (?<pid>\d+) is stopped/);
    running.child.kill("SIGKILL");
    const pid = /process (\d+) is stopped/.exec((await running.ended).stdout)![1];
    await eventually("the member to resume", () => !/\) T /.test(readFileSync(`/proc/${pid}/stat`, "utf8")), patiently);
    await expect(0, "recover", "--sweep", "--env", "environments/default.yaml");
  });

  it("names a member's address where another cluster answers, and refuses all drills", async () => {
    const { port, host } = new URL(etcd.endpoints[2]!);
    await etcd.kill(2);
    const alone = await startLocalEtcd(1, { at: { host: host.split(":")[0]!, port: Number(port) } });
    try {
      const other = new RegExp(`127\\.0\\.0\\.1:${port} answers for another etcd cluster, [0-9a-f]+`);
      assert.match((await expect(4, "health", "--env", "environments/default.yaml")).stdout, other);
      assert.match((await expect(3, "plan", "etcd-leader-paused")).stderr, other);
    } finally {
      await alone.close();
      etcd.start(2);
    }
  });
});
