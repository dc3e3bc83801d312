import { clusterNameOf, nodePoolKey, poolOf, type Instance } from "../core/index.ts";
import { isTerminalPhase } from "../kubernetes-model/index.ts";
import { isForbidden, listNodeClaims, resources, type NodePool, type V1Pod, type World } from "../platform/index.ts";

/** Credentials that were refused once aren't tried again, which would flood the audit log. */
const refused = new WeakSet<object>();

/**
 * Whether a node pool of Karpenter is proven to need no more machines than it has. Karpenter launches for pods, not for
 * a size, so it may replace machines with fewer, larger ones, or with none.
 *
 * @param member any machine that is or was in the pool
 * @param running all machines that run, without those that were killed
 * @returns false for other machines, and if the credentials can't read the pool, its claims or all pods
 * @throws if Kubernetes doesn't answer
 */
export async function needsNoMoreMachines(
  member: Instance,
  running: readonly Instance[],
  world: Pick<World, "environment" | "kubernetes">,
  signal: AbortSignal,
): Promise<boolean> {
  const name = member.tags[nodePoolKey];
  if (name === undefined || !world.environment.kubernetes || refused.has(world)) return false;
  const client = await world.kubernetes();
  try {
    const pool = await client.find<NodePool>({ resource: resources.nodepools, name }, { signal });
    if (!pool || pool.spec.replicas !== undefined) return false;

    // Any other claim is a launch that is under way, or a loss that Karpenter hasn't handled yet.
    const ids = new Set(running.filter((one) => poolOf(one) === poolOf(member)).map(({ id }) => id));
    const claims = await listNodeClaims(client, { pool: name, signal });
    if (claims.length !== ids.size || !claims.every(({ instanceId }) => ids.has(instanceId))) return false;

    const nodes = await client.nodes({ signal });
    const ready = new Set(nodes.filter((node) => node.ready).map(({ instanceId }) => instanceId));
    // Another cluster may have an empty pool of the same name.
    const isItsCluster = running.some((one) => ready.has(one.id) && clusterNameOf(one) === clusterNameOf(member));
    if (!isItsCluster || ![...ids].every((id) => ready.has(id))) return false;

    // The node of a killed machine is reported ready for a while.
    const alive = nodes.filter((node) => node.labels[nodePoolKey] !== name || ids.has(node.instanceId ?? ""));
    const names = new Set(alive.map((node) => node.name));
    const lacksNode = ({ spec, status }: V1Pod) =>
      (!isTerminalPhase(status?.phase) && !names.has(spec?.nodeName ?? "")) || undefined;
    // Unscheduled pods come first, as there are few of them.
    for (const scope of [{ fieldSelector: "spec.nodeName=" }, {}])
      if ((await client.all(resources.pods, scope, lacksNode, { signal })).length > 0) return false;
    return true;
  } catch (error) {
    if (!isForbidden(error)) throw error;
    refused.add(world);
    return false;
  }
}
