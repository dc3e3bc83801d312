import assert from "node:assert/strict";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectBroken, runToVerdict } from "../e2e/run-to-verdict.ts";
import { sharedSpecimenLab } from "../e2e/shared-lab.ts";

describe("drills of the mesh, in the lab", function () {
  this.timeout("15m");
  const cluster = clusterUnderTest(sharedSpecimenLab);

  it("linkerd-kill-one-node is held", async () => {
    await runToVerdict(0, { lab: cluster.lab, runs: cluster.runs, drill: "linkerd-kill-one-node" });
    const { slos, faults, probes } = cluster.runs.report();
    assert.ok(slos.every((slo) => slo.verdict === "held"));
    assert.ok(faults.every(({ open, error }) => !open && error === null));
    const answered = probes.flatMap(({ kind, streams }) => (kind === "http" ? streams.map(({ good }) => good) : []));
    assert.ok(
      answered.length > 0 && answered.every((good) => good > 10),
      `requests through each node were answered: ${answered.join(", ")}`,
    );
  });

  // The only real runs of the probes turned-away and policy-unchanged.
  for (const drill of ["flood-turned-away", "walled-machine-loss"])
    it(`${drill} is held`, () => runToVerdict(0, { lab: cluster.lab, runs: cluster.runs, drill }));

  it("gateway-loss is broken under gateway-single-replica, for that reason", () =>
    expectBroken("gateway-loss", "gateway-single-replica", cluster));
});
