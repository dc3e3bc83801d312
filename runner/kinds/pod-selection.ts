import type { FaultSpec } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import {
  ExpectedError,
  isOwnedBy,
  matchesPatterns,
  nodeOfMachine,
  NothingSelected,
  type Cluster,
  type Inventory,
  type Labels,
  type Node,
  type NodeIdentity,
  type Pod,
  type TagPatterns,
  type Target,
  type Workload,
} from "../core/index.ts";
import { isActivePod } from "../kubernetes-model/index.ts";
import { observerLabels, routeHelperLabels, trialPodLabels, wayLabels } from "../platform/index.ts";
import type { PlanContext } from "./fault-context.ts";
import { isNamedNode, matchesZone, pickFrom, requireTargets } from "./select.ts";

/** The keys that select pods; `zone` is their node's. */
export const podSelects = [
  "namespace",
  "labels",
  "owner",
  "node",
  "zone",
  "notZone",
  "names",
  "role",
  "notRole",
  "pick",
] as const;

export const workloadSelects = ["namespace", "labels", "owner", "names", "pick"] as const;

/**
 * A number of pods is picked among the ready ones, if there are enough: the loss of another would prove nothing. Faults
 * that overlap pick the same pods whatever the first has done to them.
 *
 * @throws ExpectedError when a fault selects too few pods
 */
export function pickPods(spec: Pick<FaultSpec, "id" | "select" | "overlaps">, { inventory, rng }: PlanContext): Pod[] {
  const select = spec.select ?? {};
  const { pick = "all" } = select;
  const matching = matchPods(clusterOf(inventory, spec.id), select);
  const ready = matching.filter((pod) => pod.ready);
  const hasEnough = pick !== "all" && !spec.overlaps && ready.length >= (typeof pick === "number" ? pick : 1);
  const picked = pickFrom(hasEnough ? ready : matching, pick, rng);
  requireOnCluster(picked, spec, "pod", inventory);
  return picked;
}

/**
 * @param what names the kinds of workload that `narrow` keeps
 * @throws ExpectedError when a fault selects too few workloads
 */
export function pickWorkloads(
  spec: FaultSpec,
  { inventory, rng }: PlanContext,
  what = "workload",
  narrow = (matching: Workload[]) => matching,
): Workload[] {
  const select = spec.select ?? {};
  const candidates = narrow(matchWorkloads(clusterOf(inventory, spec.id), select)).map((one) => ({ ...one, zone: "" }));
  const picked = pickFrom(candidates, select.pick ?? "all", rng);
  requireOnCluster(picked, spec, what, inventory, "workloads");
  return picked;
}

/** Whether a selection can only mean pods. */
export function selectsPods({ namespace, labels, owner }: Select): boolean {
  return namespace !== undefined || labels !== undefined || owner !== undefined;
}

/** @throws ExpectedError when the environment file has no Kubernetes */
export function clusterOf({ kubernetes }: Inventory, faultId: string): Cluster {
  if (kubernetes) return kubernetes;
  const reason = "the environment file has no kubernetes section; add one with kubeconfig and context";
  throw NothingSelected.ofFault(faultId, reason);
}

/** @throws ExpectedError when a fault has too few targets; names a terminating or missing namespace as the reason */
export function requireOnCluster<T>(
  found: readonly T[],
  { id, select }: Pick<FaultSpec, "id" | "select">,
  what: string,
  { kubernetes }: Inventory,
  among: "pods" | "workloads" = "pods",
): void {
  const asked = select?.namespace;
  if (found.length === 0 && asked !== undefined && kubernetes) {
    const namespace = kubernetes.namespaces.find(({ name }) => name === asked);
    if (!namespace) {
      const reason = `there is no namespace ${asked}; there are ${kubernetes.namespaces.map(({ name }) => name).join(", ")}`;
      throw NothingSelected.ofFault(id, reason);
    }
    if (namespace.terminating) {
      const reason = `namespace ${asked} is terminating: no ${what} in it can be hit, and nothing would recover`;
      throw ExpectedError.ofFault(id, reason);
    }
  }
  const all = (among === "pods" ? kubernetes?.pods.filter((pod) => !isOwnPod(pod)) : kubernetes?.workloads) ?? [];
  const near = all.filter(({ namespace }) => namespace === asked);
  requireTargets(found, select, id, what, near.length > 0 ? near : all);
}

/**
 * The running or pending pods that match a selection, sorted by namespace and name, before `pick`; never our own. Zones
 * must already be resolved.
 */
export function matchPods({ pods, namespaced }: Cluster, select: Select): Pod[] {
  if (namespaced && (select.zone ?? select.notZone) !== undefined)
    throw new ExpectedError(
      "pods can't be selected by zone without the right to read nodes; select them by owner or labels",
    );
  return pods
    .filter((pod) => isActivePod(pod) && !isOwnPod(pod) && matches(pod, select))
    .sort((a, b) => byText(a.namespace, b.namespace) || byText(a.name, b.name));
}

function matches(pod: Pod, select: Select): boolean {
  if (select.namespace !== undefined && pod.namespace !== select.namespace) return false;
  if (select.labels !== undefined && !matchesPatterns(pod.labels, select.labels)) return false;
  if (!isOwnedBy(pod, select.owner)) return false;
  if (select.node !== undefined && !isNamedNode(pod.node, select.node)) return false;
  if (!matchesZone(pod.zone, select)) return false;
  return select.names === undefined || select.names.some((name) => name === pod.name || name === pod.uid);
}

/** The nodes that match a selection, sorted by name, before `pick`. Zones must already be resolved. */
export function matchNodes({ nodes }: Cluster, select: Select): Node[] {
  return nodes
    .filter((node) => {
      if (select.node !== undefined && !isNamedNode(node.name, select.node)) return false;
      if (select.labels !== undefined && !matchesPatterns(node.labels, select.labels)) return false;
      if (!matchesZone(node.zone, select)) return false;
      return (
        select.names === undefined || select.names.some((name) => [node.name, node.uid, node.instanceId].includes(name))
      );
    })
    .sort((a, b) => byText(a.name, b.name));
}

/** The workloads that match a selection, sorted by namespace and name, before `pick`. */
function matchWorkloads({ workloads }: Cluster, select: Select): Workload[] {
  return workloads
    .filter((workload) => {
      if (select.namespace !== undefined && workload.namespace !== select.namespace) return false;
      if (select.labels !== undefined && !matchesPatterns(workload.labels, select.labels)) return false;
      if (!isOwnedBy(workload, select.owner)) return false;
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
  owners,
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
    ...(owners && { owners }),
    ...(node === undefined ? {} : { node }),
    ...(hostNetwork || addresses.length === 0 ? {} : { addresses }),
  };
}

export function nodeTarget({ name, uid, zone }: Node): Target {
  return { kind: "node", name, id: uid, zone, roles: [], group: undefined, etcdMember: undefined, node: name };
}

/** @param takes how many of its pods go down at once */
export function workloadTarget({ namespace, name, uid, ref, owners }: Workload, takes: number): Target {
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
    ...(owners && { owners }),
    takes,
  };
}

export const watchdogLabels = { "app.kubernetes.io/name": "firedrill", "app.kubernetes.io/component": "watchdog" };

/** For pods that restore what is broken: keeps autoscalers from evicting them when scaling nodes down. */
export const staysAnnotations = {
  "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
  "karpenter.sh/do-not-disrupt": "true",
};

/**
 * Whether a pod is one of firedrill's, such as a watchdog or an observer. No fault may hit it, and it may come and
 * go between a plan and its run. A pod with unknown labels is not ours.
 */
export function isOwnPod({ labels = {} }: { readonly labels?: Labels | undefined }): boolean {
  return [watchdogLabels, wayLabels, observerLabels, trialPodLabels, routeHelperLabels].some((own) =>
    matchesPatterns(labels, own),
  );
}

/** Whether a fault on the target hits this node, for example because the target is its machine. */
export function isNodeOf(target: Target, node: NodeIdentity): boolean {
  return target.kind !== "process" && nodeOfTarget(target, [node]) !== undefined;
}

/** The target if it is a node, or the node of a machine or of a process's machine. */
export function nodeOfTarget<T extends NodeIdentity>(target: Target, nodes: readonly T[] = []): T | undefined {
  const { kind, id, name, host = name, machine = id, address, node } = target;
  if (kind === "node") return nodes.find(({ uid }) => uid === id);
  if (kind === "process") return nodeOfMachine({ id: machine, name: machine, address }, nodes);
  if (kind !== "instance") return undefined;
  return nodes.find((one) => one.name === node) ?? nodeOfMachine({ id, name: host, address }, nodes);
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
 * Whether the faults may take a pod down: it, its workload, or a node with a pod of its workload is hit. True for all
 * pods if the targets are unknown.
 */
export function podsAtRisk(
  targets: readonly Target[],
  nodes: readonly NodeIdentity[],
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

/**
 * The label selector that lets the API filter as much as possible. It has no `*`, so patterns must be checked again
 * afterwards.
 */
export function labelSelectorOf(labels: TagPatterns | undefined): string | undefined {
  const parts = Object.entries(labels ?? {}).map(([key, value]) => (value.includes("*") ? key : `${key}=${value}`));
  return parts.length === 0 ? undefined : parts.join(",");
}
