import assert from "node:assert/strict";
import { expectReasons, sabotaged } from "../e2e/catalogue-drills.ts";
import { drills, impatient, judged } from "./catalogue-runs.ts";
import { catalogue } from "./catalogue.ts";

// The same verdicts as in test/alone/: each drill holds, and fails under its sabotage for the reason that it names.
describe("the catalogue in simulated time", () => {
  it("gives every drill the verdict that it gets in the lab with the same seed", () =>
    assert.deepEqual(drills.flatMap(({ of }) => of.map(({ name }) => name)).sort(), [...catalogue.keys()].sort()));

  for (const { of, cluster: its } of drills) {
    for (const { name } of of) {
      it(`${name} is held`, async () => {
        const { verdict, slos } = await judged(catalogue.get(name)!, { cluster: its });
        assert.equal(verdict.value, "held", verdict.headline);
        assert.ok(slos.every((slo) => slo.verdict === "held"));
        if (name === "linkerd-frozen") assert.match(verdict.headline, /lasted until firedrill undid/);
      });
    }
    for (const one of sabotaged(of)) {
      it(`${one.drill.name} is not held under ${one.sabotage.join(" and ")}, for that reason`, async () => {
        const run = await judged(impatient(one), { cluster: its, sabotage: one.sabotage });
        assert.notEqual(run.verdict.value, "held");
        expectReasons(run, one.failures);
      });
    }
  }
});
