import type { Cluster, Pod, Target } from "../core/index.ts";
import { indexPods, ownerKey } from "./pod-index.ts";

/** How many pods of one workload would be down: those that are not ready now, and those to be taken. */
export interface WorkloadSum {
  readonly namespace: string;
  /** `deployment/web`; `pod/x` for a standalone pod. */
  readonly ref: string;
  readonly desired: number;
  /** Not ready now; those to be taken are not counted twice. */
  readonly down: number;
  readonly taken: number;
}

/** The sum for each workload that these targets affect. */
export function workloadSums(targets: readonly Target[], cluster: Cluster): WorkloadSum[] {
  const sums = new Map<string, WorkloadSum>();
  const add = (namespace: string, ref: string, more: number): void => {
    const key = ownerKey(namespace, ref);
    const sum = sums.get(key) ?? emptySum(namespace, ref, cluster);
    sums.set(key, { ...sum, taken: sum.taken + more });
  };
  const { byUid } = indexPods(cluster);
  const counted = new Set<string>();
  for (const { kind, id, name, namespace = "", workload = byUid.get(id)?.workload, takes } of targets) {
    if (counted.has(id)) continue;
    counted.add(id);
    if (kind === "workload") add(namespace, workload ?? name, takes ?? 0);
    if (kind === "pod") add(namespace, workload ?? `pod/${name}`, isUp(byUid.get(id)) ? 1 : 0);
  }
  return [...sums.values()];
}

function isUp(pod: Pod | undefined): boolean {
  return pod !== undefined && pod.ready && !pod.terminating;
}

function emptySum(namespace: string, ref: string, cluster: Cluster): WorkloadSum {
  const workload = cluster.workloads.find((one) => one.namespace === namespace && one.ref === ref);
  const { all, ready } = indexPods(cluster).ofOwner.get(ownerKey(namespace, ref)) ?? { all: 0, ready: 0 };
  // A workload that isn't listed (a Job, a custom resource) is assumed to have all its pods.
  const desired = workload?.desired ?? all;
  return { namespace, ref, desired, down: Math.max(0, desired - ready), taken: 0 };
}

/** The most that may be down under a limit. Without one, at least one must stay up. */
export function mostDown(limit: number | string | undefined, desired: number): number {
  if (limit === "all") return Infinity;
  if (limit === undefined) return desired - 1;
  return typeof limit === "number" ? limit : Math.floor((desired * Number.parseFloat(limit)) / 100);
}
