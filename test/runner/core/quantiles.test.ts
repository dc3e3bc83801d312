import assert from "node:assert/strict";
import * as fc from "fast-check";
import { nthSmallest, quantile, quantilesInPlace } from "../../../runner/core/index.ts";

describe("a quantile of unsorted latencies", () => {
  it("is the value that sorting would put there", async () => {
    const values = fc.array(fc.oneof(fc.nat(5), fc.nat(), fc.constant(Infinity)), { maxLength: 200, size: "max" });
    await fc.assert(
      fc.property(values, fc.nat(200), (all, n) => {
        assert.equal(nthSmallest(Float64Array.from(all), n), Float64Array.from(all).sort()[n]);
        const shares = [0, n / 400, 0.5, 0.99, 1];
        assert.deepEqual(
          quantilesInPlace(Float64Array.from(all), shares),
          shares.map((q) => quantile(Float64Array.from(all).sort(), q)),
        );
      }),
    );
  });

  it("is right for latencies that rise and fall, which make the worst pivots", () => {
    const hill = Float64Array.from({ length: 10_001 }, (_, index) => 5_000 - Math.abs(index - 5_000));
    for (const n of [0, 100, 5_000, 10_000]) assert.equal(nthSmallest(hill.slice(), n), n >> 1);
  });
});
