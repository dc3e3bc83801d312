/** What only faults on AWS declare, and are given. */
import type { FaultSpec } from "../../../scenarios/schema.ts";
import type { Clock, Group } from "../../core/index.ts";
import type { World } from "../../platform/index.ts";

export interface AwsPermissions {
  readonly iam: readonly string[];
  /** Optional actions that help to check whether a fault took effect. */
  readonly optionalIam?: readonly string[];
}

export interface AwsCapability<P, Stored> {
  /** The AWS resources that a drill names for it, to which the printed IAM policy is narrowed. */
  readonly namedResources?: {
    /** As IAM calls them. */
    readonly types: readonly ("experiment-template" | "webacl" | "ALB" | "NLB")[];
    names(spec: FaultSpec & P): string | readonly string[] | undefined;
    /** The groups and clusters that it starts a zonal shift for, as parts of their ARNs. */
    shifted?(spec: FaultSpec & P): readonly { readonly service: string; readonly path: string }[];
  };
  /**
   * The Auto Scaling Groups that it keeps from replacing unhealthy machines. It is undone after the faults that hit
   * those, and they have to come back themselves.
   */
  protects?(state: Stored): readonly Pick<Group, "name" | "suspended">[];
  /**
   * For a fault that AWS itself carries out: logs its progress to the journal from injection until undo. Ends by
   * itself or when the signal aborts.
   */
  follow?(state: Stored, context: FollowContext): Promise<void>;
}

interface FollowContext {
  readonly world: World;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  note(text: string): void;
}

/** A machine that a fault of the run hits, as a whole or in one of its processes. */
export interface HitMachine {
  readonly id: string;
  /** If it has to come back by itself, as after a reboot: the wall-clock time when it went down. */
  readonly downAtMs?: number | undefined;
}

export interface AwsContext {
  /** During undo: what all faults of the run have hit. Absent in a sweep, which can't tell. */
  readonly hitMachines?: readonly HitMachine[] | undefined;
  /** During undo: these targets were presumed lost but have been started again. From now on their real state counts. */
  markRestarted?(ids: readonly string[]): void;
}

export interface AwsPreflightContext {
  /** What all faults of the run are planned to hit. */
  readonly hitMachines: readonly HitMachine[];
}
