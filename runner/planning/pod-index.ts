import type { Cluster, Pod } from "../core/index.ts";

/** A cluster's pods, indexed for the guard, which runs hundreds of times in the search for limits that fit a drill. */
export interface PodIndex {
  readonly byUid: ReadonlyMap<string, Pod>;
  /** Those that aren't being deleted, by {@link ownerKey}. */
  readonly ofOwner: ReadonlyMap<string, PodCount>;
}

export interface PodCount {
  readonly all: number;
  readonly ready: number;
}

const known = new WeakMap<Cluster, PodIndex>();

/** @param cluster must not change afterwards */
export function indexPods(cluster: Cluster): PodIndex {
  const before = known.get(cluster);
  if (before) return before;
  const ofOwner = new Map<string, { all: number; ready: number }>();
  for (const pod of cluster.pods) {
    if (pod.terminating) continue;
    const key = ownerKey(pod.namespace, pod.workload ?? `pod/${pod.name}`);
    const count = ofOwner.get(key) ?? { all: 0, ready: 0 };
    count.all += 1;
    if (pod.ready) count.ready += 1;
    ofOwner.set(key, count);
  }
  const index = { byUid: new Map(cluster.pods.map((pod) => [pod.uid, pod])), ofOwner };
  known.set(cluster, index);
  return index;
}

/** @param ref `deployment/web`; `pod/x` for a standalone pod */
export function ownerKey(namespace: string, ref: string): string {
  return `${namespace}/${ref}`;
}
