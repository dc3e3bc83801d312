import type { Select } from "../../../scenarios/select.ts";
import type { Inventory } from "../../core/index.ts";
import { leaderOf, matchesLeadership } from "../../kinds/index.ts";
import { inPod, type PodMember, type World } from "../../platform/index.ts";

/**
 * The members that run as pods and match a selection, before `pick`. Kubernetes is only queried if the environment has
 * a cluster and some member has no machine of its own.
 */
export async function matchPodMembers(
  inventory: Inventory,
  select: Select,
  world: World,
): Promise<{ members: PodMember[]; objections: string[] }> {
  // A member that doesn't answer is down with its machine, and Kubernetes may be down with etcd.
  const homeless =
    inventory.etcd?.members.filter(({ instanceId, status }) => instanceId === undefined && status !== undefined) ?? [];
  const { kubernetes } = world.environment;
  // Roles and tags only apply to machines.
  if (!kubernetes || homeless.length === 0 || select.role !== undefined || select.tags !== undefined)
    return { members: [], objections: [] };
  const cluster = await (await world.kubernetes()).cluster();
  const leader = leaderOf(inventory);
  const members = homeless
    .flatMap((member) => inPod(member, cluster, inventory))
    .filter(({ member }) => matchesLeadership(member, select, leader))
    .filter(
      ({ zone }) =>
        (select.zone === undefined || zone === select.zone) &&
        (select.notZone === undefined || zone !== select.notZone),
    )
    .filter(
      ({ member, pod }) =>
        select.names === undefined ||
        select.names.some((name) => [member.name, member.id, pod.name, pod.uid].includes(name)),
    );
  const other = members.length > 0 && kubernetes.clusterUid !== undefined && kubernetes.clusterUid !== cluster.uid;
  return {
    members,
    objections: other
      ? [
          `context ${kubernetes.context} points to Kubernetes cluster ${cluster.uid}, but the environment file expects ${kubernetes.clusterUid}`,
        ]
      : [],
  };
}
