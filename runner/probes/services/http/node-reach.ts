/** What requests with `via: node-local` depend on: the selected nodes, and the daemons on them. */
import type { Select } from "../../../../scenarios/select.ts";
import { isDaemon, type Inventory, type Node, type Target } from "../../../core/index.ts";
import { opaque, isNodeOf, matchesNode, type Affects, type PlannedHits } from "../../../kinds/index.ts";

/** Nothing shows which of a node's daemons is the proxy. */
export function throughNodeProxies(select: Select, inventory: Inventory): Affects {
  const nodes = selectedNodes(select, inventory);
  return opaque((target) => (nodes.some((node) => isNodeOf(target, node)) ? "yes" : "unknown"));
}

/** Whether every selected node is silenced, or has a daemon that is hit: requests through their proxies have no other way. */
export function hitsEveryNodeProxy(select: Select, { hit, inventory }: PlannedHits): boolean {
  const nodes = selectedNodes(select, inventory);
  return (
    nodes.length > 0 &&
    nodes.every((node) => hit.some((target) => isDaemonOn(target, node) || (target.silenced && isNodeOf(target, node))))
  );
}

function selectedNodes(select: Select, { kubernetes }: Inventory): Node[] {
  return kubernetes?.nodes.filter((node) => matchesNode(node, select)) ?? [];
}

function isDaemonOn(target: Target, { name }: Node): boolean {
  return target.node === name && isDaemon(target);
}
