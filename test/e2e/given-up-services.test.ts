import assert from "node:assert/strict";
import diskFail from "../../runner/faults/machines/disk-fail/disk-fail.ts";
import diskFill from "../../runner/faults/machines/disk-fill/disk-fill.ts";
import processKill from "../../runner/faults/machines/process-kill/process-kill.ts";
import { faultHere } from "./fault-here.ts";
import { ownKernelFor, startOwnMachine, type OwnMachine } from "./own-kernel.ts";

const unit = (service: string, more = ""): string => `[Unit]\nDefaultDependencies=no\n${more}\n[Service]\n${service}\n`;
/** Keeps writing to /run/data, and exits when it can't. */
const writes =
  'ExecStart=/bin/sh -c "while dd if=/dev/zero of=/run/data/%N bs=4k count=1 conv=fsync,notrunc oflag=append status=none && sleep 0.05; do :; done; exit 1"';
/** Five starts, systemd's default, but counted over an hour so that a slow machine reaches the limit too. */
const limit = "StartLimitIntervalSec=1h";

const units = {
  "db.service": unit(`${writes}\nRestart=on-failure`, limit),
  "shop.service": unit("ExecStart=/bin/sleep 1000", "BindsTo=db.service\nAfter=db.service"),
  "slow.service": unit(
    `${writes}\nRestart=on-failure\nTimeoutStartSec=1h\nExecStartPre=/bin/sh -c "[ ! -e /run/busy ] || exec sleep 1000"`,
    limit,
  ),
  "once.service": unit(writes),
  "mail.service": unit("ExecStart=/bin/sleep 1000\nRestart=always", `${limit}\nStartLimitBurst=1`),
  "etcd.service": unit(
    "Type=notify\nExecStart=/usr/bin/etcd --data-dir /run/data/etcd\nRestart=on-failure",
    `${limit}\nStartLimitBurst=2`,
  ),
};

if (ownKernelFor("services that systemd gives up on")) {
  describe("services that systemd gives up on during a fault", function () {
    this.timeout("5m");
    let machine: OwnMachine;
    before(async () => {
      machine = await startOwnMachine({ units });
      await machine.sh("ip link set lo up; mkdir /run/data");
    });
    after(() => machine.end());
    beforeEach(() => machine.sh("mount -t tmpfs -o size=8m data /run/data"));
    afterEach(async () => {
      await machine.sh(`systemctl stop ${Object.keys(units).join(" ")}; systemctl reset-failed; umount /run/data`);
      assert.equal(await machine.sh("ls /run/firedrill-faults 2>/dev/null || :"), "", "nothing is left on the machine");
    });

    const states = (names: string): Promise<string> => machine.sh(`systemctl is-active ${names} | xargs`);
    /** Gives up before the test's timeout, to show what the unit and the fault are doing. */
    const untilFailed = (name: string, meanwhile = ":"): Promise<string> =>
      machine.sh(
        `timeout 200 sh -c 'until systemctl is-failed --quiet ${name}; do ${meanwhile}; sleep 0.1; done' ||
          { systemctl status ${name}; ps -eLo pid,tid,stat,comm; tail -n 3 /run/firedrill-faults/*/*; false; }`,
      );
    /** Fills /run/data. */
    async function filled(run = "run-1", more = {}) {
      const fault = faultHere(diskFill, machine.machines);
      const plan = await fault.plan({ path: "/run/data", for: 600_000, ...more });
      assert.deepEqual(plan.objections, []);
      await fault.inject(plan, run);
      return { fault, plan, undo: () => fault.undo(plan, run) };
    }

    it("disk-fail restarts the etcd that it crashed too often, and the run is not held", async () => {
      await machine.sh("mount -o remount,size=160m /run/data; systemctl start etcd");
      const fault = faultHere(diskFail, machine.machines);
      const plan = await fault.plan({ process: { port: 2379 }, for: 600_000 });
      assert.deepEqual(plan.objections, []);
      await fault.inject(plan);
      await untilFailed("etcd", "etcdctl --command-timeout 1s put a b > /dev/null 2>&1");

      assert.match(await fault.undo(plan), /; systemd had given up on etcd\.service, which firedrill restarted$/);
      assert.deepEqual(fault.missed, ["on peer-1, systemd had given up on etcd.service, which firedrill restarted"]);
      assert.equal(await machine.sh("etcdctl put a c"), "OK");
      assert.deepEqual(await fault.missing(plan), []);
    });

    it("a machine-wide fault restarts them with their dependents, but not one that was stopped by hand", async () => {
      await machine.sh("systemctl start shop mail");
      const { fault, undo } = await filled();
      await untilFailed("db");
      await machine.sh("systemctl stop mail");
      assert.equal(await states("db shop mail"), "failed inactive inactive");
      await undo();
      assert.equal(await states("db shop mail"), "active active inactive");
      assert.match(fault.missed.join(), /given up on db\.service, which/);
    });

    it("the machine restarts them itself if nobody undoes the fault, and reports that later", async () => {
      await machine.sh("systemctl start db");
      const { undo } = await filled();
      await untilFailed("db");
      // Its time is over.
      await machine.sh(
        "systemctl start firedrill-run-1-f.service; while [ -e /run/firedrill-faults/firedrill-run-1-f ]; do sleep 0.1; done; systemctl stop firedrill-run-1-f.timer || :",
      );
      assert.equal(await states("db"), "active");
      assert.match(
        await undo(),
        /: restored by the machine itself; systemd had given up on db\.service, which firedrill restarted$/,
      );
    });

    it("one without a restart policy is named, and the fault stays open until it is fixed", async () => {
      await machine.sh("systemctl start once");
      const { fault, plan, undo } = await filled();
      await untilFailed("once");
      await assert.rejects(undo(), ({ errors }: AggregateError) =>
        /^peer-1\S*: once\.service failed during the fault, and is not set to restart: systemctl start once\.service, or systemctl reset-failed once\.service if it may stay down$/.test(
          (errors[0] as Error).message,
        ),
      );
      assert.equal(await states("once"), "failed");
      assert.equal((await machine.machines.marks({ id: "i-1", name: "peer-1" })).length, 1, "a sweep finds it");
      // As root, whether the machine has sudo or not.
      await machine.sh(`systemctl start once; ${fault.byHand(plan)[0]!}`);
      assert.match(await undo(), /: restored by the machine itself$/);
    });

    it("one that fails again is started once, and named", async () => {
      await machine.sh("systemctl start db");
      const { undo } = await filled();
      await untilFailed("db");
      await machine.sh("rm /run/data/db; mkdir /run/data/db");
      // The first check may fall between two starts.
      await undo().catch(() => untilFailed("db"));
      await assert.rejects(undo(), ({ errors }: AggregateError) =>
        /db\.service failed during the fault, and again after it: see journalctl -u db\.service/.test(
          (errors[0] as Error).message,
        ),
      );
      await machine.sh("rmdir /run/data/db; systemctl reset-failed db; systemctl start db");
      await undo();
    });

    it("one that takes long to start doesn't hold up the undo, and the run is not held", async () => {
      await machine.sh("systemctl start slow");
      const { fault, undo } = await filled();
      await untilFailed("slow");
      await machine.sh("touch /run/busy");
      await undo();
      assert.equal(await states("slow"), "activating");
      assert.match(fault.missed.join(), /given up on slow\.service/);
    });

    it("under two faults they are restarted when the last is undone", async () => {
      await machine.sh("systemctl start db");
      const first = await filled();
      await untilFailed("db");
      await machine.sh("mkdir /tmp/other; mount -t tmpfs -o size=1m other /tmp/other");
      const second = await filled("run-2", { path: "/tmp/other" });
      await first.undo();
      assert.equal(await states("db"), "failed");
      assert.match(await second.undo(), /given up on db\.service/);
      assert.equal(await states("db"), "active");
    });

    it("process-kill, which has no undo, names the unit and the command that starts it", async () => {
      await machine.sh("systemctl start mail");
      const fault = faultHere(processKill, machine.machines);
      const plan = await fault.plan({ process: { unit: "mail" } });
      await fault.inject(plan);
      await untilFailed("mail");
      const [, command] = /^systemd has given up on mail\.service on peer-1; start it with:\n\t(.*)\n$/.exec(
        (await fault.missing(plan)).join(),
      )!;
      await machine.sh(command!);
      assert.deepEqual(await fault.missing(plan), []);
    });
  });
}
