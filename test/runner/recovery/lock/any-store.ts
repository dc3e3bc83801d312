import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { hostname } from "node:os";
import { join } from "node:path";
import { recoveryWords as words } from "../../../../reports/words/left-runs.ts";
import { realClock, type Clock } from "../../../../runner/core/clock.ts";
import {
  addHold,
  allPlacesOf,
  breakLock,
  brokenBy,
  freeDeadLock,
  lockStanding,
  releaseHolds,
  stopHolder,
  takeCampaignLock,
  takeLock,
  untaggedBy,
  type Lock,
  type LockRecord,
  type LockStore,
} from "../../../../runner/recovery/index.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { writeDeadRun } from "../dead-run.ts";
import { scratchFolder } from "../../scratch.ts";
import { eventually, patiently } from "../../../eventually.ts";

const deadPid = (): number => spawnSync("true").pid;

/** Real time, with a wall clock that can be ahead. */
export function shifted(aheadMs: number): Clock {
  return { ...realClock, wall: () => realClock.wall() + aheadMs };
}

type More = Partial<Parameters<typeof takeLock>[0]>;

export function takeIn(store: LockStore, run: string, more?: More): Promise<Lock> {
  return takeLock({
    environment: sampleEnvironment(),
    store,
    run,
    folder: `/runs/${run}`,
    clock: realClock,
    words,
    ...more,
  });
}

/** A hold for a store that is only made for one test. */
export const noHold: LockStore["hold"] = { read: async () => undefined, change: async () => undefined };

/** The part of the contract in `any-lock.ts` that one process can show. */
export function describeHolders(current: () => LockStore): void {
  describe("among its holders", () => {
    let store: LockStore;
    const notes: string[] = [];
    const take = (run: string, more?: More): Promise<Lock> =>
      takeIn(store, run, { note: (fact) => notes.push(words.remark(fact)), ...more });
    const leftBy = async (record: Partial<LockRecord>): Promise<void> => {
      const at = new Date(realClock.wall()).toISOString();
      const whole = {
        run: "run-1",
        environment: "staging",
        host: hostname(),
        pid: deadPid(),
        since: at,
        renewed: at,
        lastsMs: 60_000,
        folder: import.meta.dirname,
      };
      await store.change(() => ({ ...whole, ...record }));
    };
    const longAgo = new Date(realClock.wall() - 61_000).toISOString();
    beforeEach(() => {
      notes.length = 0;
      store = current();
    });

    it("on hold, stops the current run and blocks new ones, but never an undo", async () => {
      const hold = { reason: "incident 42", by: "ada@ops-1", since: "2026-12-01T10:00:00.000Z" };
      const lock = await take("run-1");
      await addHold(store.hold, hold);
      if (!lock.ended.aborted) await once(lock.ended, "abort");
      assert.equal(
        (lock.ended.reason as Error).message,
        "the environment was put on hold: incident 42 (by ada@ops-1, since 2026-12-01T10:00:00.000Z)",
      );
      await lock.release();
      await assert.rejects(take("run-2"), {
        exitCode: 3,
        message: /on hold: incident 42 \(by ada@ops-1, .*firedrill stop --release$/,
      });
      assert.match((await lockStanding(store, realClock)).onHold!, /incident 42/);

      await (await take("run-1", { restoring: true, undoing: true })).release();
      assert.deepEqual([await store.read(), await store.hold.read()], [undefined, hold]);
      await releaseHolds(store.hold, [hold]);
      await (await take("run-2")).release();
    });

    it("is released if a hold is set just as it is taken", async () => {
      const change: LockStore["change"] = async (decide) => (
        await addHold(store.hold, { reason: "just now", by: "ada" }),
        store.change(decide)
      );
      await assert.rejects(takeIn({ ...allPlacesOf(store)[0]!, change }, "run-1"), /on hold: just now/);
      assert.equal(await store.read(), undefined);
    });

    it("allows only an undo if the hold can't be read", async () => {
      const blind = {
        ...allPlacesOf(store)[0]!,
        hold: { ...noHold, read: () => Promise.reject(new Error("no answer")) },
      };
      await assert.rejects(takeIn(blind, "run-1"), /no answer/);
      await (await takeIn(blind, "run-1", { restoring: true })).release();
    });

    it("blocks a second run, names its holder, and is free afterwards", async () => {
      const lock = await take("run-1");
      await assert.rejects(take("run-2"), {
        exitCode: 3,
        message: new RegExp(
          `refused: run run-1 \\(process ${process.pid} on ${hostname()}, since .*\\) is in progress in environment staging.*firedrill stop`,
        ),
      });
      await lock.release();
      assert.equal(await store.read(), undefined);
      await (await take("run-2")).release();
      assert.deepEqual(notes, []);
    });

    it("outlives a dead run, says how to recover it, and expires", async () => {
      await leftBy({});
      await assert.rejects(
        take("run-2"),
        /run run-1 died holding the lock of environment staging .* expires at .*; undo what it may have left: firedrill recover \/\S+\/lock$/,
      );
      await leftBy({ folder: "/runs/run-1" });
      await assert.rejects(
        take("run-2"),
        /died holding .*; \/runs\/run-1 is missing: either the run had not started, or its journal was deleted; undo what it may have left: firedrill recover \/runs\/run-1; if that finds no copy of the journal: firedrill recover --sweep --env <file>$/,
      );
      await leftBy({ folder: "/runs/run-1", leavesNothing: true });
      await assert.rejects(
        take("run-2"),
        /died holding .* expires at \S+; it had not started, so it injected no fault$/,
      );
      await (await take("run-2", { clock: shifted(61_000) })).release();
    });

    it("of a dead run is never taken over while it left something broken, wherever its journal is", async () => {
      const out = scratchFolder();
      await leftBy({ folder: await writeDeadRun(join(out, "run-1"), { faults: ["f"] }), renewed: longAgo });
      await assert.rejects(take("run-2"), {
        exitCode: 3,
        message: `refused: run run-1 did not undo fault f; recover with: firedrill recover run-1 --out ${out}`,
      });
      assert.deepEqual((await lockStanding(store, realClock)).left.map(words.obstacle), [
        `run run-1 did not undo fault f; recover with: firedrill recover run-1 --out ${out}`,
      ]);
      await leftBy({
        folder: await writeDeadRun(join(out, "later", "run-1"), { faults: ["f"], undone: ["f"] }),
        renewed: longAgo,
      });
      assert.deepEqual((await lockStanding(store, realClock)).left, []);
      await (await take("run-2")).release();
    });

    for (const [where, record] of [
      ["on another machine", { host: "elsewhere" }],
      ["removed", { folder: "/runs/run-1" }],
    ] as const) {
      it(`of a dead run whose journal is ${where} is taken over only if it says that nothing was broken`, async () => {
        await leftBy({ ...record, renewed: longAgo });
        assert.match(
          (await lockStanding(store, realClock)).left.map(words.obstacle).join(),
          /^run run-1 died on \S+ holding .* no way to tell from here.* firedrill recover --sweep --env <file>; .* --break-lock run-1$/,
        );
        await leftBy({ ...record, renewed: longAgo, leavesNothing: true });
        assert.deepEqual((await lockStanding(store, realClock)).left, []);
      });
    }

    it("records from when its run may leave something broken", async () => {
      const lock = await take("run-1");
      assert.equal((await store.read())?.leavesNothing, true);
      await lock.mayBreak();
      assert.equal((await store.read())?.leavesNothing, undefined);
      await leftBy({ run: "run-2", pid: process.pid });
      await assert.rejects(lock.mayBreak(), /was taken from this run/);
      await lock.release();
    });

    it("lists what a sweep may not find, during recovery too, until it is undone", async () => {
      const untagged = [{ fault: "power", byHand: "./power.sh on" }];
      const lock = await take("run-1");
      await lock.mayBreak(untagged);
      await lock.leave();
      assert.deepEqual((await store.read())?.untagged, untagged);
      const recovering = await take("run-1", { restoring: true, undoing: true });
      assert.deepEqual((await store.read())?.untagged, untagged);
      await recovering.leave();
      await (await take("sweep", { restoring: true })).release();
      assert.deepEqual(
        untaggedBy((await store.read())!).map(({ run, fault }) => [run, fault]),
        [["run-1", "power"]],
      );
      await (await take("sweep", { restoring: true })).release(true);
      assert.equal(await store.read(), undefined);
    });

    it("can be inspected without being taken", async () => {
      assert.deepEqual(await lockStanding(store, realClock), { left: [] });
      assert.equal(await store.read(), undefined);
      const lock = await take("run-1");
      const { left, busy } = await lockStanding(store, realClock);
      assert.deepEqual(left, []);
      assert.match(words.obstacle(busy!), /run-1 .* one drill at a time .*end it with: firedrill stop$/);
      assert.equal((await store.read())!.run, "run-1");
      await lock.release();
    });

    it("names the runs that broke something, during recovery too", async () => {
      const dead = async (): Promise<string[]> => brokenBy((await store.read())!).map(({ run }) => run);
      const lock = await take("run-1");
      assert.deepEqual(await dead(), []);
      await lock.mayBreak();
      assert.deepEqual(await dead(), ["run-1"]);
      await lock.leave();
      const recovering = await take("run-2", { restoring: true, undoing: true });
      assert.deepEqual(await dead(), ["run-2", "run-1"]);
      await recovering.release();
    });

    it("returns to the dead run that it was taken from, unless everything was undone", async () => {
      await leftBy({});
      const dead = await store.read();
      await (await take("run-0", { restoring: true })).release();
      assert.deepEqual(await store.read(), dead);
      await (await take("sweep", { restoring: true })).release(true);
      assert.equal(await store.read(), undefined);
    });

    it("of a dead run is taken over for its recovery", async () => {
      await leftBy({});
      await (await take("run-1", { restoring: true })).release();
      assert.equal(await store.read(), undefined);
    });

    it("of a live run is never taken over, for any purpose or at any age", async () => {
      await leftBy({ pid: process.pid, renewed: longAgo });
      await assert.rejects(take("run-1", { restoring: true }), /is in progress/);
      await assert.rejects(breakLock(store, "run-1", realClock, words), /is in progress/);
      await freeDeadLock(store, "run-1", realClock);
      assert.equal((await store.read())?.run, "run-1");
    });

    it("of another machine is free only once it expires without renewal", async () => {
      await leftBy({ host: "elsewhere" });
      await assert.rejects(take("run-2"), /run run-1 \(process \d+ on elsewhere/);
      await leftBy({ host: "elsewhere", renewed: longAgo });
      // Its clock is a minute behind ours: it still renews.
      const taking = take("run-2");
      const refused = assert.rejects(taking, /its clock and this one are 6\d s apart/);
      for (let ago = 60_490, done = false; !done; ago -= 10) {
        await leftBy({ host: "elsewhere", renewed: new Date(realClock.wall() - ago).toISOString() });
        done = await Promise.race([refused.then(() => true), realClock.sleep(300).then(() => false)]);
      }
    });

    it("passes a stop request to a run and its campaign, and their answer back", async () => {
      const gate = await takeCampaignLock({
        kind: "gate",
        run: "gate-1",
        environment: sampleEnvironment(),
        store,
        folder: "/runs",
        clock: realClock,
        words,
      });
      const lock = await take("run-1", { campaign: "gate-1" });
      const stop = async () => (await stopHolder({ store, by: "kim@desk", clock: realClock })).outcome.code;
      const stopping = stop();
      await eventually("both locks to end", () => lock.ended.aborted && gate.ended.aborted, patiently);
      assert.match(String(lock.ended.reason), /firedrill stop, by kim@desk/);
      await lock.release();
      await gate.release();
      assert.deepEqual([await stopping, await stop(), await store.read()], ["stopped", "nothing", undefined]);
    });

    it("stops the run if it is removed, and stays with its new holder", async () => {
      const lock = await take("run-1");
      await leftBy({ run: "run-2", pid: process.pid });
      await aborted(lock);
      assert.match(String(lock.ended.reason), /taken from this run .* now held by run run-2/);
      await lock.release();
      assert.equal((await store.read())?.run, "run-2");
    });

    it("is broken for the named run, if that is dead", async () => {
      await assert.rejects(breakLock(store, "run-1", realClock, words), /nobody holds/);
      await leftBy({});
      await assert.rejects(breakLock(store, "run-2", realClock, words), /held by run run-1, not by run-2/);
      await breakLock(store, "run-1", realClock, words);
      assert.equal(await store.read(), undefined);
    });

    it("of a dead run that left nothing is released", async () => {
      await leftBy({});
      await freeDeadLock(store, "run-2", realClock);
      assert.equal((await store.read())?.run, "run-1");
      await freeDeadLock(store, "run-1", realClock);
      assert.equal(await store.read(), undefined);
    });
  });
}

async function aborted({ ended }: Lock): Promise<void> {
  await eventually("the lock to end", () => ended.aborted, patiently);
}
