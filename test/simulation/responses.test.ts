import assert from "node:assert/strict";
import { counterpartsOf } from "../../runner/history/expected.ts";
import { summaryOf } from "../../runner/history/summary.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { catalogue } from "./catalogue.ts";
import { drawLife } from "./draw-life.ts";
import { violationsOf } from "./invariants.ts";
import { judged } from "./catalogue-runs.ts";
import { quickCluster, type DrawnDrill } from "./life.ts";
import { live } from "./live.ts";

const kinds = await loadKinds();
const drill = catalogue.get("edge-zone-shifted")!;
const { "load-balancer": _balancer, "people-act-after": _after, ...parameters } = drill.parameters!;
/** As `--without-responses` leaves it. */
const left: DrawnDrill = { ...drill, parameters, respond: [] };

async function ran(its: DrawnDrill, sabotage: readonly string[] = []): Promise<JudgedRun> {
  return judged(its, { cluster: { ...quickCluster, hasMesh: true }, sabotage }, 1);
}

describe("a drill with a response", () => {
  it("recovers long before one without it, and the two runs find each other", async () => {
    const [quick, slow] = [await ran(drill), await ran(left)];
    const [response] = quick.responses!.given;
    assert.deepEqual(
      [response!.id, response!.to, response!.open, response!.effect?.value],
      ["shift", "slow", false, "seen"],
    );
    assert.ok(response!.inForce!.min >= 5_000 && response!.inForce!.max < 10_000, JSON.stringify(response!.inForce));
    const [well] = quick.responses!.well;
    assert.ok(well!.minMs > 4_000 && well!.maxMs! < 15_000 && !well!.onceUndone, JSON.stringify(well));
    assert.deepEqual(
      [slow.responses!.leftOut, slow.responses!.well[0]!.onceUndone, slow.verdict.value],
      [true, true, "broken"],
    );

    const runs = [quick, slow].map((run, index) => ({ ...summaryOf(run), run: `run-${index + 1}` }));
    const found = (run: JudgedRun): string[] => counterpartsOf(run, runs).map((one) => one.run);
    assert.deepEqual([found(quick), found(slow)], [["run-2"], ["run-1"]]);
    assert.deepEqual(
      found({ ...quick, scenario: { ...quick.scenario, recovery: { ...quick.scenario.recovery, stableFor: 1 } } }),
      [],
      "what measures otherwise is nothing to compare with",
    );
  });

  it("leaves no shift behind, whatever happens to the harness, AWS or the platform @nightly", async () => {
    const impatient: DrawnDrill = { ...drill, recovery: { timeout: "60s", stableFor: "2s" } };
    const drawn = Array.from({ length: 20 }, (_, seed) => drawLife(seed, kinds)).filter(
      (life) => life.platform.cluster,
    );
    let responded = 0;
    for (const life of drawn.slice(0, 6)) {
      const lived = await live(
        {
          ...life,
          drill: impatient,
          platform: { ...life.platform, cluster: { ...life.platform.cluster!, hasMesh: true } },
        },
        kinds,
      );
      assert.deepEqual(violationsOf(lived), [], `seed ${life.seed}`);
      if (lived.journal.includes('"respondsTo":"slow"')) responded += 1;
    }
    assert.ok(responded > 1, `only ${responded} came so far`);
  });

  it("doesn't count as a hit, and times still count from the fault", async () => {
    const { plan, faults, milestones: _milestones, run } = await ran(drill);
    assert.deepEqual(
      [faults.map(({ id }) => id), plan!.faults.map(({ id }) => id), plan!.responses!.map(({ id }) => id)],
      [["slow"], ["slow"], ["shift"]],
    );
    assert.equal(plan!.blastRadius.instances, 0);
    assert.equal(faults[0]!.intentMs, 0);
    assert.notEqual(run.firstFaultAt, null);
  });
});
