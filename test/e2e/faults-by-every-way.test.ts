import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as wait } from "node:timers/promises";
import { familyOf, kill } from "../../lab/procfs.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { tempFolder } from "../scratch.ts";
import { onOwnKernel, rows } from "./fault-table.ts";
import { openShops, smallDisk, type ShopAnswer, type Shops } from "./shops.ts";
import { letsIn, makeSshKeys, sshServer } from "./ssh-keys.ts";
import { twoMachines, type TwoMachines } from "./two-machines.ts";
import { noteUntested } from "../notes.ts";
import { eventually, patiently } from "../eventually.ts";

/** Long enough for all of them to be seen in force at once on a busy computer. */
const lastsMs = 35_000;
/** The harness has its own address, which no fault cuts off; the customer has another. */
const ownAddress = "10.9.0.3";
/** The grace that a machine gives the harness before it restores everything itself. */
const lateMs = 5_000;
const undone = rows.filter(({ kind }) => kind !== "process-kill");

describe("every fault on machines", () => {
  it("has a row in the table", async () => {
    const { faults } = await loadKinds();
    const kinds = Object.keys(faults).filter((kind) => faults[kind]!.needs?.includes("reach"));
    assert.deepEqual([...rows, ...onOwnKernel].map(({ kind }) => kind).sort(), kinds.sort());
  });
});

// sshd lets nobody in if it is only root of a user namespace.
if (process.getuid?.() === 0 && existsSync("/usr/sbin/sshd")) {
  describe("every fault on machines, by every access method", function () {
    this.timeout("10m");
    let folder: string;
    let machines: TwoMachines;
    let shops: Shops;
    let sshdPid: number;
    const before = new Map<number, ShopAnswer>();
    beforeEach(async () => {
      folder = tempFolder();
      makeSshKeys(folder, [`BindAddress ${ownAddress}`]);
      machines = await twoMachines();
      assert.ok(machines.can("there", `ip addr add ${ownAddress}/24 dev eth0`));
      // Load generators get their own control group if possible, and those would be this computer's.
      assert.ok(
        machines.can(
          "here",
          `mount -t tmpfs -o size=8m small ${smallDisk} && mount -t tmpfs none /sys/fs/cgroup\n${letsIn("root", "/")}`,
        ),
      );
      sshdPid = machines.start("here", ...sshServer(folder), "-D").pid!;
      shops = await openShops(machines, [...new Set(rows.map(({ port }) => port))]);
      for (const { port } of rows) {
        await eventually("the shop to start", () => typeof shops(port) === "object", patiently);
        before.set(port, shops(port) as ShopAnswer);
      }
    });
    afterEach(async () => {
      // The test cuts the network, so sshd never learns that the harness's connection has closed.
      for (const { pid } of familyOf(sshdPid)) kill(pid);
      await machines.end();
    });

    const hit = (): string[] =>
      rows.flatMap(({ kind, port, isHit }) => (isHit(shops(port), before.get(port)!) ? [kind] : []));
    /** What is in force, and since when. */
    const inForce = (): Map<string, number> => {
      const there = `/proc/${machines.pid("here")}/root/run/firedrill-faults`;
      return new Map(
        (existsSync(there) ? readdirSync(there) : []).map((key) => [key, statSync(join(there, key)).birthtimeMs]),
      );
    };

    for (const way of ["ssh", "ssm", "kubernetes", "local"] as const) {
      it(`${way}: takes effect, and expires on time without the harness or the network`, async () => {
        const harness = machines.start(
          way === "local" ? "here" : "there",
          process.execPath,
          join(import.meta.dirname, "harness-to-kill.ts"),
          way,
          String(lastsMs),
          String(machines.pid("here")),
          join(folder, "config"),
        );
        const ended = once(harness, "exit").then(([code]) => code as number | null);
        // A customer on a busy computer may hear nothing for a moment, fault or not.
        const made = new Set<string>();
        createInterface(harness.stdout!).on("line", (kind) => made.add(kind));
        const seen = new Set<string>();
        while (seen.size < rows.length) {
          for (const kind of hit()) if (made.has(kind)) seen.add(kind);
          const code = await Promise.race([wait(50, "runs" as const), ended]);
          assert.equal(code, "runs", `seen: ${[...seen].join()}`);
        }
        const began = inForce();
        assert.equal(began.size, undone.length);

        assert.ok(
          machines.can(
            "there",
            `nft 'table inet gone { chain out { type filter hook output priority 0; tcp dport 22 drop; }; }'`,
          ),
        );
        for (const { pid } of [...familyOf(harness.pid!), { pid: harness.pid! }]) kill(pid);
        for (let left = inForce(); left.size > 0; left = inForce()) {
          for (const [key, since] of left)
            assert.ok(Date.now() < since + lastsMs + lateMs, `${key} is restored in time`);
          await wait(50);
        }
        await eventually("the marks to be removed", () => hit().length <= 1, patiently);
        assert.deepEqual(hit(), ["process-kill"], "which nobody undoes: its supervisor has started it again");
      });
    }
  });
} else noteUntested("faults on machines, by every access method", "needs root and sshd");
