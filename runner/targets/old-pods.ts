import type { Inventory } from "../core/index.ts";
import type { Absence } from "../journal/index.ts";
import type { RequirementOf } from "./check-record.ts";
import { indexPods, ownerKey } from "./serving.ts";

/** The pods that began to stop during the run and still run. Those of a dead node only stay listed. */
export function oldPods(owner: RequirementOf<"old-pods">, { kubernetes }: Inventory, baseline: Inventory): Absence[] {
  const before = indexPods(baseline.kubernetes).byUid;
  const nodes = kubernetes?.nodes ?? [];
  const pods = (indexPods(kubernetes).byOwner.get(ownerKey(owner)) ?? [])
    .filter((pod) => pod.terminating && !pod.isStopped && pod.phase === "Running" && !before.get(pod.uid)?.terminating)
    .filter((pod) => nodes.length === 0 || nodes.some(({ name, ready }) => ready && name === pod.node));
  return pods.length === 0
    ? []
    : [{ code: "old-pods", namespace: owner.namespace, pods: pods.map(({ name }) => name) }];
}
