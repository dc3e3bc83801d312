import assert from "node:assert/strict";
import { unreachedOf } from "../../../runner/judging/reach.ts";

describe("a fault on something that no SLO watches", () => {
  const fault = {
    id: "off",
    intentMs: 0,
    injectedMs: 0,
    hits: new Map(),
    targets: [{ kind: "workload", name: "recommendations", workload: "deployment/recommendations" }],
  };
  const history = {
    rules: 5,
    faults: [fault],
    probes: [],
    events: new Map(),
    plan: { links: [{ probe: "shop", reach: "no" }] },
  };

  /** @param medians of each second, from two seconds before the fault */
  function isReached(...medians: number[]): boolean {
    const latency = medians.map((p50, second) => ({ atMs: 1_000 * second - 1_500, p50, max: p50 }));
    const probes = [{ name: "shop", streams: [{ latency }] }];
    return unreachedOf(history as never, [], [], probes as never).targets.length === 0;
  }

  it("has reached a probe whose answers stayed slow", () => {
    assert.equal(isReached(4, 4, 300, 300, 300, 4), true);
  });

  it("has not reached one whose answers were as fast as before, or slow for a moment", () => {
    assert.equal(isReached(4, 4, 4, 5, 4, 4), false);
    assert.equal(isReached(4, 4, 4, 900, 4, 4), false);
    assert.equal(isReached(4, 4, 900, 4, 900, 4, 900), false);
  });
});
