/** Whether etcd keeps its majority when these targets are hit. */
import {
  count,
  type EtcdMember,
  type Inventory,
  type PlannedFault,
  type QuorumSum,
  type Target,
} from "../core/index.ts";
import { leaderOf } from "../kinds/index.ts";
import { membersByPod, usesPorts } from "../platform/index.ts";
import { whyNotReplaced } from "../targets/index.ts";
import { atOnce, type Harm } from "./harm.ts";

/** What is down at the moment that is worst for etcd. */
export function takenFromEtcd(harms: readonly Harm[], inventory: Inventory): Target[] {
  const inPods = membersByPod(inventory);
  const isMember = ({ id, etcdMember }: Target): boolean => etcdMember !== undefined || inPods.has(id);
  return harms.flatMap((harm) => {
    const gone = goneForGood(harm.fault, inventory);
    const isFurtherMember = (one: Target): boolean => isMember(one) && !gone.some(({ id }) => id === one.id);
    return [...gone, ...atOnce(harm, isFurtherMember)];
  });
}

/** The members' machines that a rolling or repeated fault destroys one after another, and that nothing replaces. */
function goneForGood(plan: PlannedFault, baseline: Inventory): Target[] {
  const { rolling, repeat, targets } = plan;
  const isGone = (target: Target): boolean =>
    target.etcdMember !== undefined &&
    ["no-group", "launch-suspended"].includes(whyNotReplaced(target, { plan, spec: {}, baseline }) ?? "");
  const first = rolling || repeat ? targets.filter(isGone) : [];
  if (!repeat) return first;
  const later = repeat.candidates.filter((one) => isGone(one) && !targets.some(({ id }) => id === one.id));
  return [...first, ...later.slice(0, (repeat.maxTimes - 1) * targets.length)];
}

/**
 * The quorum gate: of `voters`, those not healthy now and those to be taken are gone; a majority of all must stay.
 *
 * @returns null when the environment has no etcd
 */
export function quorumSum(targets: readonly Target[], inventory: Inventory): QuorumSum | null {
  if (!inventory.etcd) return null;
  const { members } = inventory.etcd;
  const voters = members.filter((member) => !member.learner);
  const healthy = voters.filter((member) => isHealthy(member, inventory));
  const inPods = membersByPod(inventory);
  const hit = healthy.filter((member) =>
    targets.some(
      ({ etcdMember, id, ports }) =>
        (etcdMember ?? inPods.get(id)) === member.id || (id === member.instanceId && usesPorts(member, members, ports)),
    ),
  ).length;
  // A new voter raises the quorum at once, and may never start.
  const added = Number(targets.some(({ addsVoter }) => addsVoter));
  const size = voters.length + added;
  const taken = added + Math.min(healthy.length, hit + takenWithWorkloads(targets, inventory, inPods));
  const down = voters.length - healthy.length;
  const needed = Math.floor(size / 2) + 1;
  return { voters: size, down, taken, needed, holds: size - down - taken >= needed };
}

/** How many members run in pods that workloads lose at once; their controllers decide which. */
function takenWithWorkloads(
  targets: readonly Target[],
  { kubernetes }: Inventory,
  inPods: ReadonlyMap<string, string>,
): number {
  const members = kubernetes?.pods.filter(({ uid }) => inPods.has(uid)) ?? [];
  const workloads = targets.filter(({ kind }) => kind === "workload");
  return workloads.reduce(
    (sum, { namespace, workload, takes = Infinity }) =>
      sum + Math.min(takes, members.filter((pod) => pod.namespace === namespace && pod.workload === workload).length),
    0,
  );
}

/**
 * A member counts when it answers and follows the leader that most follow. While no member knows a leader (an
 * election), answering is enough.
 */
export function isHealthy(member: EtcdMember, inventory: Inventory): boolean {
  if (member.learner || !member.status) return false;
  return member.status.leader === leaderOf(inventory);
}

export function describeSum({ voters, down, taken, needed }: QuorumSum): string {
  return `${voters - down - taken} of ${count(voters, "voter")} would be left${already(down, "unhealthy")}, and quorum needs ${needed}`;
}

/** Such as ` (2 are already unhealthy)`; empty if none is. */
export function already(down: number, state: string): string {
  return down === 0 ? "" : ` (${down} ${down === 1 ? "is" : "are"} already ${state})`;
}
