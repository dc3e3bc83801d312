import { messageOf, type Inventory, type Node, type Plan } from "../../core/index.ts";
import type { World } from "../../platform/index.ts";

/**
 * The nodes on which a watchdog would go down along with what it has to restore: those that a plan hits or drains, or
 * whose machine it hits. Hitting a pod leaves its node up. Lists the nodes if the drill hasn't.
 *
 * @param tell warns if they can't be read: the watchdog may then be scheduled anywhere
 */
export async function nodesHitBy(
  { plan, inventory }: { readonly plan: Pick<Plan, "faults">; readonly inventory: Inventory },
  world: World,
  tell: (text: string) => void,
): Promise<string[]> {
  const targets = plan.faults.flatMap((fault) =>
    fault.targets.filter(({ kind }) => kind === "node" || kind === "instance"),
  );
  if (targets.length === 0) return [];
  const hit = new Set(targets.flatMap(({ id, node }) => [id, ...(node === undefined ? [] : [node])]));
  const isHit = ({ name, uid, instanceId }: Node): boolean =>
    [name, uid, instanceId].some((one) => one !== undefined && hit.has(one));
  try {
    const nodes = inventory.kubernetes?.nodes ?? (await (await world.kubernetes()).nodes());
    return nodes.filter(isHit).map(({ name }) => name);
  } catch (error) {
    tell(
      `the watchdog may be scheduled on a machine that is hit, because the cluster's nodes can't be read: ${messageOf(error)}`,
    );
    return [];
  }
}
