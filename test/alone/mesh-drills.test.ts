import assert from "node:assert/strict";
import { drillsFor, sabotaged } from "../e2e/catalogue-drills.ts";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectToFail, runToVerdict } from "../e2e/run-to-verdict.ts";
import { sharedSpecimenLab } from "../e2e/shared-lab.ts";

const drills = await drillsFor("specimen");

describe("drills of the mesh, in the lab", function () {
  this.timeout("15m");
  const cluster = clusterUnderTest(sharedSpecimenLab);

  for (const { name: drill } of drills) {
    it(`${drill} is held`, async () => {
      await runToVerdict(0, { lab: cluster.lab, runs: cluster.runs, drill });
      const { slos, faults, probes } = cluster.runs.report();
      assert.ok(slos.every((slo) => slo.verdict === "held"));
      assert.ok(faults.every(({ open, error }) => !open && error === null));
      const answered = probes.flatMap(({ kind, streams }) => (kind === "http" ? streams.map(({ good }) => good) : []));
      assert.ok(
        answered.every((good) => good > 10),
        `requests through each node, or the load balancer, were answered: ${answered.join(", ")}`,
      );
    });
  }

  for (const one of sabotaged(drills)) {
    it(`${one.drill.name} does not pass under ${one.sabotage.join(" and ")}, for that reason`, () =>
      expectToFail(one, cluster));
  }
});
