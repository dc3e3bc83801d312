import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { remarkInWords } from "../../../../reports/words/left-runs.ts";
import { realClock, type Clock } from "../../../../runner/core/clock.ts";
import {
  addHold,
  fileStore,
  lockStanding,
  releaseHolds,
  type LockRecord,
  type LockStore,
} from "../../../../runner/recovery/index.ts";
import { noHold, takeIn } from "./any-store.ts";
import { lockOf } from "./contenders.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { scratchFolder } from "../../scratch.ts";
import { eventually } from "../../../eventually.ts";

function memoryStore(): LockStore {
  let record: LockRecord | undefined;
  return {
    where: "lock x",
    lookEveryMs: 5,
    hold: noHold,
    read: async () => record,
    change: async (decide) => (record = decide(record)),
  };
}
const gone = (): Promise<never> => Promise.reject(new Error("gone"));

describe("the lock of an environment", () => {
  it("is renewed while held, and not lost while it can't be read", async () => {
    const memory = memoryStore();
    const store = { ...memory };
    const notes: string[] = [];
    let aheadMs = 0;
    const clock: Clock = { ...realClock, wall: () => realClock.wall() + aheadMs };
    const lock = await takeIn(store, "run-1", { clock, note: (fact) => notes.push(remarkInWords(fact)) });
    const first = (await memory.read())!.renewed;
    store.read = gone;
    await eventually("the first note", () => notes.length === 1);
    aheadMs = 11_000;
    store.read = memory.read;
    await eventually(
      "a second note, and a renewal",
      async () => notes.length >= 2 && (await memory.read())!.renewed !== first,
    );
    assert.deepEqual(notes, ["the lock can't be read (lock x): gone", "the lock can be read again (lock x)"]);
    assert.ok(!lock.ended.aborted);
    await lock.release();
    assert.equal(await memory.read(), undefined);
  });

  for (const broken of ["read", "change"] as const) {
    it(`ends its run on a hold, even while every ${broken} of the lock fails`, async () => {
      const store = memoryStore();
      const lock = await takeIn(store, "run-1", { renewEveryMs: 0 });
      Object.assign(store, { [broken]: gone, hold: { read: async () => ({ reason: "incident 42", by: "ada" }) } });
      await eventually("the lock to end", () => lock.ended.aborted);
      await lock.release();
      assert.match(String(lock.ended.reason), /on hold: incident 42/);
    });
  }

  for (const [place, fault, isRefused] of [
    [{}, "first", true],
    [{}, "second", true],
    [{ isOnPlatform: true }, "first", true],
    [{ isOnPlatform: true }, "second", false],
  ] as const)
    it(`${isRefused ? "refuses" : "allows"} a ${fault} fault if it can't be renewed ${"isOnPlatform" in place ? "on" : "off"} the platform`, async () => {
      const clock = simulatedClock();
      const store = { ...memoryStore(), ...place, lookEveryMs: 1_000 };
      const lock = await takeIn(store, "run-1", { clock });
      store.change = gone;
      const renewing = clock.until(lock.renew(new AbortController().signal, fault === "second"));
      await (isRefused ? assert.rejects(renewing, /can't be renewed, so no further fault .*gone/) : renewing);
    });

  it("blocks other runs between undo attempts, but can be taken over for an undo", async () => {
    const store = memoryStore();
    const undo = () => takeIn(store, "broken", { restoring: true, undoing: true });
    await (await takeIn(store, "broken")).leave();
    await assert.rejects(
      takeIn(store, "other"),
      /refused: the faults of run broken in environment staging have not been undone \(lock x\); undo them: firedrill recover \/runs\/broken/,
    );
    const undoing = await undo();
    await assert.rejects(takeIn(store, "other"), /the faults of run broken .* are being undone by process \d+ on /);
    await undoing.leave();
    assert.equal((await store.read())!.undoing, undefined);
    await (await undo()).release();
    assert.equal(await store.read(), undefined);
  });

  it("is taken over if a crash left it half-written", async () => {
    const path = join(scratchFolder(), "lock");
    await writeFile(path, '{"run":"de');
    const lock = await takeIn(fileStore(path, realClock), "run-2");
    assert.equal((JSON.parse(await readFile(path, "utf8")) as LockRecord).run, "run-2");
    await lock.release();
  });

  for (const [what, text] of [
    ["notes", "buy milk"],
    ["data", '{"run":{"of":"the mill"}}'],
    ["a longer list", "[]"],
    ["a word", "null"],
  ] as const) {
    it(`in a file with ${what} of somebody else's is refused, and the file left as it is`, async () => {
      const path = join(scratchFolder(), "notes");
      await writeFile(path, text);
      const store = fileStore(path, realClock);
      await assert.rejects(takeIn(store, "run-1"), /notes is not a firedrill lock file: use another file/);
      assert.equal(await readFile(path, "utf8"), text);
    });
  }

  it("fails closed if it can't be created", async () => {
    const store = fileStore("/no/such/folder/lock", realClock);
    await assert.rejects(takeIn(store, "run-1"), /the lock .* can't be taken: ENOENT/);
    await assert.rejects(lockStanding(store, realClock), /can't be taken/);
  });

  it("in a file honours, on any machine, a hold in the store that used to keep it, but doesn't need that store", async () => {
    const [store, hold] = [scratchFolder(), { reason: "incident 42", by: "ada" }];
    const lock = { file: join(scratchFolder(), "lock") };
    await addHold(lockOf({ store }).hold, hold);
    await assert.rejects(takeIn(lockOf({ store, lock }), "run-1"), /on hold: incident 42/);
    await (await takeIn(lockOf({ store: join(store, "not mounted"), lock }), "run-1")).release();
    await releaseHolds(lockOf({ store, lock }).hold, [hold]);
    assert.equal(await lockOf({ store }).hold.read(), undefined);
  });
});
