/** The conditions that a fault's `until` can name. */
import type { FaultSpec } from "../../../scenarios/schema.ts";
import type { Clock, FaultPlan, Inventory, Target } from "../../core/index.ts";
import type { World } from "../../platform/index.ts";
import type { Fault } from "../fault.ts";
import { etcdSnapshot } from "./etcd-snapshot.ts";

export interface ConditionContext {
  readonly world: World;
  readonly clock: Clock;
  readonly targets: readonly Target[];
  /** The requests per second that it may send to etcd to bring the condition about. */
  readonly spareEtcdRate: number;
}

export interface ConditionOutcome {
  readonly isReached: boolean;
  /** What was measured and, if it wasn't reached, what to change. */
  readonly says: string;
}

export interface Condition {
  /** For a plan: `until it needs a snapshot`. */
  readonly planned: string;
  /** For a verdict: `until it needed a snapshot`. */
  readonly reached: string;
  objections(targets: readonly Target[], inventory: Inventory): string[];
  warnings(inventory: Inventory): string[];
  /**
   * Waits until the condition holds, or `limit` aborts. It doesn't throw if the platform fails to answer.
   *
   * @returns a function that checks, after the undo, whether the condition really had its consequence
   */
  wait(context: ConditionContext, limit: AbortSignal): Promise<(signal: AbortSignal) => Promise<ConditionOutcome>>;
}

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
