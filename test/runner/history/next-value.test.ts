import assert from "node:assert/strict";
import { fewestValues, mostValues, nextValue } from "../../../runner/history/expected.ts";
import { seeded } from "../../../runner/core/rng.ts";
import { normal } from "./noisy-runs.ts";

describe("the predicted range of the next duration", () => {
  it("is right 19 times in 20, with the minimum of values and with many", () => {
    const draws = 20_000;
    for (const values of [fewestValues, 5, mostValues]) {
      const rng = seeded(values);
      const length = (): number => 3_000 * Math.exp(0.4 * normal(rng));
      const right = Array.from({ length: draws }, () => {
        const { minMs, maxMs } = nextValue(Array.from({ length: values }, length))!;
        const next = length();
        return minMs <= next && next <= maxMs;
      }).filter(Boolean).length;
      // Slightly more with few values, which sometimes happen to be alike.
      assert.ok(right / draws > 0.94 && right / draws < 0.97, `${right} of ${draws} with ${values} values`);
    }
  });

  it("leaves a margin around identical values, and around zeros", () => {
    const { minMs, maxMs } = nextValue([1_000, 1_000, 1_000])!;
    assert.ok(minMs < 700 && maxMs > 1_400, `${minMs} to ${maxMs}`);
    const none = nextValue([0, 0, 0, 0])!;
    assert.ok(none.minMs === 0 && none.maxMs > 20 && none.maxMs < 100, JSON.stringify(none));
  });

  it("needs enough values", () => {
    assert.equal(nextValue([1_000, 1_100]), undefined);
  });
});
