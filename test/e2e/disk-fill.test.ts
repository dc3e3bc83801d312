import assert from "node:assert/strict";
import diskFill from "../../runner/faults/machines/disk-fill/disk-fill.ts";
import { faultHere } from "./fault-here.ts";
import { ownKernelFor, startOwnMachine, type OwnMachine } from "./own-kernel.ts";

/** The machine restores itself after this time, which is longer than any test takes. */
const longMs = 15 * 60_000;

// Only under a separate kernel, which can't write to this computer's disk: a mistake would fill it.
if (ownKernelFor("disk-fill")) {
  describe("disk-fill", () => {
    let machine: OwnMachine;
    before(async () => {
      machine = await startOwnMachine({ modules: ["loop"] });
      await machine.sh(
        "mkdir /tmp/data && truncate -s 24M /tmp/image && mkfs.ext4 -q /tmp/image && mount -o loop /tmp/image /tmp/data && mount -t tmpfs -o size=10m home /home",
      );
    });
    after(() => machine.end());

    const availableKib = async (path: string): Promise<number> =>
      Number(await machine.sh(`df -kP ${path} | awk 'NR == 2 { print $4 }'`));

    it("leaves no block free, even for root, and frees it all again", async () => {
      const fault = faultHere(diskFill, machine.machines);
      const before = await availableKib("/tmp/data");
      const plan = await fault.plan({ path: "/tmp/data", for: longMs });
      assert.deepEqual(plan.objections, []);
      await fault.inject(plan);
      await assert.rejects(machine.sh("cat /proc/uptime > /tmp/data/file"), /No space left on device/);
      assert.equal((await fault.observe(plan))[0]!.took, true);
      await fault.undo(plan);
      assert.equal(await availableKib("/tmp/data"), before);
      assert.equal((await fault.observe(plan))[0]!.took, false);
    });

    it("leaves a tenth of the system disk free, whatever the drill says", async () => {
      const fault = faultHere(diskFill, machine.machines);
      const plan = await fault.plan({ path: "/home", for: longMs });
      await fault.inject(plan);
      assert.equal(await availableKib("/home"), 1024);
      await fault.undo(plan);
    });

    it("refuses a disk that can't be filled, or that a container may share", async () => {
      const { run } = machine.machines;
      const inContainer = {
        ...machine.machines,
        run: (where: Parameters<typeof run>[0], script: string) =>
          run(where, `unshare --pid --fork --mount-proc sh <<'inside'\n${script}\ninside`),
      };
      const refusals: [path: string, why: RegExp, machines?: typeof inContainer][] = [
        ["/none", /there is no folder \/none/],
        ["/", /not allowed to write to \//],
        ["/run", /\/run holds the scripts that restore the machine/],
        [
          "/tmp/data",
          /this machine is a container, and \/tmp\/data may be on a disk that is shared with its host/,
          inContainer,
        ],
      ];
      for (const [path, why, machines = machine.machines] of refusals) {
        assert.match((await faultHere(diskFill, machines).plan({ path })).objections.join(), why);
      }
    });
  });
}
