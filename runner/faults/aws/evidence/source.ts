/** A source of evidence is something that machines answered before their fault. */
import type { FaultPlan, Instance, Target } from "../../../core/index.ts";
import type { ObserveContext } from "../../../kinds/index.ts";
import type { World } from "../../../platform/index.ts";

/**
 * What a fault does to machines. `isolated` blocks new connections; `cut-off` drops all packets; `split` only drops
 * those to and from the other zones of the VPC.
 */
export type Effect = "isolated" | "cut-off" | "split" | "rebooted";

/** What a plan says about the check of its effect, and the data that the check will compare with. */
export interface Verification<Evidence> extends Pick<FaultPlan, "verifiedBy" | "unobservable" | "effectWithinMs"> {
  readonly evidence?: Evidence;
}

export type CheckContext = ObserveContext & { readonly targets: readonly Target[] };

export interface Survey {
  readonly effect: Effect;
  readonly machines: readonly Instance[];
  /** Running machines that are neither hit nor denied, those most like the targets first. */
  readonly others: readonly Instance[];
  /** Whether the fault separates this address from the machines. */
  isAcross(address: string): boolean;
  readonly world: World;
  readonly signal: AbortSignal | undefined;
}

export interface Source<Baseline> {
  /** Plain data for the later checks. */
  readonly baseline: Baseline;
  /** The ids of the machines that it can tell about. */
  readonly covers: readonly string[];
  /** For `plan`: `the health checks of target group web`. */
  readonly says: string;
  /** How long it takes to show the effect; absent if it may miss it altogether. */
  readonly showsWithinMs?: number | undefined;
}

export interface Reading {
  readonly id: string;
  /** Undefined if there is no telling right now. */
  readonly isHit: boolean | undefined;
  /** Whether it answers as it did before the fault. */
  readonly isUp: boolean;
  /** Follows the machine's name: `still answers on port 80`. */
  readonly says: string;
}

export interface ReadContext {
  readonly effect: Effect;
  readonly world: World;
  readonly signal: AbortSignal;
}
