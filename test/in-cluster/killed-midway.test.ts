import { clusterOf, expectCluster } from "../e2e/cluster-state.ts";
import { killAtSampledSteps } from "../e2e/kill-midway.ts";
import { sharedKubernetesLab } from "../e2e/shared-lab.ts";

const probe = "kind: nodes-ready, every: 200ms, timeout: 10s";

describe("recover cleans up after a run on Kubernetes that is killed at a sample of its steps", function () {
  this.timeout("20m");
  for (const [kind, how] of [
    ["network-deny", "changes objects"],
    ["container-signal", "runs a command in a container"],
  ]) {
    it(`${kind}, which ${how}`, async () => {
      const lab = await sharedKubernetesLab();
      const before = await clusterOf(lab);
      const fault = `kind: ${kind}, select: { namespace: shop, owner: deployment/web, pick: 1 }`;
      await killAtSampledSteps({ lab, fault, probe, expectAsBefore: () => expectCluster(lab, before) });
    });
  }
});
