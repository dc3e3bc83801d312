import { shortName, type Inventory } from "../core/index.ts";
import { isHealthy } from "../planning/index.ts";
import { alarmsOf, membersThere, unitsOf } from "../platform/index.ts";

/** Something that keeps the platform from being healthy. */
export interface Lack {
  /** What it is about: `etcd member peer-3`. */
  readonly what: string;
  /** Follows `what` as its predicate, such as `is not ready`, unless it is an error. */
  readonly why: string;
  readonly isError?: true;
  /** It may be intentional, like a cordoned node, and only counts if it is new. */
  readonly mayBeMeant: boolean;
}

/**
 * What a platform lacks to be healthy: each etcd member healthy and following the leader, no alarm in force, each Auto
 * Scaling Group as large as it should be and able to launch, each node ready, each workload with the pods it wants. The
 * same for a lab and for staging.
 */
export function lacksOf(inventory: Inventory): Lack[] {
  return [...lacksOfEtcd(inventory), ...lacksOfGroups(inventory), ...lacksOfCluster(inventory)];
}

/** Those to report: all that can't be intentional, and all that are new. */
export function newLacks(lacks: readonly Lack[], before: readonly Lack[]): Lack[] {
  const was = new Set(before.map(({ what, why }) => `${what}: ${why}`));
  return lacks.filter(({ what, why, mayBeMeant }) => !mayBeMeant || !was.has(`${what}: ${why}`));
}

function lacksOfEtcd(inventory: Inventory): Lack[] {
  const { members = [], strangers = [] } = inventory.etcd ?? {};
  const sick = members.filter((member) => !isHealthy(member, inventory));
  return [
    ...sick.map((member) => ({
      what: `etcd member ${member.name || member.id}`,
      ...(member.learner
        ? { why: "is only a learner" }
        : member.silence === undefined
          ? { why: "does not follow the leader" }
          : { why: member.silence, isError: true as const }),
      mayBeMeant: false,
    })),
    ...strangers.flatMap(({ endpoint, why, inPlaceOf }) =>
      inPlaceOf === undefined
        ? [{ what: `etcd endpoint ${endpoint}`, why, isError: true as const, mayBeMeant: false }]
        : [],
    ),
    ...alarmsOf(inventory).map((why) => ({ what: "etcd", why, mayBeMeant: false })),
  ];
}

function lacksOfGroups(inventory: Inventory): Lack[] {
  return inventory.groups.flatMap((group) => {
    const what = `group ${shortName(group.name)}`;
    const standing = unitsOf(membersThere(group, inventory));
    return [
      ...(standing < group.desired
        ? [{ what, why: `has ${standing} of ${group.desired} in service`, mayBeMeant: false }]
        : []),
      ...(group.suspended.length > 0
        ? [{ what, why: `has ${group.suspended.toSorted().join(", ")} suspended`, mayBeMeant: true }]
        : []),
    ];
  });
}

function lacksOfCluster({ kubernetes }: Inventory): Lack[] {
  if (!kubernetes) return [];
  const { nodes, workloads } = kubernetes;
  return [
    ...nodes
      .filter(({ ready }) => !ready)
      .map(({ name }) => ({ what: `node ${name}`, why: "is not ready", mayBeMeant: false })),
    ...nodes
      .filter(({ unschedulable }) => unschedulable)
      .map(({ name }) => ({ what: `node ${name}`, why: "is cordoned", mayBeMeant: true })),
    ...workloads
      .filter(({ ready, desired }) => ready < desired)
      .map(({ namespace, ref, ready, desired }) => ({
        what: `${ref} in ${namespace}`,
        why: `has ${ready} of ${desired} pods ready`,
        mayBeMeant: true,
      })),
  ];
}
