import assert from "node:assert/strict";
import * as fc from "fast-check";
import { arrivalsAt, startOpenLoop, type OpenLoopOptions } from "../../../../runner/execution/traffic/open-loop.ts";
import { Latencies } from "../../../../runner/judging/traffic/latencies.ts";
import type { Outcome, RequestWindow, Sender } from "../../../../runner/platform/http/request.ts";
import { simulatedClock, type SimulatedClock } from "../../simulated-clock.ts";
import { SimulatedSender, type Answering } from "./simulated-sender.ts";

interface Ran {
  readonly windows: RequestWindow[];
  readonly blind: (readonly [number, number])[];
  readonly service: SimulatedSender;
}

/** Sends 100 requests a second from 0 on, in windows of 100 ms, for a while. */
async function ran(
  answer: Answering,
  during: (clock: SimulatedClock) => Promise<void>,
  options: Partial<OpenLoopOptions> = {},
): Promise<Ran> {
  const clock = simulatedClock(0);
  const service = new SimulatedSender(clock, answer);
  const windows: RequestWindow[] = [];
  const blind: [number, number][] = [];
  const loop = startOpenLoop({
    sender: service,
    arrivals: arrivalsAt(100),
    startAtMs: 0,
    windowMs: 100,
    timeoutMs: 250,
    clock,
    record: (window) => windows.push(window),
    blind: (from, to) => blind.push([from, to]),
    ...options,
  });
  await during(clock);
  await loop.stop();
  return { windows: windows.toSorted((a, b) => a.fromMs - b.fromMs), blind, service };
}

const forMs =
  (durationMs: number) =>
  async (clock: SimulatedClock): Promise<void> =>
    clock.advance(durationMs);

function quantile(window: RequestWindow | undefined, q: number): number {
  assert.ok(window?.latencies);
  const latencies = new Latencies();
  latencies.add(window.latencies);
  return Math.round(latencies.quantile(q).max);
}

describe("an open loop of requests", () => {
  it("sends on a fixed schedule, however slow the answers are", async () => {
    const { service } = await ran(() => ["ok", 200], forMs(995));
    assert.deepEqual(
      service.sentMs,
      Array.from({ length: 100 }, (_, n) => n * 10),
    );
  });

  it("gives each window its request, although that is due exactly on the window's edge", async () => {
    for (const startAtMs of [79.801, 0.1, 33.333, 12.345_678]) {
      const { windows } = await ran(() => ["ok", 2], forMs(10_000), { arrivals: arrivalsAt(10), startAtMs });
      assert.deepEqual(
        windows.map(({ toMs }) => Math.round(toMs - startAtMs)),
        Array.from({ length: 100 }, (_, n) => (n + 1) * 100),
      );
    }
  });

  it("batches only requests that are due within a millisecond of each other", async () => {
    const latenessMs: number[] = [];
    const { service, windows } = await ran(() => ["ok", 3], forMs(1_000), {
      arrivals: arrivalsAt(5_000),
      sent: (lateMs) => latenessMs.push(lateMs),
    });
    assert.ok(
      latenessMs.length >= 5_000 && latenessMs.every((lateMs) => Math.abs(lateMs) <= 1.001),
      String(latenessMs.slice(0, 20)),
    );
    assert.ok(new Set(service.sentMs).size <= 502, String(new Set(service.sentMs).size));
    // From when it was sent or due, whichever was earlier.
    const latencies = new Latencies();
    for (const window of windows) latencies.add(window.latencies!);
    assert.deepEqual(
      [0, 1].map((q) => Math.round(latencies.quantile(q).max)),
      [3, 4],
    );
  });

  it("counts each window when its requests are settled", async () => {
    const { windows } = await ran(() => ["ok", 5], forMs(1_000));
    const { fromMs, toMs, ok, failed, unknown, lateMs } = windows[3]!;
    assert.deepEqual(
      { fromMs, toMs, ok, failed, unknown, lateMs },
      { fromMs: 300, toMs: 400, ok: 10, failed: {}, unknown: 0, lateMs: 0 },
    );
    assert.equal(quantile(windows[3], 1), 5);
    assert.equal(windows.length, 11);
  });

  it("keeps a request that is due at a window's start in that window, even if timers fire early", async () => {
    const early = simulatedClock(0);
    const windows: RequestWindow[] = [];
    const clock = {
      ...early,
      now: () => early.now(),
      schedule: (atMs: number, task: () => void) => early.schedule(atMs - 0.5, task),
    };
    const loop = startOpenLoop({
      sender: new SimulatedSender(early, () => ["ok", 5]),
      arrivals: arrivalsAt(10),
      startAtMs: 100,
      windowMs: 100,
      timeoutMs: 50,
      clock,
      record: (window) => windows.push(window),
      blind: () => {},
    });
    await early.advance(1_050);
    await loop.stop();
    assert.deepEqual(
      windows.map(({ ok }) => ok),
      Array.from({ length: 10 }, () => 1),
    );
  });

  it("counts an unanswered request as a timeout at its deadline, and cancels it", async () => {
    const { windows, service } = await ran((at) => (at >= 200 && at < 300 ? undefined : ["ok", 1]), forMs(1_000));
    assert.deepEqual(windows[2]!.failed, { timeout: 10 });
    assert.equal(windows[2]!.endMs, 540);
    assert.equal(service.cancelled, 10 + windows.at(-1)!.unknown);
  });

  it("distinguishes kinds of failure", async () => {
    const kinds: Outcome[] = ["refused", "reset", "5xx", "wrong answer", "dns", "tls", "unreachable", "ok", "ok", "ok"];
    const { windows } = await ran((at) => [kinds[(at / 10) % 10]!, 1], forMs(300));
    assert.deepEqual(windows[1]!.failed, {
      refused: 1,
      reset: 1,
      "5xx": 1,
      "wrong answer": 1,
      dns: 1,
      tls: 1,
      unreachable: 1,
    });
    assert.equal(windows[1]!.ok, 3);
  });

  it("records when the good requests around the failures were due", async () => {
    const { windows } = await ran((at) => [at >= 130 && at < 160 ? "refused" : "ok", at === 160 ? 9 : 2], forMs(300));
    assert.deepEqual(windows[1]!.bad, {
      firstMs: 130,
      lastMs: 150,
      settledMs: 132,
      beforeMs: 120,
      afterMs: 160,
      answeredMs: 169,
    });
    assert.deepEqual(windows[2]!.good, { firstMs: 200, lastMs: 290, answeredMs: 202 });
    assert.equal(windows[2]!.bad, undefined);
  });

  it("counts latency from when a request was due, so a late harness can't shorten it", async () => {
    const { windows } = await ran(
      () => ["ok", 1],
      async (clock) => {
        await clock.advance(105);
        clock.standStill(40);
        await clock.advance(300);
      },
    );
    // Due at 110, sent at 145, answered at 146.
    assert.equal(quantile(windows[1], 1), 36);
    assert.equal(windows[1]!.lateMs, 35);
    assert.equal(windows[1]!.ok, 10);
  });

  it("reads answers while it catches up, so that their connections are free again", async () => {
    let [stall, inFlight, most] = [(_: number) => {}, 0, 0];
    const { service, blind } = await ran(
      () => {
        stall(0.1);
        most = Math.max(most, (inFlight += 1));
        return ["ok", 0];
      },
      async (clock) => {
        stall = (durationMs) => clock.standStill(durationMs);
        clock.standStill(40);
        await clock.advance(200);
      },
      { arrivals: arrivalsAt(5_000), settled: () => (inFlight -= 1) },
    );
    // 200 were overdue after the stall.
    assert.ok(most <= 102, String(most));
    assert.ok(service.sentMs.length >= 1_190, String(service.sentMs.length));
    assert.deepEqual([blind, service.behindMs], [[], []]);
  });

  it("doesn't catch up after a long stall, and records it as unknown and blind", async () => {
    const { windows, blind, service } = await ran(
      () => ["ok", 1],
      async (clock) => {
        await clock.advance(105);
        clock.standStill(500);
        await clock.advance(600);
      },
    );
    assert.deepEqual(windows.map(({ unknown }) => unknown).slice(0, 7), [0, 9, 10, 10, 10, 6, 0]);
    assert.deepEqual(blind, [[110, 605]]);
    assert.deepEqual([service.behindMs[0], service.behindMs.at(-1)], [605, 1_100]);
    assert.deepEqual(service.sentMs.filter((at) => at === 605).length, 5);
    assert.deepEqual(windows[1]!.unsure, {
      firstMs: 110,
      lastMs: 190,
      settledMs: 605,
      beforeMs: 100,
      afterMs: null,
      answeredMs: null,
    });
  });

  it("doesn't count an unread answer as a timeout", async () => {
    const { windows } = await ran(
      () => ["ok", 245],
      async (clock) => {
        await clock.advance(105);
        clock.standStill(260);
        await clock.advance(500);
      },
    );
    assert.ok(
      windows.every(({ failed }) => Object.keys(failed).length === 0),
      JSON.stringify(windows),
    );
  });

  it("counts requests cut off by the end of the run as unknown", async () => {
    const { windows, service } = await ran(() => undefined, forMs(195));
    assert.deepEqual(
      windows.map(({ unknown, failed }) => [unknown, failed]),
      [
        [10, {}],
        [10, {}],
      ],
    );
    assert.equal(service.cancelled, 20);
    assert.equal(service.closed, true);
  });

  it("keeps only the requests in flight, however long it runs", async () => {
    let most = 0;
    let open = 0;
    const clock = simulatedClock(0);
    const sender: Sender = {
      send: () => {
        most = Math.max(most, (open += 1));
        return () => (open -= 1);
      },
      close: () => {},
    };
    const loop = startOpenLoop({
      sender,
      arrivals: arrivalsAt(100),
      startAtMs: 0,
      windowMs: 100,
      timeoutMs: 250,
      clock,
      record: () => {},
      blind: () => {},
    });
    await clock.advance(20_000);
    await loop.stop();
    assert.ok(most <= 26, `${most} at once`);
  });
});

describe("the arrival rate", () => {
  it("is constant without a ramp", () => {
    const arrivals = arrivalsAt(200);
    assert.deepEqual([0, 1, 2, 200].map(arrivals), [0, 5, 10, 1_000]);
  });

  it("grows linearly on a ramp: half the requests in all, a quarter of them in its first half", () => {
    const arrivals = arrivalsAt(100, 10_000);
    const until = (ms: number): number =>
      Array.from({ length: 2_000 }, (_, n) => arrivals(n)).filter((at) => at < ms).length;
    assert.equal(until(5_000), 125);
    assert.equal(until(10_000), 500);
    assert.equal(until(11_000), 600);
  });

  it("never goes back in time or exceeds its rate", async () => {
    await fc.assert(
      fc.property(
        fc.double({ min: 0.1, max: 10_000, noNaN: true }),
        fc.integer({ min: 0, max: 60_000 }),
        fc.nat(100_000),
        (rate, rampMs, n) => {
          const arrivals = arrivalsAt(rate, rampMs);
          assert.ok(arrivals(n) >= 0);
          assert.ok(
            arrivals(n + 1) - arrivals(n) >= 1_000 / rate - 1e-6 * (1 + arrivals(n + 1)),
            `${arrivals(n)} ${arrivals(n + 1)}`,
          );
        },
      ),
    );
  });
});
