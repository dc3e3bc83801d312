/** The conditions that a fault's `until` can name. */
import type { FaultSpec } from "../../../scenarios/schema.ts";
import type { FaultPlan, Inventory } from "../../core/index.ts";
import type { Fault } from "../fault.ts";
import type { Condition } from "./contract.ts";
import { etcdSnapshot } from "./etcd-snapshot.ts";

const conditions: Readonly<Record<NonNullable<FaultSpec["until"]>, Condition>> = { "etcd-snapshot": etcdSnapshot };

/** Undefined without `until`, and for a plugin that has a setting of that name. */
export function conditionOf({ until }: FaultSpec, kind: Fault): Condition | undefined {
  return until === undefined || "until" in kind.schema.shape ? undefined : conditions[until];
}

/** Adds what a fault's `until` means to its plan. */
export function withCondition(plan: FaultPlan, spec: FaultSpec, kind: Fault, inventory: Inventory): FaultPlan {
  const condition = conditionOf(spec, kind);
  if (!condition) return plan;
  const objections =
    plan.undo === null || plan.undoOnlyCleansUp
      ? ["until only works with a fault that stays in force until it is undone, such as process-pause"]
      : condition.objections(plan.targets, inventory);
  return {
    ...plan,
    says: `${plan.says}, ${condition.planned}`,
    moment: { key: "until", says: condition.reached },
    objections: [...plan.objections, ...objections],
    warnings: [...(plan.warnings ?? []), ...condition.warnings(inventory).map((text) => `fault ${spec.id} ${text}`)],
  };
}
