import assert from "node:assert/strict";
import type { RawObservation, RawRequests } from "../../../../runner/journal/entries.ts";
import { encodeLatencies } from "../../../../runner/judging/traffic/latencies.ts";
import { judge } from "../../../judged.ts";
import { answers, drill, faultAtMs, instance, JournalBuilder } from "../../journal-builder.ts";

const endMs = 10_000;

function verdictOf(slo: object, rows: readonly RawObservation[]): string {
  const scenario = drill({
    probes: { web: { kind: "http", every: "100ms", timeout: "2s" } },
    slos: [{ name: "served", probe: "web", ...slo }],
  });
  return judge(
    new JournalBuilder(scenario)
      .fault(0, "zone", [instance(1)])
      .observe("web", rows)
      .end(1_000, endMs).entries,
  ).slos[0]!.verdict;
}

/**
 * Windows of 100 ms with ten requests of 300 ms each, except the one at `oddMs`. The fault falls in the middle of a
 * window.
 */
function windows(oddMs: number, odd: "fails" | "slow"): RawObservation[] {
  return Array.from({ length: 160 }, (_, index): RawObservation => {
    const fromMs = -5_850 + index * 100;
    const at = fromMs + faultAtMs;
    const tookMs = fromMs === oddMs && odd === "slow" ? 1_500 : 300;
    const served: RawRequests = {
      to: at + 100,
      ok: 10,
      hdr: encodeLatencies(Array.from({ length: 10 }, () => tookMs))!,
      good: [at, at + 90, at + tookMs],
    };
    if (fromMs !== oddMs || odd === "slow") return [fromMs, fromMs + 90 + tookMs, "g", "", {}, served];
    return [
      fromMs,
      20,
      "b",
      "reset",
      {},
      { to: at + 100, ok: 0, failed: { reset: 10 }, bad: [at, at + 90, 20 + faultAtMs, null, null, null] },
    ];
  });
}

describe("requests that are in flight when the first fault strikes", () => {
  const checks = (last: RawObservation): RawObservation[] => [
    ...answers(-5_800, -100, "g", { everyMs: 100 }),
    last,
    ...answers(0, endMs, "g", { everyMs: 100 }),
  ];

  it("hold every SLO if nothing happens to them", () => {
    for (const slo of [{ always: true }, { availability: "100%" }, { latency: { max: "1s" } }])
      assert.equal(verdictOf(slo, windows(Infinity, "slow")), "held");
  });

  it("break `always` if they fail, though all later ones succeed", () => {
    assert.equal(verdictOf({ always: true }, windows(-250, "fails")), "broken");
    assert.equal(verdictOf({ always: true }, checks([-100, 20, "b", "reset"])), "broken");
    assert.equal(verdictOf({ always: true }, checks([-100, -90, "b", "reset"])), "held");
  });

  it("keep an availability of 100% from holding if they fail", () => {
    assert.equal(verdictOf({ availability: "100%" }, windows(-250, "fails")), "inconclusive");
    assert.equal(verdictOf({ availability: "100%" }, checks([-100, 20, "b", "reset"])), "inconclusive");
  });

  it("keep a limit on latency from holding if they exceed it", () => {
    for (const oddMs of [-250, -50])
      assert.equal(verdictOf({ latency: { max: "1s" } }, windows(oddMs, "slow")), "inconclusive");
  });
});
