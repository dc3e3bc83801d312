import type { FaultSpec } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import {
  ExpectedError,
  matchesPattern,
  matchesPatterns,
  NothingSelected,
  type Cluster,
  type Inventory,
  type Node,
  type Pod,
  type Target,
  type Workload,
} from "../core/index.ts";
import { requireTargets } from "./select.ts";
import { isOwnPod } from "./own-pods.ts";

/** The keys that select pods; `zone` is their node's. */
export const podSelects = ["namespace", "labels", "owner", "node", "zone", "notZone", "names", "pick"] as const;

/** Whether a selection can only mean pods. */
export function selectsPods({ namespace, labels, owner }: Select): boolean {
  return namespace !== undefined || labels !== undefined || owner !== undefined;
}

/** @throws ExpectedError when the environment file has no Kubernetes */
export function clusterOf({ kubernetes }: Inventory, faultId: string): Cluster {
  if (kubernetes) return kubernetes;
  throw new NothingSelected(
    `fault ${faultId}: the environment file has no kubernetes section; add one with kubeconfig and context`,
  );
}

/**
 * Checks that a fault has enough targets.
 *
 * @throws ExpectedError when it doesn't; a terminating or missing namespace is given as the reason
 */
export function requireOnCluster<T>(
  found: readonly T[],
  { id, select }: Pick<FaultSpec, "id" | "select">,
  what: string,
  { kubernetes }: Inventory,
): void {
  const asked = select?.namespace;
  if (found.length === 0 && asked !== undefined && kubernetes) {
    const namespace = kubernetes.namespaces.find(({ name }) => name === asked);
    if (!namespace)
      throw new NothingSelected(
        `fault ${id}: there is no namespace ${asked}; there are ${kubernetes.namespaces.map(({ name }) => name).join(", ")}`,
      );
    if (namespace.terminating)
      throw new ExpectedError(
        `fault ${id}: namespace ${asked} is terminating: no ${what} in it can be hit, and nothing would come back`,
      );
  }
  const all = (/\bpod\b/.test(what) ? kubernetes?.pods.filter((pod) => !isOwnPod(pod)) : kubernetes?.workloads) ?? [];
  const near = all.filter(({ namespace }) => namespace === asked);
  requireTargets(found, select, id, what, near.length > 0 ? near : all);
}

/**
 * The running or pending pods that match a selection, sorted by namespace and name, before `pick`; never our own. Zones
 * must already be resolved.
 */
export function matchPods({ pods }: Cluster, select: Select): Pod[] {
  return pods
    .filter(
      (pod) =>
        !pod.terminating &&
        pod.phase !== "Succeeded" &&
        pod.phase !== "Failed" &&
        !isOwnPod(pod) &&
        matches(pod, select),
    )
    .sort((a, b) => byText(a.namespace, b.namespace) || byText(a.name, b.name));
}

function matches(pod: Pod, select: Select): boolean {
  if (select.namespace !== undefined && pod.namespace !== select.namespace) return false;
  if (select.labels !== undefined && !matchesPatterns(pod.labels, select.labels)) return false;
  if (select.owner !== undefined && !matchesPattern(pod.workload ?? "", select.owner)) return false;
  if (select.node !== undefined && pod.node !== select.node) return false;
  if (select.zone !== undefined && pod.zone !== select.zone) return false;
  if (select.notZone !== undefined && pod.zone === select.notZone) return false;
  return select.names === undefined || select.names.some((name) => name === pod.name || name === pod.uid);
}

/** The nodes that match a selection, sorted by name, before `pick`. Zones must already be resolved. */
export function matchNodes({ nodes }: Cluster, select: Select): Node[] {
  return nodes
    .filter((node) => {
      if (select.node !== undefined && node.name !== select.node) return false;
      if (select.labels !== undefined && !matchesPatterns(node.labels, select.labels)) return false;
      if (select.zone !== undefined && node.zone !== select.zone) return false;
      if (select.notZone !== undefined && node.zone === select.notZone) return false;
      return (
        select.names === undefined || select.names.some((name) => [node.name, node.uid, node.instanceId].includes(name))
      );
    })
    .sort((a, b) => byText(a.name, b.name));
}

/** The workloads that match a selection, sorted by namespace and name, before `pick`. */
export function matchWorkloads({ workloads }: Cluster, select: Select): Workload[] {
  return workloads
    .filter((workload) => {
      if (select.namespace !== undefined && workload.namespace !== select.namespace) return false;
      if (select.labels !== undefined && !matchesPatterns(workload.labels, select.labels)) return false;
      if (select.owner !== undefined && !matchesPattern(workload.ref, select.owner)) return false;
      return (
        select.names === undefined ||
        select.names.some((name) => [workload.name, workload.ref, workload.uid].includes(name))
      );
    })
    .sort((a, b) => byText(a.namespace, b.namespace) || byText(a.ref, b.ref));
}

/** Compares by code point: sorting ten thousand names by locale rules would take seconds. */
function byText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

export function podTarget({
  namespace,
  name,
  uid,
  zone,
  workload,
  node,
  hostNetwork,
  address,
  addresses = address === undefined ? [] : [address],
}: Pod): Target {
  return {
    kind: "pod",
    name,
    id: uid,
    zone,
    roles: [],
    group: undefined,
    etcdMember: undefined,
    namespace,
    ...(workload === undefined ? {} : { workload }),
    ...(node === undefined ? {} : { node }),
    ...(hostNetwork || addresses.length === 0 ? {} : { addresses }),
  };
}

export function nodeTarget({ name, uid, zone }: Node): Target {
  return { kind: "node", name, id: uid, zone, roles: [], group: undefined, etcdMember: undefined, node: name };
}

/** @param takes how many of its pods go down at once */
export function workloadTarget({ namespace, name, uid, ref }: Workload, takes: number): Target {
  return {
    kind: "workload",
    name,
    id: uid,
    zone: "",
    roles: [],
    group: undefined,
    etcdMember: undefined,
    namespace,
    workload: ref,
    takes,
  };
}
