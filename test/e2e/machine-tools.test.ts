import assert from "node:assert/strict";
import { once } from "node:events";
import { loadKinds } from "../../runner/kinds/index.ts";
import { eventually } from "../eventually.ts";
import { toolsets } from "../toolsets.ts";
import { addresses, twoMachines, type TwoMachines } from "./two-machines.ts";

const { faults } = await loadKinds();
const server = "net.createServer((socket) => socket.destroy()).listen(7000, () => console.log('up'))";
const toServer = { cidr: `${addresses.there}/32`, port: 7000 };

/** The quick ones. The shards `tools-…` run the tests of every fault on machines with these tools. */
const rows: Record<string, object> = {
  "cpu-pressure": { take: "1%" },
  "memory-pressure": { take: "0.5%" },
  "process-pause": { process: { port: 7000 } },
  "disk-fill": { path: "/run/disk" },
  "network-slow": { peers: { names: ["there"] }, loss: "100%" },
  // Root of a user namespace can't change its group.
  ...(process.getuid?.() === 0 && { "dependency-failure": { to: toServer, mode: "refuse", requireUse: false } }),
};

for (const toolset of toolsets)
  describe(`on a machine with ${toolset}`, () => {
    let machines: TwoMachines;
    before(async () => {
      machines = await twoMachines(toolset);
      // The control groups would be this computer's. These are read-only, as in a container.
      const mounts = `set -e; mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup
        echo cpu memory | tee cgroup.controllers cgroup.subtree_control; mount -o remount,bind,ro /sys/fs/cgroup
        mkdir /run/disk; mount -t tmpfs -o size=4m disk /run/disk`;
      assert.ok(machines.can("here", mounts));
      for (const one of ["here", "there"] as const)
        await once(machines.start(one, process.execPath, "-e", server).stdout!, "data");
    });
    after(() => machines.end());

    for (const [kind, spec] of Object.entries(rows))
      it(`${kind} is seen to take effect, and is undone with its timer`, async () => {
        const fault = machines.underTest(faults[kind]!);
        const plan = await fault.plan({ ...spec, for: 60_000, select: { names: ["here"] } });
        assert.deepEqual(plan.objections, []);
        await fault.inject(plan);
        try {
          assert.ok(machines.can("here", "cp /run/firedrill-faults/*/timer /run/timer"));
          await eventually("its effect", async () => {
            const { took, says } = (await fault.observe(plan))[0]!;
            assert.doesNotMatch(says, /stderr/);
            return took;
          });
        } finally {
          await fault.undo(plan);
        }
        assert.deepEqual(await fault.took(plan), [false]);
        if ("process" in spec) assert.deepEqual(await fault.missing(plan), []);
        await eventually(
          "the timer's end",
          () => !machines.can("here", 'grep -q firedrill "/proc/$(cat /run/timer)/cmdline"'),
        );
      });
  });
