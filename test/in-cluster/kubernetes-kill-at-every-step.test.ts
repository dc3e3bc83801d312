import { clusterOf, expectCluster } from "../e2e/cluster-state.ts";
import { killAtEveryStep } from "../e2e/every-step.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import { sample } from "../e2e/sample.ts";
import { sharedKubernetesLab } from "../e2e/shared-lab.ts";
import { undoableFaults } from "../e2e/undoable-faults.ts";

const probe = "kind: nodes-ready, every: 200ms, timeout: 10s";

describe("recover cleans up after a run on Kubernetes that is killed at any step", function () {
  this.timeout("20m");
  for (const { kind, line, objects } of sample(undoableFaults("kubernetes"), 1)) {
    it(kind, async () => {
      const lab = await sharedKubernetesLab();
      for (const object of objects) await make(lab, object);
      const before = await clusterOf(lab);
      await killAtEveryStep({ lab, fault: line, probe, expectAsBefore: () => expectCluster(lab, before) });
    });
  }
});

/** Makes an object, and waits until its pods are ready. */
async function make(lab: string, object: object): Promise<void> {
  const { metadata } = object as { metadata: { namespace: string; name: string } };
  await expectInside(lab, "sh", "-c", 'printf %s "$1" | kubectl apply -f -', "sh", JSON.stringify(object));
  await expectInside(
    lab,
    "kubectl",
    "-n",
    metadata.namespace,
    "rollout",
    "status",
    `deployment/${metadata.name}`,
    "--timeout=60s",
  );
}
