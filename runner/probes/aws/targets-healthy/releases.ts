import type { LoadBalancingClient, RegisteredTarget, TargetGroup } from "../../../platform/index.ts";
import { readInBatches } from "./target-groups.ts";

/** Whether a target was taken out on purpose, rather than failing its checks. */
export function isDeregistered({ state, reason }: RegisteredTarget): boolean {
  return state === "draining" || reason === "Target.NotInUse";
}

/**
 * What has become of a target group whose targets were all deregistered. That alone is no sign of a release: ECS and
 * Kubernetes deregister what has crashed, too.
 *
 * @param watched the ARNs of the groups that are known to have had healthy targets
 * @returns the group on the same load balancer that has come into use; `retired` if there is none, but no load balancer
 *   sends to this one any more; undefined if it is simply down
 */
export async function successorOf(
  old: TargetGroup,
  watched: ReadonlySet<string>,
  client: LoadBalancingClient,
  signal?: AbortSignal,
): Promise<{ readonly group: TargetGroup; readonly healthy: number } | "retired" | undefined> {
  const inUse = (await client.targetGroups(signal)).filter(({ balancers }) => balancers.length > 0);
  const siblings = inUse.filter(
    ({ arn, balancers }) => !watched.has(arn) && balancers.some((one) => old.balancers.includes(one)),
  );
  const found = await readInBatches(siblings, async (group) => ({
    group,
    healthy: (await client.targets(group.arn, signal)).filter(({ state }) => state === "healthy").length,
  }));
  return found.find(({ healthy }) => healthy > 0) ?? (inUse.some(({ arn }) => arn === old.arn) ? undefined : "retired");
}
