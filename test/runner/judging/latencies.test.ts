import assert from "node:assert/strict";
import * as fc from "fast-check";
import { build } from "hdr-histogram-js";
import { ascending, quantile } from "../../../runner/core/answer.ts";
import { Latencies, encodeLatencies, requestsOverTime } from "../../../runner/judging/traffic/latencies.ts";
import { OpenWindow } from "../../../runner/judging/traffic/window.ts";
import type { Outcome, RequestWindow } from "../../../runner/platform/http/request.ts";

describe("latencies", () => {
  it("come back from the journal with every quantile within its error bar", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.array(fc.double({ min: 0, max: 60_000, noNaN: true }), { minLength: 1, maxLength: 50 }), {
          minLength: 1,
          maxLength: 5,
        }),
        (windows) => {
          const latencies = new Latencies();
          for (const one of windows) latencies.add(encodeLatencies(one)!);
          const sorted = windows.flat().sort(ascending);
          assert.equal(latencies.count, sorted.length);
          for (const q of [0.5, 0.99, 0.999, 1]) {
            const { min, max } = latencies.quantile(q);
            const exact = quantile(sorted, q)!;
            assert.ok(min - 0.001 <= exact && exact <= max + 0.001, `${q}: ${exact} is not within ${min} to ${max}`);
            assert.ok(max - min <= exact / 1_000 + 0.001);
          }
        },
      ),
      { numRuns: 50 },
    );
  });

  it("have HdrHistogram's percentiles, also after they are added up and encoded again", async () => {
    const microseconds = fc.array(fc.nat(60_000_000), { minLength: 1, maxLength: 200, size: "max" });
    const hundred = Array.from({ length: 100 }, (_, index) => index);
    await fc.assert(
      fc.property(microseconds, (all) => {
        const [expected, sum, latencies] = [build({ useWebAssembly: false }), new Latencies(), new Latencies()];
        for (const us of all) expected.recordValue(us);
        sum.add(encodeLatencies(all.map((us) => us / 1_000))!);
        latencies.add(sum.encoded());
        for (let percent = 1; percent <= 100; percent += 1)
          assert.equal(latencies.quantile(percent / 100).max, expected.getValueAtPercentile(percent) / 1_000);
        assert.equal(latencies.maxMs, expected.getValueAtPercentile(100) / 1_000);
      }),
      { numRuns: 30, examples: [[hundred]] },
    );
  });

  it("are empty without data", () => {
    assert.equal(encodeLatencies([]), undefined);
    assert.equal(new Latencies().count, 0);
  });
});

/** Windows of 100 ms with evenly spaced requests. */
function windowsOf(
  perSecond: number,
  toMs: number,
  answer: (dueMs: number) => readonly [Outcome, number] = () => ["ok", 2],
): RequestWindow[] {
  const windows: RequestWindow[] = [];
  for (let fromMs = 0; fromMs < toMs; fromMs += 100) {
    const window = new OpenWindow(fromMs, fromMs + 100);
    for (let dueMs = fromMs; dueMs < fromMs + 100; dueMs += 1_000 / perSecond) {
      const [outcome, afterMs] = answer(dueMs);
      window.settle(window.add(dueMs, 0), outcome, dueMs + afterMs);
    }
    windows.push(window.close()!);
  }
  return windows;
}

describe("requests over time", () => {
  it("are slices of whole windows, with ten requests each if there are enough", () => {
    const ofRate = (perSecond: number) =>
      requestsOverTime({ windows: windowsOf(perSecond, 5_000), spacingMs: 1_000 / perSecond }).slices;
    assert.deepEqual(
      ofRate(200)
        .map(({ forMs, ok }) => [forMs, ok])
        .slice(0, 2),
      [
        [100, 20],
        [100, 20],
      ],
    );
    assert.deepEqual(
      ofRate(50)
        .map(({ atMs, forMs, ok }) => [atMs, forMs, ok])
        .slice(0, 2),
      [
        [100, 200, 10],
        [300, 200, 10],
      ],
    );
    assert.deepEqual(
      ofRate(10).map(({ forMs, ok }) => [forMs, ok]),
      Array.from({ length: 5 }, () => [1_000, 10]),
    );
  });

  it("are at most 600 slices, however long the run, and lose no request", () => {
    const { slices } = requestsOverTime({ windows: windowsOf(10, 610_000), spacingMs: 100 });
    assert.ok(slices.length <= 600, String(slices.length));
    assert.equal(
      slices.reduce((sum, { ok }) => sum + ok, 0),
      6_100,
    );
  });

  it("have a latency histogram with ten buckets per decade", () => {
    const took = [0.01, 1, 1.1, 1.25, 9, 1_500];
    let next = 0;
    const { slices, latency } = requestsOverTime({
      windows: windowsOf(60, 100, () => ["ok", took[next++]!]),
      spacingMs: 16.7,
    });
    assert.deepEqual(slices[0]!.buckets, { "0.1": 1, "1": 1, "1.26": 2, "10": 1, "1580": 1 });
    assert.equal(Math.round(latency!.max), 1_500);
  });

  it("count failures by kind, and leave them out of the latency", () => {
    const { slices, latencies, latency } = requestsOverTime({
      windows: windowsOf(100, 2_000, (at) => (at < 1_000 ? ["refused", 1] : at < 1_100 ? ["unknown", 0] : ["ok", 2])),
      spacingMs: 10,
    });
    assert.deepEqual(slices[0], { atMs: 50, forMs: 100, ok: 0, failed: { refused: 10 }, unknown: 0, buckets: {} });
    assert.deepEqual(slices[10], { atMs: 1_050, forMs: 100, ok: 0, failed: {}, unknown: 10, buckets: {} });
    assert.deepEqual(latencies, [{ atMs: 1_500, p50: 2, p99: 2, "p99.9": 2, max: 2 }]);
    assert.deepEqual(latency, { p50: 2, p99: 2, "p99.9": 2, max: 2 });
  });

  it("are absent without a window", () => {
    assert.deepEqual(requestsOverTime({ windows: [], spacingMs: 10 }), { slices: [], latencies: [], latency: null });
  });
});
