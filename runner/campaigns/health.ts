import { matchesPattern, shortName, type Inventory } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { askAll, candidateName, candidatesIn } from "../kinds/index.ts";
import { routineChangeOf } from "../kubernetes-model/index.ts";
import { isHealthy } from "../planning/index.ts";
import { alarmsOf, membersThere, unitsOf, type World } from "../platform/index.ts";

export interface Resource {
  readonly kind: "environment" | "etcd" | "etcd-member" | "etcd-endpoint" | "group" | "node" | "workload" | "member";
  readonly name: string;
  /** The namespace of a workload, or the health check that lists a member. */
  readonly scope?: string;
}

type Condition =
  | { readonly code: "learner" | "not-following" | "not-ready" | "cordoned" }
  | { readonly code: "error" | "alarm"; readonly message: string }
  | { readonly code: "below-capacity" | "pods-not-ready"; readonly ready: number; readonly desired: number }
  | { readonly code: "behind" | "diverged"; readonly revision: number }
  | { readonly code: "suspended"; readonly processes: readonly string[] };

/** A problem is identified by its resource and its code. The other fields say how severe it is. */
export type HealthProblem = Condition & { readonly resource: Resource };

export const isSameResource = (a: Resource, b: Resource): boolean =>
  a.kind === b.kind && a.name === b.name && a.scope === b.scope;

/** Operators also cause these conditions on purpose, so a campaign only counts them if they are new. */
export const mayBeIntentional = ({ code }: HealthProblem): boolean =>
  code === "cordoned" || code === "suspended" || code === "pods-not-ready";

/**
 * Why a platform isn't healthy. Every etcd member must be healthy and follow the leader, with no alarm raised; every
 * Auto Scaling Group must be at full size and able to launch; every node ready, unless an autoscaler is removing it;
 * and every workload must have its replicas.
 */
export function healthProblems(inventory: Inventory): HealthProblem[] {
  return [...etcdProblems(inventory), ...groupProblems(inventory), ...clusterProblems(inventory)];
}

/** The problems that are new or have become worse, or that can't be intentional. */
export function newProblems(problems: readonly HealthProblem[], before: readonly HealthProblem[]): HealthProblem[] {
  return problems.filter((now) => {
    const was = before.find(({ code, resource }) => code === now.code && isSameResource(resource, now.resource));
    if (now.code === "pods-not-ready" && was?.code === now.code)
      return now.desired - now.ready > was.desired - was.ready;
    if (now.code === "suspended" && was?.code === now.code)
      return now.processes.some((name) => !was.processes.includes(name));
    return !was || !mayBeIntentional(now);
  });
}

/**
 * Leaves out workloads that only lack pods because they were scaled up since `first`, and those that were created or
 * rolled out in namespaces that drills can't change: in a shared cluster, they are another team's release. Any other
 * workload there may suffer from a drill, and still counts.
 */
export function withoutRoutineChanges(
  problems: readonly HealthProblem[],
  inventories: Record<"first" | "now", Inventory>,
  { kubernetes }: Environment,
): HealthProblem[] {
  const own = [...(kubernetes?.namespaces ?? ["*"]), ...(kubernetes?.extraNamespaces ?? []), "kube-*"];
  return problems.filter(({ resource }) => {
    const [first, now] = [inventories.first, inventories.now].map((inventory) =>
      inventory.kubernetes?.workloads.find((one) => isSameResource(workloadResource(one), resource)),
    );
    if (!now) return true;
    const change = routineChangeOf(first, now);
    return change === "rollout" ? own.some((pattern) => matchesPattern(now.namespace, pattern)) : change !== "scale-up";
  });
}

export function workloadResource({ ref, namespace }: { ref: string; namespace: string }): Resource {
  return { kind: "workload", name: ref, scope: namespace };
}

function* etcdProblems(inventory: Inventory): Iterable<HealthProblem> {
  const { members = [], strangers = [] } = inventory.etcd ?? {};
  for (const { id, name, learner, silence } of members.filter((member) => !isHealthy(member, inventory))) {
    const resource = { kind: "etcd-member", name: name || id } as const;
    if (learner) yield { resource, code: "learner" };
    else if (silence === undefined) yield { resource, code: "not-following" };
    else yield { resource, code: "error", message: silence };
  }
  for (const { endpoint, why } of strangers.filter(({ inPlaceOf }) => inPlaceOf === undefined))
    yield { resource: { kind: "etcd-endpoint", name: endpoint }, code: "error", message: why };
  for (const message of alarmsOf(inventory)) yield { resource: { kind: "etcd", name: "etcd" }, code: "alarm", message };
}

function* groupProblems(inventory: Inventory): Iterable<HealthProblem> {
  for (const group of inventory.groups) {
    const resource = { kind: "group", name: group.name } as const;
    const ready = unitsOf(membersThere(group, inventory));
    if (ready < group.desired) yield { resource, code: "below-capacity", ready, desired: group.desired };
    if (group.suspended.length > 0) yield { resource, code: "suspended", processes: group.suspended };
  }
}

function* clusterProblems({ kubernetes }: Inventory): Iterable<HealthProblem> {
  if (!kubernetes) return;
  const nodes = kubernetes.nodes.filter(({ isMarkedForRemoval }) => !isMarkedForRemoval);
  for (const { name, ready } of nodes) if (!ready) yield { resource: { kind: "node", name }, code: "not-ready" };
  for (const { name, unschedulable } of nodes)
    if (unschedulable) yield { resource: { kind: "node", name }, code: "cordoned" };
  for (const { ref, namespace, ready, desired } of kubernetes.workloads)
    if (ready < desired)
      yield { resource: workloadResource({ ref, namespace }), code: "pods-not-ready", ready, desired };
}

/** The members that fail one of the environment's health checks. */
export async function failingMembers(
  inventory: Inventory,
  world: World,
  signal?: AbortSignal,
): Promise<HealthProblem[]> {
  const { environment } = world;
  const problems = Object.entries(environment.healthChecks ?? {}).map(async ([scope, check]) => {
    const answers = await askAll("health-check", check, candidatesIn(check, inventory, environment), { world, signal });
    return answers
      .filter(({ holds }) => !holds)
      .map((one): HealthProblem => ({
        resource: { kind: "member", name: candidateName(one, answers), scope },
        code: "error",
        message: one.says,
      }));
  });
  return (await Promise.all(problems)).flat();
}

/** A problem in words, in the format of `status --health --json` and `margin.json`. */
export type ProblemDescription = ReturnType<typeof describeProblem>;

export type Unhealthy =
  | { readonly code: "lack"; readonly lack: ProblemDescription }
  /** A run has left something open; `text` says how to undo it. */
  | { readonly code: "left"; readonly text: string }
  | { readonly code: "unchecked"; readonly of: "health" | "leftovers"; readonly why: string };

export function describeProblem(problem: HealthProblem) {
  return {
    what: resourceLabel(problem.resource),
    ...(problem.resource.kind === "group" && { isGroup: true }),
    why: conditionText(problem),
    ...(problem.code === "error" && { isError: true }),
    ...(problem.code === "pods-not-ready" && { missingPods: problem.desired - problem.ready }),
    ...(problem.code === "suspended" && { suspended: problem.processes }),
    mayBeMeant: mayBeIntentional(problem),
  };
}

/** Game days and schedules store these labels and read them back, so they must not be reworded. */
export function resourceLabel({ kind, name, scope }: Resource): string {
  return {
    environment: name,
    etcd: name,
    "etcd-member": `etcd member ${name}`,
    "etcd-endpoint": `etcd endpoint ${name}`,
    group: `group ${shortName(name)}`,
    node: `node ${name}`,
    workload: `${name} in ${scope}`,
    member: `${scope} on ${name}`,
  }[kind];
}

function conditionText(condition: Condition): string {
  switch (condition.code) {
    case "learner":
      return "is only a learner";
    case "not-following":
      return "does not follow the leader";
    case "behind":
      return `does not reach revision ${condition.revision}, which another member has`;
    case "diverged":
      return `has other data than the other members at revision ${condition.revision}`;
    case "not-ready":
      return "is not ready";
    case "cordoned":
      return "is cordoned";
    case "below-capacity":
      return `has ${condition.ready} of ${condition.desired} in service`;
    case "pods-not-ready":
      return `has ${condition.ready} of ${condition.desired} pods ready`;
    case "suspended":
      return `has ${condition.processes.toSorted().join(", ")} suspended`;
    case "error":
    case "alarm":
      return condition.message;
  }
}
