import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { hostname } from "node:os";
import { recoveryWords as words } from "../../../../reports/words/left-runs.ts";
import { realClock } from "../../../../runner/core/index.ts";
import { environmentSchema, lockHost, lockLeases, platformKey } from "../../../../runner/environment/index.ts";
import { folderStore } from "../../../../runner/platform/folder-store.ts";
import {
  addHold,
  holdersOf,
  lockStanding,
  objectLockStore,
  releaseHolds,
  stopHolder,
  takeCampaignLock,
  type LockStore,
} from "../../../../runner/recovery/index.ts";
import { lockName, machineStore } from "../../../../runner/recovery/lock/machine-store.ts";
import { eventually } from "../../../eventually.ts";
import { tempFolder } from "../../../scratch.ts";
import { takeIn } from "./any-store.ts";
import { lockOf, newMachine } from "./contenders.ts";

const aws = { accountId: "123456789012", region: "eu-west-1" };
const machinesAt = (...addresses: string[]) => addresses.map((address, n) => ({ name: `m${n}`, address }));
const incident = { reason: "incident 42", by: "ada" };
const parse = (keys: object) => environmentSchema.parse({ name: "staging", ...keys });

function leaveDeadRun(place: LockStore): Promise<unknown> {
  const at = new Date(realClock.wall() - 120_000).toISOString();
  const holder = {
    run: "run-1",
    environment: "staging",
    host: hostname(),
    pid: spawnSync("true").pid,
    folder: "/gone",
  };
  return place.change(() => ({ ...holder, since: at, renewed: at, lastsMs: 60_000 }));
}

for (const where of ["on one machine", "in a store"])
  describe(`the locks of differently named environments, ${where}`, () => {
    let lock: (keys: object) => LockStore;
    let former: () => LockStore;
    beforeEach(() => {
      const [here, store] = [newMachine(), tempFolder()];
      const isStored = where === "in a store";
      lock = (keys) => (isStored ? lockOf({ ...keys, store }) : lockOf(keys, here));
      former = () =>
        isStored
          ? objectLockStore(folderStore(store, realClock), "staging", realClock)
          : machineStore(lockName(platformKey(parse({ aws }))), here, realClock);
    });
    const wide = { name: "payments", aws, machines: machinesAt("10.0.0.1", "10.0.0.2") };
    const narrow = { name: "shop", machines: machinesAt("10.0.0.2", "10.0.0.3") };

    it("exclude each other if they have one machine in common, and leave no place taken when refused", async () => {
      const first = await takeIn(lock(narrow), "run-1");
      await assert.rejects(takeIn(lock(wide), "run-2"), /run-1 .* is in progress/);
      await (await takeIn(lock({ aws }), "run-3")).release();
      await first.release();
      const second = await takeIn(lock(wide), "run-2");
      await assert.rejects(takeIn(lock(narrow), "run-4"), /run-2 .* is in progress/);
      await second.release();
    });

    it("are separate for other platforms, even under one name", async () => {
      const regions = ["eu-west-1", "us-east-1"];
      const held = await Promise.all(regions.map((region) => takeIn(lock({ aws: { ...aws, region } }), region)));
      await Promise.all(held.map((one) => one.release()));
    });

    it("pass on a hold, which ends the other's run", async () => {
      const running = await takeIn(lock(wide), "run-1");
      await addHold(lock(narrow).hold, incident);
      await eventually("the run's end", () => running.ended.aborted);
      await running.release();
      await assert.rejects(takeIn(lock(wide), "run-2"), /on hold: incident 42/);
      await releaseHolds(lock(narrow).hold, [incident]);
      await (await takeIn(lock(wide), "run-2")).release();
    });

    it("pass on a stop request, and its answer", async () => {
      const running = await takeIn(lock(wide), "run-1");
      const releasing = once(running.ended, "abort").then(() => running.release());
      const [held] = await holdersOf(lock(narrow), realClock);
      const { outcome } = await stopHolder({ store: held!.store, clock: realClock, by: "kim" });
      await releasing;
      assert.equal(outcome.code, "stopped");
    });

    it("stay with a campaign between its runs", async () => {
      const store = lock(wide);
      const named = { kind: "gate", run: "gate-1", folder: "/runs", environment: wide } as const;
      const gate = await takeCampaignLock({ ...named, store, clock: realClock, words });
      await (await takeIn(store, "run-1", { campaign: "gate-1" })).release();
      await assert.rejects(takeIn(lock(narrow), "run-2"), /gate-1/);
      await gate.release();
      await (await takeIn(lock(narrow), "run-2")).release();
    });

    it("still see a hold and a dead run that 0.5 kept under the name, and can release both", async () => {
      await addHold(former().hold, incident);
      await assert.rejects(takeIn(lock({ aws }), "run-2"), /on hold: incident 42/);
      await releaseHolds(lock({ aws }).hold, [incident]);
      await leaveDeadRun(former());
      assert.partialDeepStrictEqual((await lockStanding(lock({ aws }), realClock)).left, [{ code: "no-journal" }]);
      await assert.rejects(takeIn(lock({ aws }), "run-2"), /run-1/);
      await (await takeIn(lock({ aws }), "sweep-1", { restoring: true })).release(true);
      assert.equal(await former().read(), undefined);
      await (await takeIn(lock({ aws }), "run-2")).release();
    });
  });

describe("the default lock", () => {
  const cluster = { kubeconfig: "/k", context: "c" };
  const leasesOf = (keys: object): string[] => lockLeases(parse(keys)).map(({ namespace }) => namespace);

  it("has a Lease for the cluster and for each listed namespace, but only the latter with namespaceUid", () => {
    assert.deepEqual(leasesOf({ kubernetes: cluster }), ["default"]);
    const listing = { ...cluster, namespaces: ["shop", "bank"] };
    assert.deepEqual(leasesOf({ kubernetes: listing }), ["default", "bank", "shop"]);
    assert.deepEqual(leasesOf({ kubernetes: { ...listing, namespaceUid: "u" } }), ["bank", "shop"]);
  });

  it("needs no Lease in a lab, or if the file chooses a place", () => {
    for (const keys of [{ enter: { pid: 1, startTime: 1 } }, { store: "/mnt/team" }, { lock: { file: "/lock" } }])
      assert.deepEqual(leasesOf({ kubernetes: cluster, ...keys }), []);
  });

  it("is on the same machine, in whichever order a file lists them", () => {
    const machines = machinesAt("10.0.0.2", "10.0.0.1");
    for (const listed of [machines, machines.toReversed()])
      assert.equal(lockHost(parse({ machines: listed, reach: { ssh: {} } }))?.host, "m1");
  });
});
