import assert from "node:assert/strict";
import fc from "fast-check";
import { arrivalsAt, startOpenLoop } from "../../../../runner/execution/traffic/open-loop.ts";
import { valueOfWindow, type RequestWindow, type Sender } from "../../../../runner/platform/http/request.ts";
import type { Outage } from "../../../../runner/judging/judged-run.ts";
import { findRequestOutages } from "../../../../runner/judging/traffic/window.ts";
import { simulatedClock } from "../../simulated-clock.ts";

interface World {
  readonly fromMs: number;
  readonly forMs: number;
  /** What becomes of requests meanwhile; those that wait are answered when it is back. */
  readonly requests: "are refused" | "are lost" | "wait";
  readonly rate: number;
  readonly latenciesMs: readonly number[];
  /**
   * The harness stands still so long before the service comes to be down: requests that were due before meet that, too.
   */
  readonly stillMs?: number;
  /** Then again, for so long, so long before the service is back. */
  readonly stillAgain?: { readonly forMs: number; readonly beforeMs: number };
}

const timeoutMs = 250;
const runsMs = 2_600;

/** A service that is down for a while, as its requests reach it: half of a latency after they were sent. */
async function windowsOf({
  fromMs,
  forMs,
  requests,
  rate,
  latenciesMs,
  stillMs = 0,
  stillAgain,
}: World): Promise<RequestWindow[]> {
  const clock = simulatedClock(0);
  const windows: RequestWindow[] = [];
  let sent = 0;
  const sender: Sender = {
    send(done) {
      const latencyMs = latenciesMs[sent++ % latenciesMs.length]!;
      const reachedMs = clock.now() + latencyMs / 2;
      const isDown = reachedMs >= fromMs && reachedMs < fromMs + forMs;
      if (isDown && requests === "are lost") return () => {};
      if (isDown && requests === "wait") return clock.schedule(fromMs + forMs + latencyMs / 2, () => done("ok"));
      return clock.schedule(clock.now() + latencyMs, () => done(isDown ? "refused" : "ok"));
    },
    close: () => {},
  };
  const loop = startOpenLoop({
    sender,
    arrivals: arrivalsAt(rate),
    startAtMs: 0,
    windowMs: 100,
    timeoutMs,
    clock,
    record: (window) => windows.push(window),
    blind: () => {},
  });
  await clock.advance(fromMs - stillMs);
  clock.standStill(stillMs);
  if (stillAgain) {
    await clock.advance(Math.max(0, fromMs + forMs - stillAgain.beforeMs - clock.now()));
    clock.standStill(stillAgain.forMs);
  }
  await clock.advance(runsMs - clock.now());
  await loop.stop();
  return windows.sort((a, b) => a.fromMs - b.fromMs);
}

const worlds: fc.Arbitrary<World> = fc.record({
  fromMs: fc.double({ min: 800, max: 1_200, noNaN: true }),
  forMs: fc.double({ min: 60, max: 900, noNaN: true }),
  requests: fc.constantFrom("are refused", "are lost", "wait"),
  rate: fc.constantFrom(50, 100, 333),
  latenciesMs: fc.array(fc.double({ min: 1, max: 8, noNaN: true }), { minLength: 1, maxLength: 7 }),
});

function find(windows: readonly RequestWindow[], rate = 100): readonly Outage[] {
  return findRequestOutages(
    windows.map((window) => ({ window, value: valueOfWindow(window, 0).value })),
    1_000 / rate,
  ).outages;
}

describe("an outage in windows of requests", () => {
  it("is found, once, and the truth lies within its error bars", async () => {
    await fc.assert(
      fc.asyncProperty(worlds, async (world) => {
        // What is kept waiting for less than its deadline does not fail.
        fc.pre(world.requests !== "wait" || world.forMs > timeoutMs + 3_000 / world.rate);
        const windows = await windowsOf(world);
        const outages = find(windows, world.rate);
        assert.equal(outages.length, 1, JSON.stringify(outages));
        const { start, end, length, lengthMs } = outages[0]!;
        const endMs = world.fromMs + world.forMs;
        const says = JSON.stringify(outages[0]);
        assert.ok(start.min <= world.fromMs && world.fromMs <= start.max, `began at ${world.fromMs}: ${says}`);
        assert.ok(end && end.min <= endMs && endMs <= end.max, `ended at ${endMs}: ${says}`);
        assert.ok(length.min <= world.forMs && world.forMs <= length.max);
        // Two distances, one more where requests wait, a latency, and where nothing is heard what makes a silence
        // certain.
        const distances = world.requests === "wait" ? 3 : 2;
        assert.ok(length.max - length.min <= distances * (1_000 / world.rate) + 40, `for ${world.forMs}: ${says}`);
        assert.ok(Math.abs(lengthMs - world.forMs) <= 1_000 / world.rate + 8, `${lengthMs} for ${world.forMs}`);
      }),
      { numRuns: 12, endOnFailure: true },
    );
  });

  it("is over within its error bar, however the harness stalls just then", async () => {
    const stalls = fc.record({
      forMs: fc.double({ min: 1, max: 150, noNaN: true }),
      beforeMs: fc.double({ min: -20, max: 170, noNaN: true }),
    });
    await fc.assert(
      fc.asyncProperty(worlds, stalls, async (world, stillAgain) => {
        const endMs = world.fromMs + world.forMs;
        for (const { end } of find(await windowsOf({ ...world, stillAgain }), world.rate)) {
          assert.ok(end && end.min <= endMs && endMs <= end.max, `ended at ${endMs}: ${JSON.stringify(end)}`);
        }
      }),
      { numRuns: 40, endOnFailure: true },
    );
  });

  it("may have begun when a late harness sent its requests, and not when they were due", async () => {
    const windows = await windowsOf({
      fromMs: 1_045,
      forMs: 300,
      requests: "are lost",
      rate: 100,
      latenciesMs: [2],
      stillMs: 40,
    });
    const [outage] = find(windows);
    assert.ok(outage!.start.min <= 1_045 && 1_045 <= outage!.start.max, JSON.stringify(outage));
  });

  it("is none where a single request failed, and two where failures are far apart", async () => {
    const base = { rate: 100, latenciesMs: [2], requests: "are refused" } as const;
    assert.deepEqual(find(await windowsOf({ ...base, fromMs: 1_005, forMs: 10 })), []);
    const first = await windowsOf({ ...base, fromMs: 1_000, forMs: 40 });
    const second = await windowsOf({ ...base, fromMs: 1_160, forMs: 40 });
    const both = first.map((window, index) => (window.fromMs >= 1_100 ? second[index]! : window));
    assert.deepEqual(
      find(both).map(({ lengthMs }) => Math.round(lengthMs)),
      [40, 40],
    );
  });

  it("is not over when the run ends before it", async () => {
    const windows = await windowsOf({
      fromMs: 1_000,
      forMs: 10_000,
      requests: "are refused",
      rate: 100,
      latenciesMs: [2],
    });
    const outages = find(windows);
    assert.equal(outages.length, 1);
    assert.equal(outages[0]!.end, null);
    assert.equal(outages[0]!.length.max, Infinity);
    assert.ok(outages[0]!.length.min > 1_500);
  });
});
