import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { isProcessAlive, startTimeOf } from "../../runner/core/index.ts";
import diskFail from "../../runner/faults/machines/disk-fail/disk-fail.ts";
import processKill from "../../runner/faults/machines/process-kill/process-kill.ts";
import processPause from "../../runner/faults/machines/process-pause/process-pause.ts";
import { clientOf } from "../../runner/platform/machines/client.ts";
import { runThrough } from "../../runner/platform/machines/shell.ts";
import { quoted } from "../../scenarios/shell.ts";
import { eventually } from "../eventually.ts";
import type { Fault } from "../../runner/kinds/index.ts";
import { faultHere } from "./fault-here.ts";
import { withTools } from "../toolsets.ts";

/** PID 1 is `sleep`, as in many CI containers: it never reaps the orphans that it inherits. */
const init = "mount -t tmpfs run /run; echo up; exec sleep 1000";
const flushes = 'process.title = "shop"; setInterval(() => require("fs").fsync(1, () => {}), 100)';
const folder = "/run/firedrill-faults/firedrill-run-1-f";
const isRoot = process.getuid?.() === 0;

describe("in a container where processes that exit stay zombies", () => {
  let container: ChildProcess;
  beforeEach(async () => {
    const namespaces = [...(isRoot ? [] : ["--map-root-user"]), "--pid", "--fork", "--kill-child", "--mount-proc"];
    container = spawn("unshare", [...namespaces, "sh", "-c", init], { stdio: ["ignore", "pipe", "inherit"] });
    await once(container.stdout!, "data");
  });
  afterEach(async () => {
    container.kill("SIGKILL");
    await once(container, "exit");
  });

  const run = (_machine: unknown, script: string) => {
    const user = isRoot ? [] : ["--user", "--preserve-credentials"];
    const pids = `--pid=/proc/${container.pid}/ns/pid_for_children`;
    const args = ["--target", String(container.pid), ...user, "--mount", pids, "sh", "-s"];
    return runThrough("nsenter", args, script, { variables: process.env });
  };
  const sh = async (script: string): Promise<string> => (await run(undefined, script)).output;
  const untilStatus = (pid: string, line: RegExp): Promise<boolean> =>
    eventually(`${line} for ${pid}`, async () => line.test(await sh(`cat /proc/${pid}/status`)), 60_000);

  /** Starts a process named `shop` that keeps flushing a file, and returns its PID. */
  async function start(): Promise<string> {
    const pid = await sh(`${quoted(process.execPath)} -e ${quoted(flushes)} >> /run/shop 2>&1 & echo $!`);
    await untilStatus(pid, /^Name:\s+shop$/m);
    return pid;
  }
  async function kill(pid: string): Promise<void> {
    await sh(`kill -KILL ${pid}`);
    await untilStatus(pid, /^State:\s+Z/m);
  }
  async function injected(kind: Fault, spec: Record<string, unknown>) {
    const fault = faultHere(kind, clientOf({ run: (machine, script) => run(machine, withTools(script)) }));
    const plan = await fault.plan({ process: { name: "shop" }, ...spec });
    assert.deepEqual(plan.objections, []);
    await fault.inject(plan);
    return { fault, plan };
  }

  it("a killed process is not taken for its own replacement", async () => {
    const pid = await start();
    const { fault, plan } = await injected(processKill, { restartedBy: "our loop" });
    await untilStatus(pid, /^State:\s+Z/m);
    assert.deepEqual(await fault.missing(plan), ["shop has no process on peer-1"]);
    await start();
    assert.deepEqual(await fault.missing(plan), []);
  });

  it("a disk fault hits the replacement of a process", async () => {
    const pid = await start();
    await injected(diskFail, { for: 600_000 });
    await kill(pid);
    await untilStatus(await start(), /^TracerPid:\s+[1-9]/m);
  });

  it("a disk fault that somebody has ended is no longer seen", async () => {
    await start();
    const { fault, plan } = await injected(diskFail, { for: 600_000 });
    await eventually("a call that was hit", async () => (await fault.took(plan))[0], 60_000);
    const keeper = await sh(`cat ${folder}/keeper`);
    await sh(`kill -KILL -${keeper}`);
    await untilStatus(keeper, /^State:\s+Z/m);
    assert.deepEqual(await fault.took(plan), [false]);
  });

  it("pauses that somebody has ended are no longer seen", async () => {
    const pid = await start();
    const { fault, plan } = await injected(processPause, { for: 600_000, pause: "1m", every: "2m" });
    await untilStatus(pid, /^State:\s+T/m);
    await kill(await sh(`cat ${folder}/turns`));
    await sh(`kill -CONT ${pid}`);
    assert.match((await fault.observe(plan))[0]!.says, /process \d+ is running$/);
  });

  it("an undo doesn't wait for an earlier one that was killed", async () => {
    const pid = await start();
    const { fault, plan } = await injected(processPause, { for: 600_000 });
    const earlier = await start();
    await sh(`ln -s "${earlier} $(cut -d ' ' -f 22 /proc/${earlier}/stat)" ${folder}/lock`);
    await kill(earlier);
    await fault.undo(plan);
    await untilStatus(pid, /^State:\s+[RS]/m);
  });
});

describe("a local process that its parent hasn't reaped", () => {
  it("is not alive, so that its lock can be taken and its command undone", async () => {
    const parent = spawn("sh", ["-c", "sleep 1000 & echo $!; exec sleep 1000"], { detached: true });
    try {
      const pid = Number(((await once(parent.stdout, "data")) as [Buffer])[0]);
      await eventually("its parent", () => readFileSync(`/proc/${parent.pid}/comm`, "utf8") === "sleep\n");
      const started = startTimeOf(pid);
      assert.equal(isProcessAlive(pid, started), true);
      process.kill(pid, "SIGKILL");
      await eventually("a zombie", () => /^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "utf8")));
      assert.equal(isProcessAlive(pid, started), false);
    } finally {
      process.kill(-parent.pid!, "SIGKILL");
    }
  });
});
