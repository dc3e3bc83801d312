import assert from "node:assert/strict";
import { join } from "node:path";
import { ExpectedError, messageOf, Refused } from "../../../runner/core/index.ts";
import { folderStore } from "../../../runner/platform/folder-store.ts";
import { objectLockStore } from "../../../runner/recovery/lock/object-store.ts";
import type { LockStore } from "../../../runner/recovery/lock/record.ts";
import { fileStore } from "../../../runner/recovery/lock/file-store.ts";
import { releaseUntilDone, undoUntilDone, type UndoLoopInput } from "../../../runner/recovery/watchdog/undo-loop.ts";
import { put, tempFolder } from "../../scratch.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("a watchdog that can't start to undo", () => {
  const minuteMs = 60_000;
  const scenario = { faults: [], recovery: { timeout: minuteMs } };
  const started = { type: "run.started", t: 0, run: "run-1", scenario, environment: {} };

  /** @returns the minutes at which somebody was notified, each with the reason */
  async function noticesOf(failure: Error, forMs: number, more: Partial<UndoLoopInput> = {}): Promise<string[]> {
    const folder = tempFolder();
    const entries = [started, { type: "fault.intent", t: 1, fault: "away", targets: [], undo: {} }];
    put(folder, "journal.ndjson", entries.map((entry) => `${JSON.stringify(entry)}\n`).join(""));
    // The journal is a real file, so time only passes in the pauses.
    let nowMs = 0;
    const clock = { ...simulatedClock(), now: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) };
    const notices: string[] = [];
    await undoUntilDone({
      clock,
      locate: async () => folder,
      requirePlatform() {},
      isAbandoned: () => false,
      cleanUp: () => (nowMs < forMs ? Promise.reject(failure) : Promise.resolve(true)),
      onError() {},
      notifyStuck: async (error) => void notices.push(`${Math.floor(nowMs / minuteMs)}: ${messageOf(error)}`),
      ...more,
    });
    return notices;
  }

  it("notifies within seconds and then hourly, but not for a single failure", async () => {
    const failure = new ExpectedError("no kubeconfig");
    assert.deepEqual(await noticesOf(failure, 90 * minuteMs), ["0: no kubeconfig", "61: no kubeconfig"]);
    assert.deepEqual(await noticesOf(failure, 1), []);
  });

  it("gives whoever else holds the lock five minutes", async () => {
    assert.deepEqual(await noticesOf(new Refused(["busy"]), 4 * minuteMs), []);
    assert.deepEqual(await noticesOf(new Refused(["busy"]), 10 * minuteMs), ["5: refused: busy"]);
  });

  it("gives up after six hours, but only if no fault is left", async () => {
    const failure = new ExpectedError("no route");
    assert.equal((await noticesOf(failure, 7 * 60 * minuteMs)).length, 7);
    const folder = tempFolder();
    put(folder, "journal.ndjson", `${JSON.stringify(started)}\n`);
    const undone = { locate: async () => folder };
    await noticesOf(failure, 5 * 60 * minuteMs, undone);
    await assert.rejects(noticesOf(failure, 7 * 60 * minuteMs, undone), /no fault is left.*firedrill recover/);
  });

  it("gives up as soon as its records are deleted, but only if no fault is left", async () => {
    const [failure, isAbandoned] = [new ExpectedError("no route"), () => true];
    assert.equal((await noticesOf(failure, 90 * minuteMs, { isAbandoned })).length, 2);
    const folder = tempFolder();
    put(folder, "journal.ndjson", `${JSON.stringify(started)}\n`);
    await assert.rejects(noticesOf(failure, 2_000, { locate: async () => folder, isAbandoned }), /no fault is left/);
  });

  it("notifies and exits with 6 if no journal is left", async () => {
    let notices = 0;
    const more = { locate: async () => undefined, notifyStuck: async () => void (notices += 1) };
    await assert.rejects(noticesOf(new Error(), 0, more), { exitCode: 6 });
    assert.equal(notices, 1);
  });
});

describe("a watchdog that only has a lock left to release", () => {
  let nowMs = 0;
  beforeEach(() => void (nowMs = 0));
  // The stores are real files, so time only passes in the pauses.
  const clock = { ...simulatedClock(), now: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) };
  const lifetime = { clock, requirePlatform() {}, isAbandoned: () => false };
  const down = { change: () => Promise.reject(new ExpectedError("no route")) } as unknown as LockStore;

  it("ends at once if the lock file was deleted with its folder", async () => {
    await releaseUntilDone(fileStore(join(tempFolder(), "deleted/lock"), clock), "run-1", lifetime);
    assert.equal(nowMs, 0);
  });

  it("ends after a minute if the store was deleted", async () => {
    const store = objectLockStore(folderStore(join(tempFolder(), "deleted"), clock), "staging", clock);
    await releaseUntilDone(store, "run-1", lifetime);
    assert.equal(nowMs, 63_000);
  });

  it("waits six hours for a store that is down", async () => {
    await assert.rejects(releaseUntilDone(down, "run-1", lifetime), /could not be released: no route/);
    assert.equal(nowMs, 6 * 3_600_000 + 1_000);
  });

  it("stops waiting within a second if its records are deleted", async () => {
    await assert.rejects(releaseUntilDone(down, "run-1", { ...lifetime, isAbandoned: () => nowMs > 600_000 }));
    assert.equal(nowMs, 601_000);
  });

  it("stops waiting within a second if its lab ends", async () => {
    const requirePlatform = (): void => assert.ok(nowMs <= 600_000, "the lab has ended");
    await assert.rejects(releaseUntilDone(down, "run-1", { ...lifetime, requirePlatform }), /the lab has ended/);
    assert.equal(nowMs, 601_000);
  });

  it("is not held up for ever by a store that never answers", async () => {
    const simulated = simulatedClock();
    const hanging = { where: "the lock", change: () => new Promise(() => {}) } as unknown as LockStore;
    const releasing = releaseUntilDone(hanging, "run-1", { ...lifetime, clock: simulated, isAbandoned: () => true });
    await assert.rejects(simulated.until(releasing), /could not be released: .*the lock/);
  });
});
