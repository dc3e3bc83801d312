import {
  hasKind,
  poolOf,
  type Cluster,
  type EtcdMember,
  type Instance,
  type Inventory,
  type Pod,
} from "../core/index.ts";
import { leaderOf } from "../kinds/index.ts";

// What counts as serving. The counts before a fault and after it come from the same functions.

export function servingMembers(inventory: Inventory): EtcdMember[] {
  const leader = leaderOf(inventory);
  return leader === undefined ? [] : inventory.etcd!.members.filter(({ status }) => status?.leader === leader);
}

/** The running machines of a pool, or of a group that Auto Scaling doesn't list. */
export function runningIn(pool: string, { instances }: Inventory): Instance[] {
  return instances.filter((one) => one.state === "running" && (one.group ?? poolOf(one)) === pool);
}

/** How many of these machines are ready nodes; undefined if the cluster wasn't read. */
export function readyNodes(ids: readonly string[], { kubernetes }: Inventory): number | undefined {
  const own = new Set(ids);
  return kubernetes?.nodes.filter(({ ready, instanceId = "" }) => ready && own.has(instanceId)).length;
}

export function isReady({ ready, terminating }: Pod): boolean {
  return ready && !terminating;
}

/**
 * What a pod has in common with its replacement. Controllers such as Argo Rollouts make a ReplicaSet for each release,
 * named after a hash in the pod's labels: those count as one owner.
 */
export function ownerOfPod({ name, workload, labels }: Pod): string {
  if (workload === undefined || !hasKind(workload, "replicaset")) return workload ?? `pod/${name}`;
  const [, hash] = Object.entries(labels).find(([key]) => key.endsWith("pod-template-hash")) ?? [];
  return hash && workload.endsWith(`-${hash}`) ? `${workload.slice(0, -hash.length)}*` : workload;
}

export function ownerKey({ namespace, name }: { readonly namespace: string; readonly name: string }): string {
  return `${namespace}/${name}`;
}

export function ownerKeyOf(pod: Pod): string {
  return ownerKey({ namespace: pod.namespace, name: ownerOfPod(pod) });
}

interface PodIndex {
  readonly byUid: ReadonlyMap<string, Pod>;
  /** By {@link ownerKey}. */
  readonly byOwner: ReadonlyMap<string, readonly Pod[]>;
}

const indexes = new WeakMap<Cluster, PodIndex>();

/** Built once for each cluster, which must not change afterwards: a drill may hit thousands of pods. */
export function indexPods(cluster: Cluster | undefined): PodIndex {
  if (!cluster) return { byUid: new Map(), byOwner: new Map() };
  const index = indexes.get(cluster) ?? {
    byUid: new Map(cluster.pods.map((pod) => [pod.uid, pod])),
    byOwner: Map.groupBy(cluster.pods, ownerKeyOf),
  };
  indexes.set(cluster, index);
  return index;
}

/** How many of these pods have each container. */
export function countContainers(pods: readonly Pod[]): Record<string, number> {
  const names = pods.flatMap(({ containers, sidecars = [] }) => [...containers, ...sidecars]);
  return Object.fromEntries([...Map.groupBy(names, (name) => name)].map(([name, { length }]) => [name, length]));
}
