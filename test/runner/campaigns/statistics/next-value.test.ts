import assert from "node:assert/strict";
import { fewestValues, mostValues, nextValue } from "../../../../runner/campaigns/past/expected.ts";
import { seeded, type Rng } from "../../../../runner/core/rng.ts";

/** Box and Muller's way to a number of the standard normal distribution. */
const normal = (rng: Rng): number => Math.sqrt(-2 * Math.log(1 - rng.next())) * Math.cos(2 * Math.PI * rng.next());

describe("what the next length of time should be", () => {
  it("is right 19 times of 20, with as few values as it takes and with many", () => {
    const draws = 20_000;
    for (const values of [fewestValues, 5, mostValues]) {
      const rng = seeded(values);
      const length = (): number => 3_000 * Math.exp(0.4 * normal(rng));
      const right = Array.from({ length: draws }, () => {
        const { minMs, maxMs } = nextValue(Array.from({ length: values }, length))!;
        const next = length();
        return minMs <= next && next <= maxMs;
      }).filter(Boolean).length;
      // A little more with few of them, which at times happen to be alike.
      assert.ok(right / draws > 0.94 && right / draws < 0.97, `${right} of ${draws} with ${values} values`);
    }
  });

  it("leaves room around values that happen to be the same, and around none at all", () => {
    const { minMs, maxMs } = nextValue([1_000, 1_000, 1_000])!;
    assert.ok(minMs < 700 && maxMs > 1_400, `${minMs} to ${maxMs}`);
    const none = nextValue([0, 0, 0, 0])!;
    assert.ok(none.minMs === 0 && none.maxMs > 20 && none.maxMs < 100, JSON.stringify(none));
  });

  it("is not told by too few", () => {
    assert.equal(nextValue([1_000, 1_100]), undefined);
  });
});
