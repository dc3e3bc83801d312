import assert from "node:assert/strict";
import { takeLock } from "../../../../runner/recovery/lock/lock.ts";
import type { LockRecord, LockStore } from "../../../../runner/recovery/lock/record.ts";
import { simulatedClock } from "../../simulated-clock.ts";

describe("the lock of an environment in which something is not undone", () => {
  const clock = simulatedClock();
  let held: LockRecord | undefined;
  const store: LockStore = {
    where: "lock x",
    lookEveryMs: 500,
    read: async () => held,
    change: async (decide) => (held = decide(held)),
    readHold: async () => undefined,
    setHold: async () => {},
  };
  const take = (run: string, more = {}) =>
    clock.until(takeLock({ environment: { name: "staging" }, store, run, folder: `/runs/${run}`, clock, ...more }));

  it("keeps other runs out between two attempts, and lets whoever undoes it take over", async () => {
    const run = await take("broken");
    await clock.until(run.leave());
    await assert.rejects(
      take("other"),
      /refused: what run broken broke in environment staging has not been undone \(lock x\); undo it: firedrill recover \/runs\/broken/,
    );
    const undoing = await take("broken", { restoring: true, undoing: true });
    await assert.rejects(
      take("other"),
      /refused: what run broken broke in environment staging is being undone by process \d+ on /,
    );
    await clock.until(undoing.leave());
    assert.equal(held?.undoing, undefined);
    await clock.until((await take("broken", { restoring: true, undoing: true })).release());
    assert.equal(held, undefined);
    await clock.until((await take("other")).release());
  });
});
