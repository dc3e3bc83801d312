import { hashOf } from "../../../core/index.ts";
import { matchesSelector } from "../../../kubernetes-model/index.ts";
import type { V1PodDisruptionBudget } from "../../../platform/index.ts";
import { podCount } from "../../declared.ts";
import { budgetOf } from "../../reading/cluster.ts";
import { labelsOf } from "../../scheduler.ts";
import type { SeenPod, Snapshot } from "../../snapshot.ts";
import { otherSpecFields, type Change } from "./changes.ts";
import { findIn, replacing, type Draft } from "./draft.ts";
import { idOf, workloadsOf } from "./pods.ts";

type Budget = Snapshot["budgets"][number];

export function applyBudget(change: Change<V1PodDisruptionBudget>, draft: Draft): void {
  const { before, after } = draft;
  const live = findIn(before.budgets, change);
  const next = change.next && budgetOf(change.next);
  const covered = [live, next].flatMap((budget) => (budget ? podsUnder(budget, before) : []));
  const notes = draft.notesOn(change, workloadsOf(covered), [`${change.namespace}/${change.name}`]);
  if (!live && change.previous) return notes.unknown("not-on-platform", []);
  const { minAvailable, maxUnavailable } = change.next?.spec ?? {};
  if (next && (minAvailable === undefined) === (maxUnavailable === undefined))
    return notes.unknown("not-understood", ["spec"], "it needs either minAvailable or maxUnavailable");
  notes.notUnderstood(otherSpecFields(change, ["selector", "minAvailable", "maxUnavailable"]));
  if (!next) notes.edit("", "is deleted", "delete");
  else if (!live) notes.edit("", `is created with ${next.says}`, "create");
  else if (live.says !== next.says)
    notes.edit(`spec.${next.says.split(":")[0]}`, `changes from ${live.says} to ${next.says}`);
  else if (hashOf([live.selector]) !== hashOf([next.selector])) notes.edit("spec.selector", "changes its selector");
  else return;
  after.budgets = replacing(after.budgets, live, next);
}

export function podsUnder({ namespace, selector }: Budget, snapshot: Snapshot, pods = snapshot.pods): SeenPod[] {
  return selector
    ? pods.filter((pod) => pod.namespace === namespace && matchesSelector(selector, labelsOf(pod, snapshot)))
    : [];
}

/** How many of its pods a budget keeps running. @param says `minAvailable: 50%` */
export function minHealthy(says: string, pods: number): number {
  const [field, value = ""] = says.split(": ");
  const amount = podCount(value, pods, Math.ceil);
  return field === "minAvailable" ? amount : Math.max(0, pods - amount);
}

/** With the status that the disruption controller would give it. */
export function withStatus(budget: Budget, snapshot: Snapshot): Budget {
  const own = podsUnder(budget, snapshot);
  const owners = workloadsOf(own);
  const scales = snapshot.workloads.filter((workload) => owners.includes(idOf(workload)));
  const countsPods = /^minAvailable: \d+$/.test(budget.says) || scales.length < owners.length;
  const pods = countsPods ? own.length : scales.reduce((sum, { wants }) => sum + wants, 0);
  const healthy = own.filter(({ ready }) => ready).length;
  return { ...budget, pods, healthy, allowed: Math.max(0, healthy - minHealthy(budget.says, pods)) };
}
