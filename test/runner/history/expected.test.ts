import assert from "node:assert/strict";
import { expectationInWords } from "../../../reports/words/expectations.ts";
import { expectedOf, measureOf, type RunSummary } from "../../../runner/history/index.ts";
import type { Expectation } from "../../../runner/core/index.ts";
import { heldRun } from "../../reports/sample-runs.ts";
import { repeats, summed } from "./many-runs.ts";

const scenario = {
  ...heldRun.scenario,
  slos: [
    { name: "writes are back", probe: "writes", longestOutage: 5_000 },
    { name: "quorum", probe: "quorum", always: true as const },
  ],
};
const fromPlan: Expectation[] = [
  { slo: "quorum", verdict: "held", runs: 0, says: "5 of 9 voters are left, and 5 are needed" },
];

describe("a drill's expected result", () => {
  // The summary includes how a drill measures, and these SLOs differ from the sample's.
  const measured = (run: RunSummary): RunSummary => ({ ...run, measure: measureOf(scenario) });
  const { environment } = heldRun;
  const input = { scenario, environment, plan: heldRun.plan!, fromPlan };
  const of = (runs: readonly RunSummary[], more = {}): Expectation[] =>
    expectedOf({ ...input, ...more }, runs.map(measured)).map(expectationInWords);

  it("comes from its earlier runs here, with likely durations", () => {
    const [writes, quorum] = of(repeats(6, 1));
    assert.deepEqual([writes!.verdict, writes!.runs, writes!.says], ["held", 6, "held in all 6 runs here"]);
    const [time] = writes!.times!;
    assert.equal(time!.of, "longest outage");
    assert.ok(
      time!.minMs > 500 && time!.minMs < 1_000 && time!.maxMs > 1_040 && time!.maxMs < 2_000,
      JSON.stringify(time),
    );
    assert.deepEqual(quorum, { slo: "quorum", verdict: "held", runs: 6, held: 6, says: "held in all 6 runs here" });
  });

  it("comes from the plan if there are no earlier runs", () => {
    assert.deepEqual(of([]), fromPlan);
    const others = [
      summed(1, { drill: "other" }),
      summed(2, { environment: "elsewhere" }),
      summed(3, { complete: false }),
      { ...summed(4), running: true as const },
    ];
    assert.deepEqual(of(others), fromPlan);
    assert.deepEqual(
      expectedOf(input, [summed(1, { measure: "another" })]),
      fromPlan,
      "times of a drill that measured otherwise",
    );
  });

  it("ignores runs on another cluster of the same name", () => {
    const platform = { "etcd cluster": "cafe" };
    const runs = repeats(6, 1).map((run) => ({ ...run, platform }));
    const here = (clusterId: string): Expectation[] => of(runs, { platform: { "etcd cluster": clusterId } });
    assert.deepEqual(here("beef"), fromPlan);
    assert.equal(here("cafe")[0]!.runs, 6);
  });

  it("comes from the plan if that loses quorum and no earlier run did", () => {
    const plan = { ...heldRun.plan!, quorum: { voters: 9, down: 1, taken: 4, needed: 5, holds: false } };
    assert.deepEqual(of(repeats(6, 1), { plan }), fromPlan);
  });

  it("has no duration if a fix made the runs too different to predict one", () => {
    const runs = [15_000, 0, 0].map((ms, index) =>
      summed(index + 1, {
        slos: [
          {
            name: "writes are back",
            verdict: ms > 0 ? "broken" : "held",
            measured: "",
            used: ms / 5_000,
            times: [{ of: "longest outage", limitMs: 5_000, ms, plusMs: 0, minusMs: 0 }],
          },
        ],
      }),
    );
    assert.deepEqual(of(runs)[0], { slo: "writes are back", runs: 3, held: 2, says: "held in 2 of 3 runs here" });
  });

  it("is open if runs disagree, and has no duration if one never recovered", () => {
    const broken = summed(7, {
      slos: [
        {
          name: "writes are back",
          verdict: "broken",
          measured: "",
          used: 2,
          times: [{ of: "longest outage", limitMs: 5_000, ms: Infinity, plusMs: 0, minusMs: 0 }],
        },
      ],
    });
    const [writes] = of([...repeats(4, 1), broken]);
    assert.deepEqual(writes, { slo: "writes are back", runs: 5, held: 4, says: "held in 4 of 5 runs here" });
  });
});
