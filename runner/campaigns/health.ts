import { matchesPattern, shortName, type Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { askAll, candidateName, candidatesIn } from "../kinds/index.ts";
import { routineChangeOf } from "../kubernetes-model/index.ts";
import { isHealthy } from "../planning/index.ts";
import { alarmsOf, membersThere, unitsOf, type World } from "../platform/index.ts";

export interface Lack {
  /** What it is about: `etcd member peer-3`. */
  readonly what: string;
  /** A predicate that follows `what`, such as `is not ready`, or an error message. */
  readonly why: string;
  readonly isError?: true;
  /** It is about an Auto Scaling Group. */
  readonly isGroup?: true;
  /** It may be intentional, like a cordoned node, and only counts if it is new. */
  readonly mayBeMeant: boolean;
  /** How many pods a workload is short of. */
  readonly missingPods?: number;
  /** The processes of a group that are suspended. */
  readonly suspended?: readonly string[];
}

export type Unhealthy =
  | { readonly code: "lack"; readonly lack: Lack }
  /** A run has left something open; `text` says how to undo it. */
  | { readonly code: "left"; readonly text: string }
  | { readonly code: "unchecked"; readonly of: "health" | "leftovers"; readonly why: string };

/**
 * Why a platform isn't healthy. Every etcd member must be healthy and follow the leader, with no alarm raised; every
 * Auto Scaling Group must be at full size and able to launch; every node ready, unless an autoscaler is removing it; and every workload must have its
 * replicas.
 */
export function lacksOf(inventory: Inventory): Lack[] {
  return [...lacksOfEtcd(inventory), ...lacksOfGroups(inventory), ...lacksOfCluster(inventory)];
}

/** Those that are new or worse, or can't be intentional. */
export function newLacks(lacks: readonly Lack[], before: readonly Lack[]): Lack[] {
  const earlier = new Map(before.filter(({ mayBeMeant }) => mayBeMeant).map((lack) => [lack.what, lack]));
  return lacks.filter(({ what, mayBeMeant, missingPods = 0, suspended = [] }) => {
    const was = earlier.get(what);
    if (!mayBeMeant || !was) return true;
    return missingPods > (was.missingPods ?? 0) || suspended.some((one) => !was.suspended?.includes(one));
  });
}

/**
 * Leaves out workloads that only lack pods because they were scaled up since `first`, and those that were created or
 * rolled out in namespaces that drills can't change: in a shared cluster, they are another team's release. Any other
 * workload there may suffer from a drill, and still counts.
 */
export function withoutRoutineChanges(
  lacks: readonly Lack[],
  { first, now }: Record<"first" | "now", Inventory>,
  { kubernetes }: Environment,
): Lack[] {
  const own = [...(kubernetes?.namespaces ?? ["*"]), ...(kubernetes?.extraNamespaces ?? []), "kube-*"];
  const known = new Map(first.kubernetes?.workloads.map((one) => [workloadSubject(one.ref, one.namespace), one]));
  const routine = now.kubernetes?.workloads.flatMap((one) => {
    const subject = workloadSubject(one.ref, one.namespace);
    const change = routineChangeOf(known.get(subject), one);
    const isOthers = !own.some((pattern) => matchesPattern(one.namespace, pattern));
    return change === "scale-up" || (change === "rollout" && isOthers) ? [subject] : [];
  });
  const excused = new Set(routine);
  return lacks.filter(({ what }) => !excused.has(what));
}

export const groupSubject = (name: string): string => `group ${shortName(name)}`;
export const workloadSubject = (ref: string, namespace: string): string => `${ref} in ${namespace}`;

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
    const about = { what: groupSubject(group.name), isGroup: true as const };
    const standing = unitsOf(membersThere(group, inventory));
    return [
      ...(standing < group.desired
        ? [{ ...about, why: `has ${standing} of ${group.desired} in service`, mayBeMeant: false }]
        : []),
      ...(group.suspended.length > 0
        ? [
            {
              ...about,
              why: `has ${group.suspended.toSorted().join(", ")} suspended`,
              suspended: group.suspended,
              mayBeMeant: true,
            },
          ]
        : []),
    ];
  });
}

function lacksOfCluster({ kubernetes }: Inventory): Lack[] {
  if (!kubernetes) return [];
  const { workloads } = kubernetes;
  const nodes = kubernetes.nodes.filter(({ isMarkedForRemoval }) => !isMarkedForRemoval);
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
        what: workloadSubject(ref, namespace),
        why: `has ${ready} of ${desired} pods ready`,
        missingPods: desired - ready,
        mayBeMeant: true,
      })),
  ];
}

/** The members that fail one of the environment's health checks. */
export async function failingMembers(inventory: Inventory, world: World, signal?: AbortSignal): Promise<Lack[]> {
  const { environment } = world;
  const lacks = Object.entries(environment.healthChecks ?? {}).map(async ([name, check]) => {
    const answers = await askAll("health-check", check, candidatesIn(check, inventory, environment), { world, signal });
    return answers
      .filter(({ holds }) => !holds)
      .map((one): Lack => ({
        what: `${name} on ${candidateName(one, answers)}`,
        why: one.says,
        isError: true,
        mayBeMeant: false,
      }));
  });
  return (await Promise.all(lacks)).flat();
}
