import type { Select } from "../../scenarios/select.ts";
import { isDaemon } from "../core/index.ts";
import { isNodeOf, matchesNode, matchInstances, matchPods, nodeOfTarget, type PlannedHits } from "../kinds/index.ts";
import { membersByPod } from "../platform/index.ts";

// Implementations of `Probe.watchesTargets`. With `atLeast`, a probe can do without some of what it counts.

interface Spec {
  readonly select?: Select | undefined;
  readonly atLeast?: unknown;
}

export function hitsEtcdMember(_spec: unknown, { hit, inventory }: PlannedHits): boolean {
  const inPods = membersByPod(inventory);
  return hit.some(({ id, kind, etcdMember }) => etcdMember !== undefined || kind === "member" || inPods.has(id));
}

export function hitsInstance({ select = {} }: Spec, { hit, inventory }: PlannedHits): boolean {
  return matchInstances(inventory, select).some(({ id }) => hit.some((target) => target.id === id));
}

export function hitsNode({ select = {}, atLeast }: Spec, { hit, inventory }: PlannedHits): boolean {
  const nodes = inventory.kubernetes?.nodes.filter((node) => matchesNode(node, select)) ?? [];
  return atLeast === undefined && hit.some((target) => nodeOfTarget(target, nodes) !== undefined);
}

export function hitsPod({ select = {}, atLeast }: Spec, { hit, inventory: { kubernetes } }: PlannedHits): boolean {
  if (atLeast !== undefined || !kubernetes) return false;
  const { names: workloads, ...ofPods } = select;
  const nodes = new Set(
    kubernetes.nodes.filter((node) => hit.some((target) => isNodeOf(target, node))).map(({ name }) => name),
  );
  const ids = new Set(hit.map(({ id }) => id));
  const scaled = hit.filter(({ kind }) => kind === "workload");
  return matchPods(kubernetes, ofPods)
    .filter(({ workload = "" }) => workloads?.some((name) => workload.endsWith(`/${name}`)) ?? true)
    .some(
      ({ uid, node = "", namespace, workload }) =>
        ids.has(uid) ||
        nodes.has(node) ||
        scaled.some((one) => one.namespace === namespace && one.workload === workload),
    );
}

/** Whether every selected node is silenced, or has a daemon that is hit: requests through their proxies have no other way. */
export function hitsEveryNodeProxy({ select = {} }: Spec, { hit, inventory }: PlannedHits): boolean {
  const nodes = inventory.kubernetes?.nodes.filter((node) => matchesNode(node, select)) ?? [];
  const daemons = hit.filter(isDaemon);
  const isHit = (node: (typeof nodes)[number]): boolean =>
    daemons.some((daemon) => daemon.node === node.name) || hit.some((one) => one.silenced && isNodeOf(one, node));
  return nodes.length > 0 && nodes.every(isHit);
}
