import assert from "node:assert/strict";
import { scheduleOnceRead } from "../../../runner/core/clock.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("a deadline", () => {
  it("fires on time", async () => {
    const clock = simulatedClock();
    const startMs = clock.now();
    let calledMs: number | undefined;
    scheduleOnceRead(clock, startMs + 100, () => (calledMs = clock.now()));
    await clock.advance(1000);
    assert.equal(calledMs, startMs + 100);
  });

  it("lets pending input be read first after a stall", async () => {
    const clock = simulatedClock();
    const order: string[] = [];
    scheduleOnceRead(clock, clock.now() + 100, () => order.push("deadline"));
    clock.schedule(clock.now() + 200, () => order.push("answer"));
    clock.standStill(5000);
    await clock.advance(100);
    assert.deepEqual(order, ["answer", "deadline"]);
  });

  it("can be cancelled, even between the two steps", async () => {
    const clock = simulatedClock();
    const takeBack = scheduleOnceRead(clock, clock.now() + 100, () => assert.fail("called"));
    clock.schedule(clock.now() + 200, takeBack);
    clock.standStill(5000);
    await clock.advance(100);
  });
});
