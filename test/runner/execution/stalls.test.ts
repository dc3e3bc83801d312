import assert from "node:assert/strict";
import { watchForStalls } from "../../../runner/execution/inject.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("a process that stands still", () => {
  it("knows of it whichever of its timers comes first, and not of what was before it looked", async () => {
    const clock = simulatedClock();
    const stalls = watchForStalls(clock);
    await clock.advance(10_000);
    const lookedMs = clock.now();
    clock.standStill(1_000);
    assert.equal(stalls.since(lookedMs), false, "a busy machine is late by so much");
    clock.standStill(5_000);
    assert.equal(stalls.since(lookedMs), true);
    await clock.advance(1_000);
    assert.equal(stalls.since(lookedMs), true);
    assert.equal(stalls.since(clock.now()), false);
    stalls.end();
  });
});
