import assert from "node:assert/strict";
import { join } from "node:path";
import { ExpectedError, messageOf, Refused } from "../../../runner/core/index.ts";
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

  it("notifies and exits with 6 if no journal is left", async () => {
    let notices = 0;
    const more = { locate: async () => undefined, notifyStuck: async () => void (notices += 1) };
    await assert.rejects(noticesOf(new Error(), 0, more), { exitCode: 6 });
    assert.equal(notices, 1);
  });
});

describe("a watchdog whose lock file was deleted with its folder", () => {
  it("ends at once", async () => {
    const clock = { ...simulatedClock(), sleep: () => assert.fail("it waits for the folder") };
    await releaseUntilDone(fileStore(join(tempFolder(), "deleted/lock"), clock), "run-1", clock);
  });
});
