import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { familyOf, isAlive, kill, type ProcessRef } from "../../lab/procfs.ts";
import { shutDownMachine, type Machine } from "../../lab/machine/machine.ts";

/** As on a machine: a shepherd, a first process that hears no signal, and what it runs. */
function machineThatRuns(service: string): ChildProcess {
  const first = `trap : TERM; sh -c '${service}' & wait; while :; do sleep 0.05; done`;
  return spawn("sh", ["-c", `sh -c "$FIRST" & wait`], {
    env: { ...process.env, FIRST: first },
    stdio: ["ignore", "pipe", "ignore"],
  });
}

describe("the shutdown of a machine", () => {
  let shepherd: ChildProcess;
  let family: ProcessRef[];
  afterEach(() => {
    for (const { pid } of familyOf(shepherd.pid!).reverse()) kill(pid);
  });

  const start = async (service: string): Promise<Pick<Machine, "shepherd">> => {
    shepherd = machineThatRuns(service);
    await once(shepherd.stdout!, "data");
    family = familyOf(shepherd.pid!);
    return { shepherd: shepherd.pid! };
  };

  it("lets what runs on it end in order, although its first process hears nothing", async () => {
    const machine = await start('trap "echo bye; exit" TERM; echo up; while :; do sleep 0.02; done');
    const said = once(shepherd.stdout!, "data");
    await shutDownMachine(machine, 600_000);
    assert.equal(String((await said)[0]), "bye\n");
    assert.equal(family.filter(isAlive).length, 2, "the shepherd and the first process");
  });

  it("is over when its time is, whoever still runs", async () => {
    const machine = await start('trap "" TERM; echo up; while :; do sleep 0.02; done');
    await shutDownMachine(machine, 100);
    assert.ok(family.filter(isAlive).length >= 3);
  });
});
