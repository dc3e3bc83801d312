import { hashOf } from "../../../core/index.ts";
import { budgetOf, podsUnder } from "../../../kubernetes-model/index.ts";
import type { V1PodDisruptionBudget } from "../../../platform/index.ts";
import { otherSpecFields, type Change } from "./changes.ts";
import { findIn, replacing, type Draft } from "./draft.ts";
import { workloadsOf } from "./pods.ts";

export function applyBudget(change: Change<V1PodDisruptionBudget>, draft: Draft): void {
  const { before, after } = draft;
  const live = findIn(before.budgets, change);
  const next = change.next && budgetOf(change.next);
  const covered = [live, next].flatMap((budget) => (budget ? podsUnder(budget, before) : []));
  const notes = draft.notesOn(change, workloadsOf(covered), [`${change.namespace}/${change.name}`]);
  if (!live && change.previous) return notes.unknown("not-on-platform", []);
  const { minAvailable, maxUnavailable } = change.next?.spec ?? {};
  if (minAvailable !== undefined && maxUnavailable !== undefined)
    return notes.refused("spec", "it has both minAvailable and maxUnavailable");
  if (next && (minAvailable ?? maxUnavailable) === undefined)
    return notes.unknown("not-understood", ["spec"], "it needs either minAvailable or maxUnavailable");
  notes.notUnderstood(
    otherSpecFields(change, ["selector", "minAvailable", "maxUnavailable", "unhealthyPodEvictionPolicy"]),
  );
  if (!next) notes.edit("", "is deleted", "delete");
  else if (!live) notes.edit("", `is created with ${next.says}`, "create");
  else if (live.minAvailable !== next.minAvailable || live.maxUnavailable !== next.maxUnavailable)
    notes.edit(
      minAvailable === undefined ? "spec.maxUnavailable" : "spec.minAvailable",
      `changes from ${live.says} to ${next.says}`,
    );
  else if (hashOf([live.selector]) !== hashOf([next.selector])) notes.edit("spec.selector", "changes its selector");
  else return;
  after.budgets = replacing(after.budgets, live, next);
}
