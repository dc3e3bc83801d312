/** The loss of a standby says little, so a fault that picks one pod of a workload picks the holder of its Lease. */
import type { FaultSpec } from "../../scenarios/schema.ts";
import { ExpectedError, listed, realClock, type FaultPlan } from "../core/index.ts";
import type { PlanContext } from "../kinds/index.ts";
import { leadersAmong, type Leader } from "../platform/index.ts";
import { indexPods, ownerKeyOf } from "../targets/index.ts";

type Context = Pick<PlanContext, "world" | "inventory" | "clock" | "signal">;

/**
 * The plan, aimed at the leader if the selection leaves that choice, and saying who leads.
 *
 * @param drawAmong plans the fault on one of these pods; undefined if it selects none of them, or may not hit them
 * @returns with `among`, the pods that it now picks from
 */
export async function aimedAtLeader(
  { select = {} }: FaultSpec,
  drawn: FaultPlan,
  context: Context,
  drawAmong?: (ids: readonly string[]) => Promise<FaultPlan | undefined>,
): Promise<{ plan: FaultPlan; among?: readonly string[] }> {
  const leaders = await leadersBeside(drawn, context);
  if (leaders.length === 0) return { plan: drawn };
  const ids = [...new Set(leaders.map(({ pod }) => pod.uid))];
  const hasChoice = select.pick === 1 && !select.names && !select.mesh;
  const aimed = hasChoice ? await drawAmong?.(ids) : undefined;
  const plan = aimed ?? drawn;
  const own = leaders.filter(({ pod }) => pod.uid === plan.targets[0]!.id);
  const [{ pod }] = (own.length > 0 ? own : leaders) as [Leader];
  const leases = leaders.flatMap((one) => (one.pod === pod ? one.lease.name : []));
  const holds = `${pod.name} holds Lease ${listed(leases, 2)}`;
  const says = `${plan.says}; ${own.length > 0 ? `${holds}, so it is the leader` : `this is a standby, as ${holds}`}`;
  return { plan: { ...plan, says }, ...(aimed && { among: ids }) };
}

/** The leaders of a single pod's workload. If the Leases can't be read, the run says that they were not checked. */
async function leadersBeside(
  { targets }: FaultPlan,
  { world, inventory, clock = realClock, signal }: Context,
): Promise<Leader[]> {
  const hit = targets.length === 1 ? indexPods(inventory.kubernetes).byUid.get(targets[0]!.id) : undefined;
  if (!hit?.workload) return [];
  const pods = inventory.kubernetes!.pods.filter(({ namespace }) => namespace === hit.namespace);
  try {
    const all = await leadersAmong(pods, hit.namespace, await world.kubernetes(), { signal, nowMs: clock.wall() });
    return all.filter(({ pod }) => ownerKeyOf(pod) === ownerKeyOf(hit));
  } catch (error) {
    if (error instanceof ExpectedError) return [];
    throw error;
  }
}
