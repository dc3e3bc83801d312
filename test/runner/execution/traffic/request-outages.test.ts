import assert from "node:assert/strict";
import * as fc from "fast-check";
import { arrivalsAt, startOpenLoop } from "../../../../runner/execution/traffic/open-loop.ts";
import { valueOfWindow, type RequestWindow, type Sender } from "../../../../runner/platform/http/request.ts";
import type { Outage } from "../../../../runner/judging/judged-run.ts";
import { withStalls } from "../../../../runner/judging/traffic/stalls.ts";
import { findRequestOutages, rawWindow, readWindow } from "../../../../runner/judging/traffic/window.ts";
import { simulatedClock } from "../../simulated-clock.ts";

interface World {
  readonly fromMs: number;
  readonly forMs: number;
  /** What happens to requests meanwhile; waiting ones are answered when it is back. */
  readonly requests: "are refused" | "are lost" | "wait";
  readonly rate: number;
  readonly waitsMs?: number;
  readonly latenciesMs: readonly number[];
  /** The harness stalls this long just before the outage, so requests that were due earlier hit it too. */
  readonly stillMs?: number;
  /** A second stall, shortly before the service is back. */
  readonly stillAgain?: { readonly forMs: number; readonly beforeMs: number };
}

const timeoutMs = 250;
const runsMs = 2_600;

/** A service with one outage. Requests reach it half a latency after they are sent. */
async function windowsOf({
  fromMs,
  forMs,
  requests,
  rate,
  latenciesMs,
  stillMs = 0,
  stillAgain,
  waitsMs = timeoutMs,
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
    timeoutMs: waitsMs,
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

describe("an outage that every request waits out", () => {
  /** The baseline ends at 700 ms. */
  async function stallsIn(world: World): Promise<readonly Outage[]> {
    const windows = await windowsOf({ ...world, requests: "wait", waitsMs: 5_000 });
    const shifted = windows.map((one) => readWindow(one.fromMs, one.endMs, rawWindow(one, Number), (ms) => ms - 700));
    return withStalls([], shifted);
  }

  it("is found once, with the truth inside its error bar", () =>
    fc.assert(
      fc.property(worlds, fc.integer({ min: 450, max: 1_100 }), async (world, forMs) => {
        const stalls = await stallsIn({ ...world, forMs });
        assert.equal(stalls.length, 1);
        const { length, late } = stalls[0]!;
        assert.ok(late && length.min <= forMs && forMs <= length.max && length.max - length.min < 200);
      }),
      { numRuns: 15 },
    ));

  it("is not mistaken for firedrill's own stall, or a service that is always slow", async () => {
    const sound: World = { fromMs: 1_600, forMs: 0, requests: "wait", rate: 50, latenciesMs: [5] };
    assert.deepEqual(await stallsIn({ ...sound, stillMs: 698 }), []);
    assert.deepEqual(await stallsIn({ ...sound, rate: 10, latenciesMs: [300, 100, 550, 500, 600] }), []);
  });
});

describe("an outage in windows of requests", () => {
  it("is found once, with the truth inside its error bars", async () => {
    await fc.assert(
      fc.property(worlds, async (world) => {
        // A request that waits less than its timeout doesn't fail.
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
        // Two request intervals, a third if requests wait, a latency, and for lost requests the time that proves a
        // silence.
        const distances = world.requests === "wait" ? 3 : 2;
        assert.ok(length.max - length.min <= distances * (1_000 / world.rate) + 40, `for ${world.forMs}: ${says}`);
        assert.ok(Math.abs(lengthMs - world.forMs) <= 1_000 / world.rate + 8, `${lengthMs} for ${world.forMs}`);
      }),
      { numRuns: 12, endOnFailure: true },
    );
  });

  it("ends within its error bar, even if the harness stalls just then", async () => {
    const stalls = fc.record({
      forMs: fc.double({ min: 1, max: 150, noNaN: true }),
      beforeMs: fc.double({ min: -20, max: 170, noNaN: true }),
    });
    await fc.assert(
      fc.property(worlds, stalls, async (world, stillAgain) => {
        const endMs = world.fromMs + world.forMs;
        for (const { end } of find(await windowsOf({ ...world, stillAgain }), world.rate)) {
          assert.ok(end && end.min <= endMs && endMs <= end.max, `ended at ${endMs}: ${JSON.stringify(end)}`);
        }
      }),
      { numRuns: 40, endOnFailure: true },
    );
  });

  it("may have begun when a late harness sent its requests, not when they were due", async () => {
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

  it("needs more than one failed request, and failures far apart make two", async () => {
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

  it("has no end if the run ends first", async () => {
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
