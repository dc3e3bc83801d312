import assert from "node:assert/strict";
import cpuPressure from "../../runner/faults/machines/cpu-pressure/cpu-pressure.ts";
import memoryPressure from "../../runner/faults/machines/memory-pressure/memory-pressure.ts";
import type { FaultPlan } from "../../runner/core/index.ts";
import { eventually, patiently } from "../eventually.ts";
import type { UnderTest } from "../runner/faults/fault-under-test.ts";
import { faultHere } from "./fault-here.ts";
import { ownKernelFor, startOwnMachine, type OwnMachine } from "./own-kernel.ts";

/**
 * Waits until its effect is observed.
 * @returns what was seen
 */
async function seen(fault: UnderTest, plan: FaultPlan): Promise<string> {
  for (;;) {
    const [one] = await fault.observe(plan);
    if (one!.took) return one!.says;
  }
}

// Only under a separate kernel: this machine is shared.
if (ownKernelFor("cpu-pressure and memory-pressure")) {
  describe("pressure on a machine", () => {
    const service = (command: string): string =>
      `[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/sh -c '${command}'\n`;
    const units = {
      "busy.service": service("while :; do :; done"),
      "reader.service": service("while :; do cat /usr/bin/perl /usr/bin/bash /usr/bin/openssl > /dev/null; done"),
    };
    let machine: OwnMachine;
    before(async () => void (machine = await startOwnMachine({ units })));
    after(() => machine.end());

    const groups = (): Promise<string> =>
      machine.sh(
        "cat /sys/fs/cgroup/cgroup.subtree_control; ls -d /sys/fs/cgroup/firedrill* 2>/dev/null; ls /run/firedrill-faults 2>/dev/null; true",
      );

    it("cpu-pressure takes its share with busy processes in their own group, and leaves nothing behind", async () => {
      const before = await groups();
      const fault = faultHere(cpuPressure, machine.machines);
      const plan = await fault.plan({ take: "30%", for: 600_000 });
      await fault.inject(plan);
      assert.equal(await seen(fault, plan), "peer-1: 1 of 1 busy loops are running");
      assert.equal(await machine.sh("cat /sys/fs/cgroup/firedrill*/cpu.max"), "30000 100000");
      await machine.sh("kill -KILL $(cat /sys/fs/cgroup/firedrill*/cgroup.procs)");
      // A killed process needs CPU time to exit, and its group is throttled.
      await eventually(
        "the fault to be seen as ended by others",
        async () => (await fault.observe(plan))[0]!.inForce === false,
        patiently,
      );
      await fault.undo(plan);
      assert.equal(await groups(), before);
    });

    it("memory-pressure takes its share of available memory, and is the OOM killer's first victim", async () => {
      const before = await groups();
      const fault = faultHere(memoryPressure, machine.machines);
      const plan = await fault.plan({ take: "20%", for: 600_000 });
      await fault.inject(plan);
      assert.match(await seen(fault, plan), /^peer-1: \d+ MB are allocated$/);
      assert.equal(await machine.sh("cat /proc/$(pidof dd)/oom_score_adj"), "1000");
      await fault.undo(plan);
      assert.equal(await groups(), before);
    });

    for (const [kind, unit, limit] of [
      [cpuPressure, "busy.service", "cpu.max"],
      [memoryPressure, "reader.service", "memory.high"],
    ] as const) {
      it(`a service is throttled by ${limit}, and gets its old limit back`, async () => {
        await machine.sh(`systemctl start ${unit}`);
        const before = await groups();
        const fault = faultHere(kind, machine.machines);
        const plan = await fault.plan({ process: { unit }, for: 600_000 });
        assert.deepEqual(plan.objections, []);
        await fault.inject(plan);
        assert.match(await seen(fault, plan), /: it was throttled \d+ times$/);
        await fault.undo(plan);
        assert.match(
          await machine.sh(`cat /sys/fs/cgroup/system.slice/${unit}/${limit} 2>/dev/null || echo max`),
          /^max/,
        );
        assert.equal(await groups(), before);
        await machine.sh(`systemctl stop ${unit}`);
      });
    }
  });
}
