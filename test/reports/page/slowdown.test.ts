import assert from "node:assert/strict";
import { timeAxis, type View } from "../../../reports/page/lanes.ts";
import { percentileStairs } from "../../../reports/page/latency.ts";
import { slowdowns, slowSpells } from "../../../runner/core/slowdowns.ts";

describe("how much slower each second was", () => {
  const second = (atMs: number, p50: number) => ({ atMs, p50, p99: 2 * p50, max: 3 * p50 });
  const factors = (...slices: readonly ReturnType<typeof second>[]) =>
    slowdowns(slices)?.slices.map(({ factor }) => factor);

  it("is relative to the median before the fault, which is at time 0", () => {
    assert.deepEqual(
      factors(second(-2_500, 10), second(-1_500, 9), second(-500, 50), second(500, 400), second(1_500, 10)),
      [1, 0.9, 5, 40, 1],
    );
  });

  it("is omitted if the baseline is too thin, or its answers took no time", () => {
    assert.equal(factors(second(-500, 10), second(500, 400)), undefined);
    assert.deepEqual(factors(second(-2_500, 0.01), second(-1_500, 0.01), second(500, 0.5)), [0.01, 0.01, 0.5]);
  });
});

describe("a lasting slowdown", () => {
  it("is found after a baseline of a single second", () => {
    const latency = [-500, 500, 1_500, 2_500].map((atMs) => ({ atMs, p50: atMs < 0 ? 10 : 400, p99: 500, max: 500 }));
    const [spell] = slowSpells({ streams: [{ latency }] });
    assert.deepEqual([spell?.usualMs, spell?.peakMs, spell?.forMs], [10, 400, 3_000]);
  });
});

describe("a latency curve", () => {
  it("never runs backwards where slices are closer than usual", () => {
    const slices = [1_000, 1_500, 3_500, 5_500, 7_500, 8_000].map((atMs) => ({ atMs, p50: 5, p99: 9, max: 9 }));
    const path = percentileStairs(slices, "p50", { axis: timeAxis(0, 10_000) } as View, (ms) => ms);
    const xs = path.match(/[\d.]+(?=,)/g)!.map(Number);
    assert.deepEqual(
      xs,
      xs.toSorted((a, b) => a - b),
    );
  });
});
