import type { Pod, Target, WatchedNode } from "../core/index.ts";

/** Whether a fault on the target hits this node, for example because the target is its machine. */
export function isNodeOf(
  { kind, id, node }: Target,
  { uid, instanceId, name }: Pick<WatchedNode, "uid" | "instanceId" | "name">,
): boolean {
  if (kind !== "node" && kind !== "instance") return false;
  return uid === id || instanceId === id || (kind === "instance" && name === node);
}

type AnyPod = Pick<Pod, "namespace" | "workload" | "uid" | "node">;

/** What a pod's replacement has in common with it. */
export function workloadKey({
  namespace,
  workload,
  uid,
}: {
  readonly namespace?: string | undefined;
  readonly workload?: string | undefined;
  readonly uid?: string;
}): string {
  return `${namespace} ${workload ?? uid}`;
}

/**
 * Whether the faults may take a pod down: it is hit, its workload is hit, or its workload has a pod on a node that is
 * hit. True for all pods if it is unknown what will be hit.
 *
 * @param pods the current pods
 */
export function podsAtRisk(
  targets: readonly Target[],
  nodes: readonly Pick<WatchedNode, "uid" | "instanceId" | "name">[],
  pods: Iterable<AnyPod>,
): (pod: AnyPod) => boolean {
  const lost = new Set(
    nodes.filter((node) => targets.some((target) => isNodeOf(target, node))).map(({ name }) => name),
  );
  const inCluster = targets.filter(({ kind }) => kind === "pod" || kind === "workload");
  if (lost.size === 0 && inCluster.length === 0) return () => true;
  const keys = new Set(
    inCluster.map(({ namespace = "", workload, id }) => workloadKey({ namespace, workload, uid: id })),
  );
  for (const pod of pods) if (lost.has(pod.node ?? "")) keys.add(workloadKey(pod));
  return (pod) => keys.has(workloadKey(pod)) || lost.has(pod.node ?? "");
}
