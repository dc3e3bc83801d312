// The workloads that a drill names, and those that only happen to run on a node that it hits.
import type { Scenario } from "../../scenarios/schema.ts";
import { hasKind, listedInProse, type Cluster, type Inventory, type Plan } from "../core/index.ts";
import { matchPods } from "../kinds/index.ts";
import { ownerKey, ownerKeyOf } from "../targets/index.ts";
import { podsAtOnce, workloadSums } from "./blast-radius.ts";
import { allHarmed, harmOf } from "./harm.ts";

/** The owner keys of the workloads that a fault or a probe selects by their name or their labels. */
export function namedWorkloads({ faults, probes }: Scenario, cluster: Cluster): Set<string> {
  return new Set(
    [...faults, ...Object.values(probes)].flatMap(({ select: { namespace, owner, labels } = {} }) =>
      (owner ?? labels) === undefined ? [] : matchPods(cluster, { namespace, owner, labels }).map(ownerKeyOf),
    ),
  );
}

/** These owners don't serve anybody from several nodes. */
const boundToNode = ["job", "daemonset", "node", "pod"] as const;

/** A drill that holds says nothing about another workload that has lost all its pods along with a node. */
export function otherWorkloadCaveats(scenario: Scenario, { faults, links = [] }: Plan, inventory: Inventory): string[] {
  const cluster = inventory.kubernetes;
  if (!cluster) return [];
  const named = namedWorkloads(scenario, cluster);
  const watched = new Set(links.flatMap(({ through = [] }) => through));
  // The faults of a drill may take turns, so each is looked at by itself.
  const sums = faults.flatMap((fault) => {
    const harm = harmOf(fault, inventory);
    return allHarmed(harm).some(({ kind }) => kind === "node") ? workloadSums(podsAtOnce(harm, cluster), cluster) : [];
  });
  const emptied = sums.filter(
    ({ namespace, ref, desired, down, taken }) =>
      taken > 0 &&
      down + taken >= desired &&
      !boundToNode.some((kind) => hasKind(ref, kind)) &&
      !named.has(ownerKey({ namespace, name: ref })) &&
      !watched.has(ref),
  );
  if (emptied.length === 0) return [];
  const names = [...new Set(emptied.map(({ namespace, ref }) => `${ref} in ${namespace}`))];
  return [
    `the fault also takes down ${listedInProse(names)}, as it hits all ${names.length === 1 ? "its" : "their"} pods`,
  ];
}
