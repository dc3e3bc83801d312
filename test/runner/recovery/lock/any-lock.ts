import assert from "node:assert/strict";
import { realClock } from "../../../../runner/core/index.ts";
import {
  addHold,
  allPlacesOf,
  releaseHolds,
  separate,
  type Lock,
  type LockStore,
} from "../../../../runner/recovery/index.ts";
import { all } from "../../../e2e/sample.ts";
import { afterTest, tempFolder } from "../../../scratch.ts";
import { describeHolders, takeIn } from "./any-store.ts";
import { lockOf, newMachine, race, stalled, startContender, type Contender } from "./contenders.ts";

const [processes, rounds] = all ? [12, 30] : [3, 3];
const contenders: Contender[] = [];
const incident = { reason: "incident 42", by: "ada@ops-1", since: "2026-12-01T10:00:00.000Z" };

/**
 * The contract of all locks.
 *
 * @param newKeys those of an environment file, with a lock that nobody has used; none for the default lock
 */
export function describeLock(name: string, newKeys: () => object | Promise<object>): void {
  describe(`the lock of an environment, ${name}`, function () {
    this.timeout(all ? "10m" : "2m");
    let keys: object;
    let here: NodeJS.ProcessEnv;
    let store: LockStore;
    /** Only the default lock needs its users on one machine. Elsewhere, that would hide a second holder. */
    const elsewhere = (): NodeJS.ProcessEnv => (Object.keys(keys).length === 0 ? here : newMachine());
    /** One by one: a dozen logins at once take a busy machine longer than a store may. */
    const others = async (count: number): Promise<Contender[]> => {
      const some = contenders.slice(0, count);
      for (const tell of some) assert.equal(await tell({ do: "open", keys, variables: elsewhere() }), "done");
      return some;
    };
    before(() => {
      while (contenders.length < processes) contenders.push(startContender());
      // They end with the file, and a parallel worker keeps this module for its next one.
      afterTest(() => contenders.splice(0));
    });
    beforeEach(async () => {
      [keys, here] = [await newKeys(), newMachine()];
      store = lockOf(keys, here);
      for (const place of [store, ...allPlacesOf(store)]) Object.assign(place, { lookEveryMs: 100 });
    });

    describeHolders(() => store);

    it(`goes to exactly one of ${processes} processes that start at once, ${rounds} times over`, async () => {
      await race(await others(processes), rounds);
    });

    it("loses none of the changes that they make at once", async () => {
      const at = new Date(realClock.wall()).toISOString();
      const record = { run: "r", environment: "staging", host: "h", pid: 1, since: at, renewed: at, folder: "/" };
      await store.change(() => ({ ...record, lastsMs: 1 }));
      const writers = await others(processes);
      for (let round = 0; round < rounds; round += 1)
        for (const answer of await Promise.all(writers.map((tell) => tell({ do: "count" }))))
          assert.equal(answer, "done");
      assert.equal((await store.read())?.lastsMs, 1 + processes * rounds);
    });

    it("refuses a process that stalls while it takes the lock, if another is quicker", async () => {
      const [slow] = await others(1);
      let lock: Lock | undefined;
      assert.equal(await stalled(slow!, "take", async () => (lock = await takeIn(store, "quick"))), "refused");
      assert.equal((await store.read())?.run, "quick");
      await lock!.release();
    });

    it("keeps a stop request that comes while its holder stalls in a renewal, which then reports it", async () => {
      const [slow] = await others(1);
      await slow!({ do: "take" });
      const stop = { by: "kim@desk", at: "now" };
      const ask = () => store.change((held) => ({ ...held!, stop }));
      assert.equal(await stalled(slow!, "renew", ask), "firedrill stop, by kim@desk");
      assert.deepEqual((await store.read())?.stop, stop);
      await slow!({ do: "release" });
    });

    it("tells a holder that stalls in a renewal that it has lost the lock, and stays with the next", async () => {
      const [slow] = await others(1);
      await slow!({ do: "take" });
      const takeOver = () => store.change((held) => ({ ...held!, run: "next" }));
      assert.match(await stalled(slow!, "renew", takeOver), /was taken from this run/);
      await slow!({ do: "release" });
      assert.equal((await store.read())?.run, "next");
    });

    it("keeps the holds that several people set at once, and releases each by itself", async () => {
      const holds = ["ada", "kim", "lee", "sam"].map((by) => ({ ...incident, by }));
      const holders = async () => separate(await store.hold.read()).map(({ by }) => by);
      await Promise.all(holds.map((one) => addHold(lockOf(keys, elsewhere()).hold, one)));
      assert.deepEqual((await holders()).toSorted(), ["ada", "kim", "lee", "sam"]);
      await Promise.all(holds.slice(1).map((one) => releaseHolds(lockOf(keys, elsewhere()).hold, [one])));
      assert.deepEqual(await holders(), ["ada"]);
    });

    it("honours a hold that was set under another lock, until that is released", async () => {
      const formers = [{ lock: { file: `${tempFolder()}/lock` } }, { store: tempFolder() }, { lock: undefined }];
      for (const former of formers) {
        const then = { ...keys, store: undefined, lock: undefined, ...former };
        await addHold(lockOf(then, here).hold, incident);
        await assert.rejects(takeIn(store, "run-1"), /on hold: incident 42/);
        await releaseHolds(store.hold, [incident]);
        await (await takeIn(store, "run-1")).release();
      }
    });

    it("passes its hold on to another lock, unless a colleague has released it", async () => {
      const next = () => lockOf({ ...keys, lock: { file: `${tempFolder()}/lock` } }, here);
      await addHold(store.hold, incident);
      await assert.rejects(takeIn(next(), "run-1"), /on hold: incident 42 .*under another lock/);
      await releaseHolds(lockOf(keys, elsewhere()).hold, [incident]);
      await (await takeIn(store, "run-1")).release();
      await (await takeIn(next(), "run-2")).release();
    });
  });
}
