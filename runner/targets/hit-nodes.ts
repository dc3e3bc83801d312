import { messageOf, type Cluster, type Target } from "../core/index.ts";
import type { RunNote } from "../journal/index.ts";
import { isNodeOf } from "../kinds/index.ts";
import type { World } from "../platform/index.ts";

/**
 * Reads the cluster if any of these machines is one of its nodes. A fault on machines needs no permissions in
 * Kubernetes, so what can't be read is only noted.
 *
 * @returns undefined if none is known to be a node; a cluster without pods if only those can't be read
 */
export async function clusterOfMachines(
  targets: readonly Target[],
  { world, note }: { readonly world: Pick<World, "environment" | "kubernetes">; note(fact: RunNote): void },
  signal: AbortSignal,
): Promise<Cluster | undefined> {
  const machines = targets.filter(({ kind }) => kind === "instance");
  if (!world.environment.kubernetes || machines.length === 0) return undefined;
  let withoutPods: Cluster | undefined;
  try {
    const client = await world.kubernetes();
    withoutPods = await client.cluster({ namespaces: [], signal });
    const hitsNode = withoutPods.nodes.some((node) => machines.some((machine) => isNodeOf(machine, node)));
    return hitsNode ? await client.cluster({ signal }) : undefined;
  } catch (error) {
    if (!signal.aborted) note({ code: "unreadable", what: withoutPods ? "pods" : "nodes", why: messageOf(error) });
    return withoutPods;
  }
}
