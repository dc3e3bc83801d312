/** What the engine needs from a condition that ends a fault. */
import type { Clock, Inventory, Target } from "../../core/index.ts";
import type { World } from "../../platform/index.ts";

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
