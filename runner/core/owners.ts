import { formatWorkloadId, hasKind } from "./workload-ref.ts";
import { matchesPattern, type Cluster, type Labels } from "./inventory.ts";

/** A pod, a workload, or a target that is one of them. */
interface Owned {
  readonly workload?: string | undefined;
  readonly ref?: string;
  readonly owners?: readonly string[] | undefined;
}

/** Every name that `select.owner` finds it by. */
export function ownerRefsOf({ workload, ref = workload, owners = [] }: Owned): readonly string[] {
  return ref === undefined ? owners : [ref, ...owners];
}

/** @param owner as in `select.owner`; undefined matches everything */
export function isOwnedBy(owned: Owned, owner: string | undefined): boolean {
  return owner === undefined || ownerRefsOf(owned).some((ref) => matchesPattern(ref, owner));
}

/** The name that its user knows it by: that of the custom resource behind it, if there is one. */
export function topOwnerOf(owned: Owned): string | undefined {
  const refs = ownerRefsOf(owned);
  return refs.findLast((ref) => !hasKind(ref, "replicaset")) ?? refs[0];
}

export function isDaemon({ workload, ref = workload }: Owned): boolean {
  return hasKind(ref, "daemonset");
}

/** A zone's pods and their workloads may both number thousands. */
const ownerIndexes = new WeakMap<Cluster, Map<string, { readonly labels: Labels }[]>>();

/** The labels of each of these owners that the cluster has. */
export function ownerLabelsOf(namespace: string | undefined, refs: readonly string[], cluster: Cluster): Labels[] {
  const index =
    ownerIndexes.get(cluster) ??
    Map.groupBy([...cluster.workloads, ...(cluster.customResources ?? [])], (one) =>
      formatWorkloadId(one.namespace, one.ref),
    );
  ownerIndexes.set(cluster, index);
  return refs.flatMap((ref) => index.get(formatWorkloadId(namespace, ref))?.map(({ labels }) => labels) ?? []);
}
