import assert from "node:assert/strict";
import { compare, type TimedCell } from "./comparison.ts";
import type { Termination } from "./witness.ts";

const green = (failure: TimedCell["failure"], faultMs: number, rest: Partial<TimedCell> = {}): TimedCell => ({
  id: `cart/${failure}`,
  service: "cart",
  failure,
  state: "held",
  requests: { sent: 100, failed: 0 },
  causes: [],
  faultMs,
  ...rest,
});

function mismatches(cells: TimedCell[], lostAtMs: number[], terminations: Termination[] = []): string[] {
  const lost = lostAtMs.map((atMs) => ({ atMs, tookMs: 100, outcome: "502" }));
  return compare(cells, { sent: 500, lost, terminations }).mismatches;
}

describe("the comparison of a survey with its witness", () => {
  const cells = [green("evicted", 10_000), green("rollout", 30_000, { state: "broken" })];

  it("blames a green cell for a loss up to the next fault, but not for a request that this one cut off", () => {
    assert.deepEqual(mismatches(cells, [29_000]), [
      "cart/evicted is green (0 of 100 failed), but the witness lost 1 × 502, from 19.0 s for 0.0 s",
    ]);
    assert.deepEqual(mismatches(cells, [29_950, 90_000]), []);
  });

  it("objects to a loss before any fault", () => assert.match(mismatches(cells, [5000]).join(), /^before any fault/));

  it("objects to a pod that still terminates when the next cell begins", () => {
    const pod = { pod: "cart-1", fromMs: 10_200 };
    assert.deepEqual(mismatches(cells, [], [{ ...pod, toMs: 29_000 }]), []);
    assert.deepEqual(mismatches(cells, [], [{ ...pod, toMs: 31_000 }]), [
      "cart-1 was still terminating when cart/rollout began",
    ]);
  });

  it("accepts losses in a frozen pod's cell only if it shows failures for about as long", () => {
    const frozen = (failed: number, max: number) => [
      green("pod-frozen", 0, { requests: { sent: 100, failed }, outage: { min: 0, max } }),
    ];
    assert.deepEqual(mismatches(frozen(30, 7000), [0, 8000]), []);
    assert.equal(mismatches(frozen(30, 3000), [0, 8000]).length, 1);
    assert.equal(mismatches(frozen(0, 0), [0]).length, 1);
  });
});
