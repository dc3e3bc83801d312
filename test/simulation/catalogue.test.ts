import assert from "node:assert/strict";
import { exitCodes } from "../../runner/core/index.ts";
import { expectReasons, sabotaged } from "../e2e/catalogue-drills.ts";
import { verdictText } from "../verdict-text.ts";
import { drills, impatient, judged } from "./catalogue-runs.ts";
import { catalogue } from "./catalogue.ts";

// test/alone/ expects the same of a few drills in a real lab, with the same seed.
describe("the catalogue in simulated time", () => {
  it("leaves out no drill that can be simulated", () =>
    assert.deepEqual(drills.flatMap(({ of }) => of.map(({ name }) => name)).sort(), [...catalogue.keys()].sort()));

  for (const { of, cluster: its } of drills) {
    for (const { name } of of) {
      it(`${name} is held`, async () => {
        const { verdict, slos } = await judged(catalogue.get(name)!, { cluster: its });
        assert.equal(verdict.value, "held", verdictText(verdict));
        assert.ok(slos.every((slo) => slo.verdict === "held"));
        if (name === "linkerd-frozen") assert.match(verdictText(verdict), /still failing when firedrill undid/);
      });
    }
    for (const one of sabotaged(of)) {
      it(`${one.drill.name} fails under ${one.sabotage.join(" and ")}, for that reason`, async () => {
        const run = await judged(impatient(one), { cluster: its, sabotage: one.sabotage });
        const needsHuman = one.failures.some(({ undo }) => undo !== undefined);
        assert.equal(
          run.verdict.exitCode,
          needsHuman ? exitCodes.notUndone : exitCodes.broken,
          verdictText(run.verdict),
        );
        expectReasons(run, one.failures);
      });
    }
  }
});
