import assert from "node:assert/strict";
import clockSkew from "../../runner/faults/machines/clock-skew/clock-skew.ts";
import { clientOf } from "../../runner/platform/machines/client.ts";
import { faultHere } from "./fault-here.ts";
import { ownKernelFor, startOwnMachine, type OwnMachine } from "./own-kernel.ts";
import { withTools } from "../toolsets.ts";

// The clock is shared by the whole machine, so it is only set under a separate kernel.
if (ownKernelFor("clock-skew")) {
  describe("clock-skew", () => {
    let machine: OwnMachine;
    before(async () => {
      const units = {
        "chrony.service": "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/run/shared/units/chronyd\n",
        chronyd: "#!/bin/sh\nwhile :; do sleep 1; done\n",
      };
      machine = await startOwnMachine({ units });
    });
    after(() => machine.end());

    /** How far its clock has jumped ahead, in seconds. */
    const ahead = async (was: number): Promise<number> => (await offset()) - was;
    const offset = async (): Promise<number> =>
      Number(
        await machine.sh(`perl -MTime::HiRes=clock_gettime -e 'printf "%.3f", clock_gettime(0) - clock_gettime(1)'`),
      );
    const states = (): Promise<string> =>
      machine.sh('systemctl is-active chrony.service | xargs; sed "s/.*) //; s/ .*//" /proc/$(cat /run/by-hand)/stat');

    for (const [date, toolset] of [
      ["GNU", "gawk"],
      ["busybox", "busybox"],
    ] as const) {
      it(`sets the clock back and restores it, with the date command of ${date}`, async () => {
        await machine.sh(`systemctl start chrony
cp /run/shared/units/chronyd /run/ntpd
setsid /run/ntpd > /dev/null 2>&1 < /dev/null &
echo $! > /run/by-hand`);
        const was = await offset();
        const machines = clientOf({
          run: async (_machine, script, signal) =>
            machine.machines.run({ id: "it", name: "it" }, withTools(script, toolset), signal ? { signal } : {}),
        });
        const fault = faultHere(clockSkew, machines);
        const plan = await fault.plan({ behind: "10m", for: 600_000 });
        assert.deepEqual(plan.objections, []);
        assert.equal((await fault.observe(plan))[0]!.took, false);

        await fault.inject(plan);
        assert.match((await fault.observe(plan))[0]!.says, /^peer-1: the clock is -(60\d|59\d) s off$/);
        assert.ok(Math.abs((await ahead(was)) + 600) < 10, "ten minutes behind");
        assert.match(await states(), /^inactive\nT$/);

        await fault.undo(plan);
        assert.ok(Math.abs(await ahead(was)) < 10, "as it was");
        assert.match(await states(), /^active\nS$/);
        await machine.sh("kill $(cat /run/by-hand)");
      });
    }

    it("refuses in a container, and without the right to set the clock", async () => {
      const inside = (command: string) =>
        clientOf({
          run: async (one, script) =>
            machine.machines.run(one, `${command} sh -s <<'end-of-script'\n${script}\nend-of-script`),
        });
      const objections = async (command: string): Promise<string> =>
        (await faultHere(clockSkew, inside(command)).plan()).objections.join();
      assert.match(
        await objections("unshare --pid --fork --mount-proc"),
        /it is a container and shares the clock of its host/,
      );
      assert.match(await objections("setpriv --reuid nobody --clear-groups"), /not allowed to set the clock/);
    });
  });
}
