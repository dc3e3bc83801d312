import assert from "node:assert/strict";
import * as fc from "fast-check";
import { largestDraw } from "../../../runner/planning/harm.ts";
import { sampleTarget } from "../sample-platform.ts";

const ids = ["a", "b", "c", "d", "e"];
const targets = ids.map((id) => sampleTarget("instance", id));

/** Every set that may be hit, by brute force. */
function outcomes(draws: readonly { readonly of: readonly string[]; readonly most: number }[]): Set<string>[] {
  const [draw, ...rest] = draws;
  if (!draw) return [new Set()];
  const subsets = draw.of
    .reduce<string[][]>((all, id) => [...all, ...all.map((one) => [...one, id])], [[]])
    .filter(({ length }) => length <= draw.most);
  return outcomes(rest).flatMap((others) => subsets.map((one) => new Set([...others, ...one])));
}

describe("the worst case when another tool picks the targets", () => {
  it("is all of them if nothing is drawn", () => {
    assert.deepEqual(largestDraw({ targets }), targets);
  });

  it("is a possible draw, the largest, and has the most of the first targets", async () => {
    const draw = fc.record({ by: fc.constant("x"), of: fc.subarray(ids), most: fc.integer({ min: 0, max: 5 }) });
    await fc.assert(
      fc.property(fc.array(draw, { maxLength: 3 }), fc.integer({ min: 1, max: 5 }), (draws, first) => {
        const worst = largestDraw({ targets, draws }).map(({ id }) => id);
        const possible = outcomes(draws);
        assert.ok(possible.some((one) => worst.length === one.size && worst.every((id) => one.has(id))));
        const among = (some: Iterable<string>): number =>
          [...some].filter((id) => ids.slice(0, first).includes(id)).length;
        assert.equal(worst.length, Math.max(...possible.map(({ size }) => size)));
        assert.equal(among(worst), Math.max(...possible.map(among)));
      }),
    );
  });
});
