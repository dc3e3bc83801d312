/** What the disruption controller makes of a PodDisruptionBudget. */
import type { V1LabelSelector, V1PodDisruptionBudget } from "@kubernetes/client-node";
import { hasKind, type Labels } from "../core/index.ts";
import { labelsOf, type Cluster } from "./cluster.ts";
import { podCount } from "./quantities.ts";
import { labelSelector, type SeenBudget, type SeenPod } from "./schemas.ts";
import { matchesSelector } from "./selectors.ts";

export function budgetOf({ metadata, spec, status }: V1PodDisruptionBudget): SeenBudget {
  const key = spec?.maxUnavailable === undefined ? "minAvailable" : "maxUnavailable";
  const limit = spec?.[key];
  return {
    namespace: metadata?.namespace ?? "",
    name: metadata?.name ?? "",
    says: `${key}: ${limit ?? "unset"}`,
    ...(limit !== undefined && { [key]: String(limit) }),
    pods: status?.expectedPods ?? 0,
    healthy: status?.currentHealthy ?? 0,
    allowed: status?.disruptionsAllowed ?? 0,
    ...(spec?.selector && { selector: labelSelector.parse(spec.selector) }),
  };
}

/** An empty selector selects every pod of its namespace, and an absent one none. */
export function budgetSelects(
  budget: { readonly selector?: V1LabelSelector | undefined } | undefined,
  labels: Labels,
): boolean {
  return !!budget?.selector && matchesSelector(budget.selector, labels);
}

export function podsUnder(budget: SeenBudget, cluster: Cluster, pods = cluster.pods): SeenPod[] {
  return pods.filter((pod) => pod.namespace === budget.namespace && budgetSelects(budget, labelsOf(pod, cluster)));
}

/** How many of its pods a budget keeps running. Both percentages are rounded up. */
export function minHealthy({ minAvailable = "0", maxUnavailable, pods }: SeenBudget): number {
  return maxUnavailable === undefined
    ? podCount(minAvailable, pods, Math.ceil)
    : Math.max(0, pods - podCount(maxUnavailable, pods, Math.ceil));
}

/** Whether it allows no eviction even when all its pods are healthy. */
export function blocksEvictions(budget: SeenBudget): boolean {
  const { pods, healthy, allowed } = budget;
  return pods > 0 && allowed === 0 && (healthy >= pods || minHealthy(budget) >= pods);
}

/** Whether the controller can't count its pods, such as a DaemonSet's under `maxUnavailable`, and so allows no eviction. */
export function lacksScale(budget: SeenBudget, cluster: Cluster): boolean {
  return expectedPods(budget, podsUnder(budget, cluster), cluster) === undefined;
}

/** With the status that the disruption controller would give it. */
export function withStatus(budget: SeenBudget, cluster: Cluster): SeenBudget {
  const own = podsUnder(budget, cluster);
  const pods = expectedPods(budget, own, cluster);
  if (pods === undefined) return { ...budget, pods: 0, healthy: 0, allowed: 0 };
  const healthy = own.filter(({ ready }) => ready).length;
  const allowed = pods === 0 ? 0 : Math.max(0, healthy - minHealthy({ ...budget, pods }));
  return { ...budget, pods, healthy, allowed };
}

/** Undefined if the controller fails, because it needs the scale of an owner that has none. */
function expectedPods(
  { namespace, minAvailable, maxUnavailable }: SeenBudget,
  pods: readonly SeenPod[],
  { workloads }: Cluster,
): number | undefined {
  if (minAvailable === undefined && maxUnavailable === undefined) return 0;
  if (minAvailable?.endsWith("%") === false) return pods.length;
  let sum = 0;
  for (const [ref, own] of Map.groupBy(pods, ({ workload }) => workload)) {
    if (ref === undefined) continue;
    if (hasKind(ref, "daemonset", "job")) return undefined;
    // The scale of a custom resource isn't read.
    sum += workloads.find((one) => one.ref === ref && one.namespace === namespace)?.wants ?? own.length;
  }
  return sum;
}
