import { listed, type Cluster, type Target } from "../core/index.ts";
import { indexPods } from "./pod-index.ts";

/**
 * The targets that are missing from the cluster's inventory, so that no limit on them can be checked. An etcd member in
 * a pod is excluded: it is discovered separately, and covered by the quorum gate.
 *
 * @param cluster undefined if it wasn't read
 * @returns phrases that follow "would hit"
 */
export function missingTargets(targets: readonly Target[], cluster: Cluster | undefined): string[] {
  const ofCluster = targets.filter(
    ({ kind, etcdMember }) => kind !== "instance" && kind !== "process" && etcdMember === undefined,
  );
  const unseen = ofCluster.filter((target) => !isKnown(target, cluster)).map(({ name }) => name);
  const places = [...new Set(ofCluster.flatMap(({ namespace }) => namespace ?? []))];
  const nowhere = places.filter((name) => !cluster?.namespaces.some((one) => one.name === name));
  return [
    ...(unseen.length === 0 ? [] : [`${listed(unseen, 3)}, about which Kubernetes reports too little`]),
    ...(nowhere.length === 0 ? [] : [`pods in ${nowhere.join(", ")}, a namespace that Kubernetes does not list`]),
  ];
}

function isKnown({ kind, id, namespace }: Target, cluster: Cluster | undefined): boolean {
  if (!cluster) return false;
  if (kind === "node") return cluster.nodes.some(({ uid }) => uid === id);
  if (namespace === undefined) return false;
  if (kind === "workload") return cluster.workloads.some(({ uid }) => uid === id);
  const pod = indexPods(cluster).byUid.get(id);
  if (!pod) return false;
  // Jobs and custom resources aren't listed; they are assumed to have all their pods.
  const isListed = /^(deployment|statefulset|daemonset)\//.test(pod.workload ?? "");
  return (
    !isListed ||
    cluster.workloads.some((workload) => workload.namespace === pod.namespace && workload.ref === pod.workload)
  );
}
