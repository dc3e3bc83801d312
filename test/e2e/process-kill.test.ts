import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import processKill from "../../runner/faults/machines/process-kill/process-kill.ts";
import { tempFolder } from "../scratch.ts";
import { faultHere } from "./fault-here.ts";
import { ownKernelFor, startOwnMachine, type OwnMachine } from "./own-kernel.ts";

/** Listens on a free port, and prints it. */
const listens =
  "process.title = 'shop'; require('net').createServer().listen(0, function () { console.log(this.address().port); })";

describe("process-kill", () => {
  let folder: string;
  let child: ChildProcess;
  beforeEach(() => (folder = tempFolder()));
  afterEach(async () => {
    // A supervisor's children are in its process group.
    process.kill(-child.pid!, "SIGKILL");
  });

  /** @returns the port on which it listens now */
  const start = async (command: string, ...args: string[]): Promise<number> => {
    child = spawn(command, args, { detached: true, stdio: ["ignore", "pipe", "ignore"] });
    return nextPort();
  };
  const nextPort = async (): Promise<number> => Number(((await once(child.stdout!, "data")) as [Buffer])[0]);

  it("kills a supervised process, sees it end, and doesn't take another process for its replacement", async () => {
    const runsv = join(folder, "runsv");
    await writeFile(runsv, '#!/bin/sh\nwhile :; do "$@"; done\n');
    await chmod(runsv, 0o755);
    const port = await start(runsv, process.execPath, "-e", listens);
    const fault = faultHere(processKill);
    const plan = await fault.plan({ process: { port } });
    assert.deepEqual(plan.objections, []);
    assert.match(plan.says, /^kill shop on peer-1 \(SIGKILL, not undone: runsv restarts it\)$/);
    assert.match((await fault.observe(plan))[0]!.says, /^shop on peer-1 is still running \(shop, \d+\)$/);
    assert.deepEqual(await fault.missing(plan), []);

    const again = nextPort();
    await fault.inject(plan);
    await again;
    assert.deepEqual(await fault.observe(plan), [
      { id: `i-1/:${port}`, took: true, says: "shop on peer-1 has exited" },
    ]);
    // Its replacement has another port.
    assert.deepEqual(await fault.missing(plan), [`nothing listens on port ${port} of peer-1`]);

    await fault.inject(plan);
    assert.deepEqual(fault.spared, [`i-1/:${port}`], "a second time there is nothing to kill");
  });

  it("refuses a process with no known supervisor, unless the drill names one", async () => {
    const port = await start(process.execPath, "-e", listens);
    const fault = faultHere(processKill);
    assert.match(
      (await fault.plan({ process: { port } })).objections.join(),
      /^peer-1: found nothing that would restart shop \(\d+\); if something does, name it with restartedBy, or for a built-in drill with --set restarted-by=NAME$/,
    );
    const { objections, says } = await fault.plan({ process: { port }, restartedBy: "our loop" });
    assert.deepEqual(objections, []);
    assert.match(says, /our loop restarts it/);
  });

  it("refuses to kill what firedrill itself needs there", async () => {
    await start(process.execPath, "-e", listens);
    const { objections } = await faultHere(processKill).plan({ process: { name: "sh" }, restartedBy: "init" });
    assert.match(objections.join(), /peer-1: firedrill itself reaches this machine through sh \(\d+\)/);
  });
});

if (ownKernelFor("process-kill with systemd")) {
  describe("process-kill on a machine with systemd", () => {
    const unit = (restart: string): string =>
      `[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/sleep 1000\nRestart=${restart}\nRestartSec=100ms\n`;
    let machine: OwnMachine;
    before(
      async () =>
        void (machine = await startOwnMachine({
          units: { "shop.service": unit("on-failure"), "once.service": unit("no") },
        })),
    );
    after(() => machine.end());

    it("knows which units restart, and kills their processes", async () => {
      await machine.sh("systemctl start shop once");
      const fault = faultHere(processKill, machine.machines);
      const plan = await fault.plan({ process: { unit: "shop.service" } });
      assert.deepEqual(plan.objections, []);
      assert.match(plan.says, /shop\.service restarts it/);
      await fault.inject(plan);
      assert.deepEqual(await fault.observe(plan), [
        { id: "i-1/shop.service", took: true, says: "shop.service on peer-1 has exited" },
      ]);
      await machine.sh('until [ "$(systemctl show --property=NRestarts --value shop)" = 1 ]; do sleep 0.1; done');

      const once = await fault.plan({ process: { unit: "once.service" } });
      assert.match(once.objections.join(), /found nothing that would restart sleep \(\d+\)/);
    });
  });
}
