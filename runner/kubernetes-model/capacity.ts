/** What is free on a node, and whether a pod fits there. */
import type { ClusterVolume } from "./cluster.ts";
import { matchesTerms, mayRunOn } from "./nodes.ts";
import type { PodNeeds, SeenNode, SeenPod } from "./schemas.ts";

export const nodeResources = ["cpuMilli", "memoryBytes", "pods"] as const;
export type Amounts = Record<(typeof nodeResources)[number], number>;

export interface NodeCapacity {
  readonly node: SeenNode;
  readonly free: Amounts;
  /** What its pods hold, by priority: pods with a higher priority may take it. */
  readonly held: Map<number, Amounts>;
}

export const noAmounts = (): Amounts => ({ cpuMilli: 0, memoryBytes: 0, pods: 0 });

/** Without a `pods` count, it is one pod. */
export function addAmounts(
  to: Amounts,
  { cpuMilli, memoryBytes, pods = 1 }: Pick<PodNeeds, "cpuMilli" | "memoryBytes"> & { readonly pods?: number },
): void {
  to.cpuMilli += cpuMilli;
  to.memoryBytes += memoryBytes;
  to.pods += pods;
}

/** Without any pods. */
export function capacityOf(node: SeenNode): NodeCapacity {
  return { node, free: { cpuMilli: node.cpuMilli, memoryBytes: node.memoryBytes, pods: node.pods }, held: new Map() };
}

/** Books a pod on a node, or with -1 releases what it held. */
export function occupy({ free, held }: NodeCapacity, needs: PodNeeds, pods: 1 | -1): void {
  const taken = { cpuMilli: pods * needs.cpuMilli, memoryBytes: pods * needs.memoryBytes, pods };
  for (const resource of nodeResources) free[resource] -= taken[resource];
  const sum = held.get(needs.priority) ?? noAmounts();
  held.set(needs.priority, sum);
  addAmounts(sum, taken);
}

/**
 * The nodes that could take a pod, apart from its rules about other pods. `left` is what would still be free there:
 * negative if other pods would have to be preempted.
 *
 * @param volumes by `shop/data`
 */
export function nodesWithRoom<T extends NodeCapacity>(
  pod: SeenPod,
  needs: PodNeeds,
  nodes: readonly T[],
  volumes: ReadonlyMap<string, ClusterVolume>,
): { on: T; left: Amounts }[] {
  const disks = (pod.claims ?? []).map((claim) => volumes.get(`${pod.namespace}/${claim}`)?.nodeTerms);
  const asked: Amounts = { cpuMilli: needs.cpuMilli, memoryBytes: needs.memoryBytes, pods: 1 };
  return nodes.flatMap((on) => {
    const { node, free, held } = on;
    if (!mayRunOn(needs, node) || !disks.every((terms) => matchesTerms(terms, node))) return [];
    const left = remainder(free, asked);
    return isEnough(left) || isEnough(remainder(withoutLess(free, held, needs.priority), asked)) ? { on, left } : [];
  });
}

function remainder(free: Amounts, asked: Amounts): Amounts {
  // A node that is short of a resource still takes pods that don't request it.
  const of = (resource: keyof Amounts): number =>
    asked[resource] === 0 ? Math.max(0, free[resource]) : free[resource] - asked[resource];
  return { cpuMilli: of("cpuMilli"), memoryBytes: of("memoryBytes"), pods: of("pods") };
}

export function isEnough(left: Amounts): boolean {
  return left.cpuMilli >= 0 && left.memoryBytes >= 0 && left.pods >= 0;
}

/** What would be free without the lower-priority pods. */
function withoutLess(free: Amounts, held: NodeCapacity["held"], priority: number): Amounts {
  const sum = { ...free };
  for (const [own, amounts] of held) if (own < priority) addAmounts(sum, amounts);
  return sum;
}
