import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { appContainer } from "./application.ts";
import { judged } from "./catalogue-runs.ts";
import { quickCluster } from "./life.ts";

const application = {
  owners: ["ReplicaSet", "Deployment"],
  containers: [appContainer],
  nativeSidecars: ["linkerd-proxy"],
};

/** Its only probe watches another workload. */
async function verdictOf(fault: object, sabotage: readonly string[]) {
  const drill = {
    name: "replace",
    title: "Replace pods in a mesh",
    why: "They need their proxy.",
    probes: { web: { kind: "workload-available", select: { namespace: "shop", owner: "deployment/web" } } },
    baseline: { for: "2s" },
    faults: [{ id: "f", kind: "", select: { namespace: "shop", owner: "deployment/orders", pick: 1 }, ...fault }],
    slos: [{ name: "web is available", probe: "web", always: true }],
    recovery: { timeout: "1m", stableFor: "2s" },
  };
  return (await judged(drill, { cluster: { ...quickCluster, application }, sabotage })).verdict;
}

describe("a pod that comes back without its proxy", () => {
  for (const kind of ["pod-kill", "rollout-restart"])
    it(`breaks a drill with ${kind} whatever its SLOs, and is left to a human by name`, async () => {
      assert.equal((await verdictOf({ kind }, [])).value, "held");
      const verdict = await verdictOf({ kind }, ["no-sidecar"]);
      assert.deepEqual([verdict.value, verdict.exitCode], ["broken", 6], verdictText(verdict));
      assert.match(
        verdictText(verdict),
        /Recovery: pods? orders-.* came back without (its|their) proxy.*\n\tkubectl .*-n shop delete pod orders-/,
      );
    });
});
