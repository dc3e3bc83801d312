import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { judged } from "./catalogue-runs.ts";
import { catalogue } from "./catalogue.ts";
import { quickCluster } from "./life.ts";

function rollout(slo: object, sabotage: readonly string[] = []) {
  const { failsWhen: _failsWhen, parameters: _parameters, ...base } = catalogue.get("pod-kill")!;
  const select = { namespace: "shop", owner: "deployment/web" };
  const drill = {
    ...base,
    probes: { web: { kind: "workload-available", every: "250ms", select } },
    faults: [{ id: "rollout", kind: "rollout-restart", at: "0s", select }],
    slos: [{ name: "web is available", probe: "web", ...slo }],
    abort: [{ probe: "web", badFor: "2s" }],
    limits: { pods: 3 },
    recovery: { timeout: "2m", stableFor: "2s" },
  };
  return judged(drill, { cluster: quickCluster, sabotage }, 1);
}

describe("a rollout that keeps all replicas available", () => {
  it("is no downtime", async () => {
    const { verdict } = await rollout({ always: true });
    assert.equal(verdict.value, "held", verdictText(verdict));
  });

  it("has only recovered once it is complete", async () => {
    assert.equal((await rollout({ recoversWithin: "1s" })).verdict.value, "broken");
    assert.equal((await rollout({ recoversWithin: "1m" })).verdict.value, "held");
  });

  it("is not held if it never finishes", async () => {
    const { verdict } = await rollout({ always: true }, ["no-reschedule"]);
    assert.equal(verdict.value, "inconclusive", verdictText(verdict));
    assert.match(
      verdictText(verdict),
      /^Recovery: not recovered .*the rollout of deployment\/web in shop still has \d old pods/m,
    );
  });
});
