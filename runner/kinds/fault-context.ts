/** What the engine gives a fault at each step, and what it gets back. */
import type { Scenario } from "../../scenarios/schema.ts";
import type { Clock, FaultPlan, Inventory, Rng, Target, UndoRecord } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { Blocker } from "../journal/index.ts";
import type { World } from "../platform/index.ts";
import type { AwsContext, AwsPreflightContext } from "./families/aws.ts";
import type { MeshContext } from "./families/kubernetes.ts";
import type { ServicesContext } from "./families/services.ts";
import type { FaultTarget } from "./plugin.ts";

/** A process that a fault would hit. */
export interface SeenProcess {
  /** `redis-server on db-1` */
  readonly name: string;
  /** The TCP ports that it listens on. */
  readonly ports: readonly number[];
  /** Those of other processes of the same program on its machine. */
  readonly siblingPorts: readonly number[];
}

/** Nothing here changes the platform, except through `world`. */
export interface PlanContext {
  readonly inventory: Inventory;
  readonly rng: Rng;
  /** Whether `optIn` and `deny` let it be hit, for a target that no inventory has. */
  isAllowed?(target: Target): boolean;
  readonly world: World;
  /** The longest the fault may last: its `for`, or what the drill and environment allow. */
  readonly lastsMs: number;
  /** Those of the drill; absent where plans are only sampled. */
  readonly probes?: Scenario["probes"] | undefined;
  /** For deadlines; absent where plans are only sampled. */
  readonly clock?: Clock | undefined;
  /** Set if the fault selects the holder of a role: a fault on processes reports each, so that it can be checked. */
  readonly reportProcess?: ((process: SeenProcess) => void) | undefined;
  /** The drill lists it under `respond`. */
  readonly isResponse?: boolean | undefined;
  /** Right before an injection: aborted when the run is stopped. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Waits before rechecking data that may be stale. Absent right before an injection, which others are waiting for.
   *
   * @returns false once enough time has passed to trust the data
   */
  waitToRetry?(): Promise<boolean>;
}

/** What a fault can say about its plan. The engine derives the rest from the state. */
export interface PlanDetails extends Partial<Omit<FaultPlan, "undo" | "before" | "settings">> {
  /** The kind has an undo, but with these settings there is nothing to undo, so the plan has no undo record. */
  readonly isIrreversible?: true;
}

/** The targets that `pick` chose. */
export interface Selection extends PlanDetails {
  readonly targets: readonly Target[];
  /** By id: what a fault is told about a target besides what the plan lists. */
  readonly details?: Readonly<Record<string, Pick<FaultTarget, "labels" | "address">>>;
  /** What each target was made from, so that `prepare` needn't read it again. */
  readonly found?: readonly unknown[];
}

/** What one call is about. */
interface Subject {
  /** The fault's `id` in the drill. */
  readonly fault: string;
  readonly kind: string;
  /**
   * All targets if they are hit `together`, and otherwise one. Those that were spared are left out. A fault with a
   * `record` has to use `state` in `undo` and `isActive`: in its undo and in a sweep, this list is empty unless the
   * record has the key `targets`.
   */
  readonly targets: readonly (Target & FaultTarget)[];
  /** The first of them. */
  readonly target: Target & FaultTarget;
}

export interface PrepareContext extends PlanContext, Subject {
  readonly signal: AbortSignal;
  /** The target's entry in {@link Selection.found}. */
  readonly found?: unknown;
  /** Refuses the drill before anything is injected. The reason should name the target, and say what to do. */
  refuse(why: string): void;
  /** Adds to the plan: its targets if the fault has no `pick`, its description, objections and warnings. */
  plan(details: PlanDetails): void;
}

/** What every function after `prepare` is told about its fault. */
export interface FaultState<State> extends Subject {
  /** What `prepare` returned, or `inject` last saved. */
  readonly state: State;
  /** The longest the fault may last, which a run raises if the fault may have to wait for others. Zero in a sweep. */
  readonly lastsMs: number;
  /** Empty during an undo and in a sweep, which only have the undo record. */
  readonly planned: PlanDetails;
}

export interface SavesState<State> {
  /**
   * Replaces the state, to add what only the injection could learn, such as the id of something that it created. It
   * resolves once the undo record is on disk, so that the next step can be undone.
   */
  save(state: State): Promise<void>;
  /** Says that the targets of this call were not hit after all. */
  spare(why: string): void;
}

/** An answer of `isActive` about one resource. */
export interface ActiveCheck {
  /** A target's id, or the name of a resource that is not a target, such as a group. */
  readonly id: string;
  readonly active: boolean;
  /** What was seen, including the resource's name: `peer-3 is shutting-down`, `web-1 still answers`. */
  readonly says: string;
  /** It only partly took effect, or a chore left something to do: a *held* verdict then says what was seen. */
  readonly partly?: true;
  /** This check can't see whether the fault missed its target's real work, so only a probe can prove the effect. */
  readonly mayMiss?: true;
  /**
   * Whether the fault is still in place, if that differs from `active`: a limit that nothing is hitting right now, or a
   * stopped machine that has since been replaced.
   */
  readonly inForce?: boolean;
  /** The platform has dealt with it, as when a liveness probe has a frozen container killed. */
  readonly isHealed?: boolean;
  /** The platform is visibly working on it, so the effect is waited for, up to the drill's recovery timeout. */
  readonly isUnderway?: true;
  readonly exitCode?: number;
}

/** The same, as the journal records it. */
export type EffectCheck = Omit<ActiveCheck, "active"> & { readonly took: boolean };

/** A target that has not come back, or not as the same process. */
export interface MissingTarget {
  readonly id: string;
  /** A clause: `nothing listens on port 80 of peer-3`. Absent if it is back. */
  readonly says?: string;
  /** It is back but for some of its ports, which only a leader may open. A health check overrules this. */
  readonly lacksSomePorts?: true;
  /** The undo set something going that has not succeeded. If that is still so at the end, a human is needed. */
  readonly isUndoPending?: true;
  /** Identifies what runs in its place. If that changes between two checks, it hasn't stayed. */
  readonly restartedAs?: string;
}

/** A resource found by the ownership tags of one fault of one run. */
export interface TaggedResource {
  /** As EC2 calls it (`network-acl`), `auto-scaling-group`, or the resource in Kubernetes (`pods`). */
  readonly type: string;
  /** Its id in EC2, the group's name, or its uid in Kubernetes. */
  readonly id: string;
  /** Its name in Kubernetes; elsewhere the same as `id`. */
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly address?: string | undefined;
  /** What the fault recorded about it when marking it. */
  readonly left: unknown;
}

export interface ByHandContext extends Pick<FaultContext, "run"> {
  readonly fault: string;
  readonly environment: Environment;
  /** It goes by what the undo has told its context's `progress`. */
  readonly isPending: IsPending;
}

/** Why a fault that is no longer in force may still have lasted its full time. */
export interface EarlyEndCaveat {
  /** It ends by itself this long after it started. */
  readonly endsItselfAfterMs?: number;
  /**
   * The platform reports it late: an early end only counts if the fault was seen to take effect and has lasted a while.
   */
  readonly reportedLate?: true;
  /** Nobody saw it end: its last check failed. */
  readonly isUnconfirmed?: true;
}

/**
 * How far an undo has come, so that `byHand` can leave out what nobody has to do any more. A step's name is the fault's
 * own choice: usually the id of the resource.
 */
export interface UndoProgress {
  /** These steps are done, or can't be done because their resource is gone or no longer ours. */
  done(...steps: readonly string[]): void;
  /** For platforms that report late: the call of a step has succeeded. It is done once it is also seen as restored. */
  requested(step: string): void;
  seen(step: string, isRestored: boolean): void;
}

/** Whether a step of an undo is still to be done. */
export type IsPending = (step: string) => boolean;

/** The context for injecting and undoing. */
export interface FaultContext {
  readonly world: World;
  readonly clock: Clock;
  readonly run: { readonly id: string; readonly drill: string };
  /** Aborted at the deadline of this injection or undo. */
  readonly signal: AbortSignal;
  /** During undo: the clock time at which `signal` is aborted. */
  readonly deadlineMs?: number;
  /** During undo: the run is alive, and goes on to check whether the targets recover. */
  readonly isRecoveryChecked?: boolean;
  /** During injection: aborted when the run is stopped. Long operations then end early and are undone. */
  readonly stopping?: AbortSignal;
  /** Says what is being waited for, or undefined for nothing. Shown to the user on a timeout. */
  awaits?(what: string | undefined): void;
  /**
   * During undo: none of our changes remain, but the original state is not restored, because others deleted, replaced
   * or changed it. Such a run is never held.
   *
   * @param what a clause: `pod web-3 no longer exists`
   */
  notAsBefore?(what: string): void;
  /**
   * During undo: someone else had already ended the fault, so the drill proved less than it claims. Such a run is never
   * held. Call it before changing anything: after an attempt that may have, it is ignored.
   *
   * @param what a clause: `node-1 was uncordoned by someone else`
   */
  hadEnded?(what: string, caveat?: EarlyEndCaveat): void;
  /** During undo. */
  readonly progress?: UndoProgress;
  note(text: string): void;
  /**
   * These targets were not hit after all (a budget refused, or they were gone), and count as untouched from now on.
   *
   * @param why in the platform's own words, if it gave a reason
   */
  spareTargets(ids: readonly string[], why?: string): void;
  readonly aws?: AwsContext;
  readonly mesh?: MeshContext;
  readonly services?: ServicesContext;
}

/** The extra context for injecting, used to mark what is broken. */
export interface InjectContext extends FaultContext {
  /** The platform keeps a drain from completing, which breaks the drill whatever its SLOs say. */
  blockedBy?(blocker: Blocker): void;
  /**
   * Signals that everything the fault changes is changed, or at least marked. Call it before any long wait: until then,
   * no other fault can be undone.
   */
  allMarked?(): void;
  /**
   * For a plan with a `moment`: records whether the injection met it.
   *
   * @param says what was measured, as a clause
   */
  reportMoment?(isReached: boolean, says: string): void;
  readonly kind: string;
  /**
   * Makes the call that breaks these targets. They count as hit, and are timed, from this call; if it throws, it did
   * not hit them. A target that is neither struck nor spared is timed from the injection as a whole.
   */
  strike<T>(ids: readonly string[], call: () => Promise<T>): Promise<T>;
}

/** The engine's side of an injection. */
export interface JournalingContext extends InjectContext {
  /** Replaces the undo record, and resolves once it is on disk. */
  amend(undo: UndoRecord): Promise<void>;
}

export interface FaultPreflightContext extends Pick<FaultContext, "world" | "clock" | "run" | "signal" | "note"> {
  readonly kind: string;
  readonly aws: AwsPreflightContext;
}

/** The context for checking whether a fault took effect. */
export type ObserveContext = Pick<FaultContext, "world" | "clock" | "run" | "signal"> & {
  /**
   * For a fault that `leavesTrace`: the wall-clock time when its undo began. Later events are not evidence
   * of it.
   */
  readonly undoneMs?: number;
};
