/** What the engine gives a fault at each step. */
import type { Scenario } from "../../scenarios/schema.ts";
import type { Clock, Inventory, Rng, Target, UndoRecord } from "../core/index.ts";
import type { Blocker } from "../journal/index.ts";
import type { World } from "../platform/index.ts";
import type { AwsContext, AwsPreflightContext } from "./families/aws.ts";
import type { MeshContext } from "./families/kubernetes.ts";
import type { ServicesContext } from "./families/services.ts";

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
  /**
   * The longest the fault may last: its `for`, or what the drill and environment allow.
   * Keep it under this name in the undo record, where a run raises it if the fault may have to wait for others.
   */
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
  spare(ids: readonly string[], why?: string): void;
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
  /** Records a line of output of the command that is being measured. */
  output?(line: string): void;
  readonly kind: string;
  /**
   * Makes the call that breaks these targets. They count as hit, and are timed, from this call; if it throws, it did
   * not hit them. A target that is neither struck nor spared is timed from the injection as a whole.
   */
  strike<T>(ids: readonly string[], call: () => Promise<T>): Promise<T>;
  /**
   * Replaces the undo record, to add what only the injection could learn, such as the id of something it created.
   * Resolves once the record is on disk, so that the next step can be undone.
   */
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
