import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { realClock } from "../../../runner/core/index.ts";
import { FailedKeys } from "../../../runner/execution/traffic/failed-keys.ts";
import { repeatedKeys } from "../../../runner/platform/index.ts";

describe("the failed keys of a probe", () => {
  it("are at most three at a time, however many different keys fail", async () => {
    const keys = new FailedKeys({ ...repeatedKeys, perSecond: 1_000, timeoutMs: 1_000, clock: realClock });
    const followed = new Set<number>();
    for (let ms = 0; ms < 200_000; ms++) {
      keys.settled(ms % 2 === 0 ? "5xx" : "ok", ms, ms + 1, async () => (followed.add(ms), "failed"));
      keys.takeTurn(ms);
      if (ms % 100 === 0) await nextTurn();
    }
    assert.deepEqual([...followed], [0, 2, 4]);
  });
});
