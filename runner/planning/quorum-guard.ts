/** The guard's checks on etcd's members and their quorum. */
import type { Scenario } from "../../scenarios/schema.ts";
import { advice, count, type Cluster, type Inventory, type Target } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { unlistedMember, usesPorts } from "../platform/index.ts";
import { isAvailable } from "./blast-radius.ts";
import { atOnce, type Harm } from "./harm.ts";
import { passedLimits, unknownFor } from "./limits.ts";
import { already, describeSum, isHealthy, quorumSum, takenFromEtcd } from "./quorum.ts";

interface QuorumInput {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly inventory: Inventory;
  readonly harms: readonly Harm[];
}

const selectFewer = "select fewer members";

export function tooManyMembersDown(input: QuorumInput): string | undefined {
  const targets = takenFromEtcd(input.harms, input.inventory);
  const sum = quorumSum(targets, input.inventory);
  if (!sum)
    return (
      input.environment.etcd && unknownFor(input, "etcdMembersDown", "cannot tell how many etcd members would be down")
    );
  const doubtful = mayHostMembers(targets, input.inventory);
  const down = sum.down + sum.taken;
  const passed = passedLimits(input, "etcdMembersDown", (limit) => down > limit);
  if (passed !== undefined)
    return `${count(down, "etcd member")} would be down${already(sum.down, "unhealthy")}, ${membersUnlisted(input.inventory) ?? passed}`;
  const mayPass = passedLimits(input, "etcdMembersDown", (limit) => down + doubtful > limit);
  return (
    mayPass &&
    `${count(down + doubtful, "etcd member")} might be down, since the machines of ${doubtful} of them are unknown, and ${mayPass}`
  );
}

/**
 * Regardless of this plan's targets: a drill that permits quorum loss will cause it on a day when a member is already
 * down.
 */
export function quorumLossForbidden({ scenario, environment }: QuorumInput): string | undefined {
  if (environment.limits.quorumLoss !== "never" || scenario.limits.quorumLoss !== "expected") return undefined;
  return `drill ${scenario.name} says limits.quorumLoss: expected, but environment ${environment.name} says limits.quorumLoss: never; run it where etcd may lose its quorum`;
}

/** Members that can't be asked count as down, and raising a limit would be the wrong remedy. */
function membersUnlisted({ etcd }: Inventory): string | undefined {
  const unlisted = etcd?.members.filter(({ silence }) => silence === unlistedMember) ?? [];
  if (unlisted.length === 0) return undefined;
  return `counting ${unlisted.map(({ name, id }) => name || id).join(", ")}, to which no endpoint leads; list each member's own address under etcd.endpoints, not a load balancer's`;
}

export function quorumLost({ scenario, environment, harms, inventory }: QuorumInput): string | undefined {
  const takes = harms.some(({ fault }) => fault.targets.length > 0);
  if (!environment.etcd || !takes || scenario.limits.quorumLoss === "expected") return undefined;
  const taken = takenFromEtcd(harms, inventory);
  const sum = quorumSum(taken, inventory);
  if (!sum) return `quorum could not be calculated: etcd did not list its members; look again: ${advice("plan")}`;
  const unless =
    environment.limits.quorumLoss === "never" ? selectFewer : "if that is intended, set limits.quorumLoss: expected";
  if (!sum.holds) return `etcd would lose quorum: ${describeSum(sum)}; ${membersUnlisted(inventory) ?? unless}`;
  const doubtful = mayHostMembers(taken, inventory);
  if (sum.voters - sum.down - sum.taken - doubtful >= sum.needed) return undefined;
  return `etcd might lose quorum: ${describeSum(sum)}, but ${count(doubtful, "more voter")} may be on the machines to be hit, since their location is unknown; use the Name tags of the machines as member host names, or ${unless}`;
}

/** How many healthy voters with unknown machines could be on targets that host no known member. */
function mayHostMembers(targets: readonly Target[], inventory: Inventory): number {
  const homeless = inventory.etcd?.members.filter(
    (member, _, members) =>
      !member.learner &&
      targets.some(({ ports }) => usesPorts(member, members, ports)) &&
      member.instanceId === undefined &&
      isHealthy(member, inventory) &&
      !targets.some(({ etcdMember }) => etcdMember === member.id),
  );
  return Math.min(
    homeless?.length ?? 0,
    targets.filter(({ kind, etcdMember }) => kind === "instance" && etcdMember === undefined).length,
  );
}

/** Without an `etcd` section no member can be asked, but a cluster's own members can still be counted through its API. */
export function unlistedQuorumLost({ scenario, environment, inventory, harms }: QuorumInput): string | undefined {
  if (environment.etcd || !inventory.kubernetes || scenario.limits.quorumLoss === "expected") return undefined;
  const voters = votersIn(inventory.kubernetes);
  const up = new Set(voters.flatMap(({ id, isUp }) => (isUp ? id : [])));
  const isVoter = ({ id }: Target): boolean => up.has(id);
  // A node that is only drained keeps running its member.
  const hit = harms.flatMap((harm) => atOnce(harm, isVoter)).filter((one) => one.kind === "pod" || one.goesWith);
  const taken = new Set(hit.filter(isVoter).map(({ id }) => id)).size;
  const needed = Math.floor(voters.length / 2) + 1;
  if (taken === 0 || up.size - taken >= needed) return undefined;
  const sum = describeSum({ voters: voters.length, down: voters.length - up.size, taken, needed, holds: false });
  const unless =
    environment.limits.quorumLoss === "never" ? selectFewer : "if that is intended, set limits.quorumLoss: expected";
  return `the etcd of this Kubernetes cluster would lose quorum: ${sum}; ${unless}`;
}

/** kubeadm and RKE2 run each member as a static pod. k3s runs it in its own process, and labels the node. */
function votersIn(cluster: Cluster): { readonly id: string; readonly isUp: boolean }[] {
  const pods = cluster.pods.filter(({ mirror, labels }) => mirror && labels["component"] === "etcd");
  if (pods.length > 0) return pods.map((pod) => ({ id: pod.uid, isUp: isAvailable(pod, cluster) }));
  const nodes = cluster.nodes.filter(({ labels }) => labels["node-role.kubernetes.io/etcd"] === "true");
  return nodes.map(({ uid, ready }) => ({ id: uid, isUp: ready }));
}
