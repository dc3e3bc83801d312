import assert from "node:assert/strict";
import serviceStop from "../../runner/faults/machines/service-stop/service-stop.ts";
import { faultHere } from "./fault-here.ts";
import { ownKernelFor, startOwnMachine, type OwnMachine } from "./own-kernel.ts";

describe("service-stop", () => {
  it("refuses where no systemd runs", async () => {
    const { objections } = await faultHere(serviceStop).plan({ process: { name: "mocha" } });
    assert.match(
      objections.join(),
      /^peer-1: cannot find mocha,peer-1: systemd is not running there; use process-pause or process-kill$/,
    );
  });
});

if (ownKernelFor("service-stop")) {
  describe("service-stop on a machine with systemd", function () {
    this.timeout("5m");
    const service = (more = ""): string =>
      `[Unit]\nDefaultDependencies=no\n${more}[Service]\nExecStart=/bin/sleep 1000\nRestart=always\n`;
    const units = {
      "db.service": service(),
      "db.socket": "[Unit]\nDefaultDependencies=no\n[Socket]\nListenStream=/run/db\n",
      "shop.service": service("Requires=db.service\nAfter=db.service\n"),
      "mail.service": service(),
      // Its process runs before its start is over.
      "slow.service": `${service()}ExecStartPost=/bin/sh -c 'while [ -e /run/busy ]; do sleep 0.2; done'\n`,
      "after.service": service("Requires=slow.service\nAfter=slow.service\n"),
      "frail.service": `${service()}Restart=no\nExecStartPre=/bin/test ! -e /run/broken\n`,
    };
    let machine: OwnMachine;
    before(async () => void (machine = await startOwnMachine({ units })));
    after(() => machine.end());

    const states = (): Promise<string> =>
      machine.sh("systemctl is-active db.service db.socket shop.service mail.service | xargs");

    async function stopped(unit: string) {
      const fault = faultHere(serviceStop, machine.machines);
      const plan = await fault.plan({ process: { unit }, for: 600_000 });
      await fault.inject(plan);
      while (!(await fault.observe(plan))[0]!.took);
      return { fault, plan };
    }

    it("is undone while a service still starts, which is back once it and its dependents are active", async () => {
      await machine.sh("systemctl start after; touch /run/busy");
      const { fault, plan } = await stopped("slow");
      assert.match(await fault.undo(plan), /is starting$/);
      assert.deepEqual(await fault.missing(plan), ["slow.service is activating on peer-1"]);
      await machine.sh("rm /run/busy; until systemctl is-active after; do sleep 0.2; done");
      assert.deepEqual(await fault.missing(plan), []);
      await machine.sh("systemctl stop after");
      assert.deepEqual(await fault.missing(plan), ["after.service is inactive on peer-1"]);
    });

    it("is not undone if the start fails at once", async () => {
      await machine.sh("systemctl start frail; touch /run/broken");
      const { fault, plan } = await stopped("frail");
      await assert.rejects(fault.undo(plan), ({ errors }: AggregateError) =>
        /frail\.service is failed: see journalctl/.test(String(errors)),
      );
      await machine.sh("rm /run/broken");
      await fault.undo(plan);
    });

    it("stops a service with its triggers and dependents, and restarts them all", async () => {
      await machine.sh("systemctl start db.socket && systemctl start shop mail");
      const fault = faultHere(serviceStop, machine.machines);
      const plan = await fault.plan({ process: { unit: "db" } });
      assert.deepEqual(plan.objections, []);
      assert.equal((await fault.observe(plan))[0]!.took, false);

      await fault.inject(plan);
      while (!(await fault.observe(plan))[0]!.took);
      assert.equal(await states(), "inactive inactive inactive active");

      await machine.sh("systemctl start db");
      assert.equal((await fault.observe(plan))[0]!.inForce, false, "somebody else has started it");

      assert.match(await fault.undo(plan), /db\.service .*is running again/);
      assert.equal(await states(), "active active active active");
    });
  });
}
