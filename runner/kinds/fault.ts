import type { z } from "zod";
import type { faultBase, FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type {
  Clock,
  DependencyUse,
  FaultPlan,
  FaultTraits,
  Group,
  Inventory,
  Rng,
  Surge,
  UndoRecord,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { MachineRef, World } from "../platform/index.ts";
import type { EventRight } from "./event-rights.ts";
import type { Involving } from "./involved.ts";

/** One outside check of a fault's effect on one resource. */
export interface EffectCheck {
  /** A target's id, or the name of a resource that is not a target, such as a group. */
  readonly id: string;
  readonly took: boolean;
  /** What was seen, including the resource's name: `peer-3 is shutting-down`, `web-1 still answers`. */
  readonly says: string;
  /** It only partly took effect, or a chore left something to do: a *held* verdict then says what was seen. */
  readonly partly?: true;
  /**
   * This check can't see whether the fault missed its target's real work: only a probe of the service can prove the
   * effect.
   */
  readonly mayMiss?: true;
  /**
   * Whether the fault is still in place, if that differs from `took`: a limit that nothing is hitting right now, or a
   * stopped machine that has since been replaced.
   */
  readonly inForce?: boolean;
  /** The platform has dealt with it, as when a liveness probe has a frozen container killed. */
  readonly isHealed?: boolean;
  /** The platform is visibly working on it, so the effect is waited for, up to the drill's recovery timeout. */
  readonly isUnderway?: true;
  readonly exitCode?: number;
}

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

/** Nothing here changes the platform, except through `world`. */
export interface PlanContext {
  readonly inventory: Inventory;
  readonly rng: Rng;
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
}

/** A machine that a fault of the run hits, as a whole or in one of its processes. */
export interface HitMachine {
  readonly id: string;
  /** If it has to come back by itself, as after a reboot: the wall-clock time when it went down. */
  readonly downAtMs?: number | undefined;
}

/** Changes the rates of a run's probes. Both resolve once its observers have followed. */
export interface SurgeControl {
  start(fault: string, surge: Surge, signal: AbortSignal): Promise<void>;
  end(fault: string, signal: AbortSignal): Promise<void>;
}

/** The context for injecting and undoing. */
export interface FaultContext {
  readonly world: World;
  readonly clock: Clock;
  readonly run: { readonly id: string; readonly drill: string };
  /** Aborted at the deadline of this injection or undo. */
  readonly signal: AbortSignal;
  /** Only the run itself has it. */
  readonly surges?: SurgeControl | undefined;
  /** During undo: the clock time at which `signal` is aborted. */
  readonly deadlineMs?: number;
  /** During undo: what all faults of the run have hit. Absent in a sweep, which can't tell. */
  readonly hitMachines?: readonly HitMachine[] | undefined;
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
  /** During undo: the fault made this pod start without its mesh's proxy. Such a run is broken. */
  lostProxy?(pod: { readonly namespace: string; readonly name: string; readonly isEvicted?: true }): void;
  /** During undo: what a target did while its dependency was gone. */
  recordUse?(use: DependencyUse): void;
  /** During undo: these targets were presumed lost but have been started again. From now on their real state counts. */
  markRestarted?(ids: readonly string[]): void;
  note(text: string): void;
  /**
   * These targets were not hit after all (a budget refused, or they were gone), and count as untouched from now on.
   *
   * @param why in the platform's own words, if it gave a reason
   */
  spare(ids: readonly string[], why?: string): void;
}

/** The extra context for injecting, used to mark what is broken. */
export interface InjectContext extends FaultContext {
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
  /** What all faults of the run are planned to hit. */
  readonly hitMachines: readonly HitMachine[];
}

/** The context for checking whether a fault took effect. */
export type ObserveContext = Pick<FaultContext, "world" | "clock" | "run" | "signal"> & {
  /**
   * For a fault that {@link Fault.leavesTrace}: the wall-clock time when its undo began. Later events are not evidence
   * of it.
   */
  readonly undoneMs?: number;
};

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

/** What every fault has. `P` is the keys that `schema` adds. */
interface FaultCore<P> {
  /** One line for people choosing a fault; it fits in 80 columns next to the name. */
  readonly summary: string;
  readonly description?: string;
  /** Needs, limits and advice, for `firedrill explain`. */
  readonly notes?: readonly string[];
  /** Its words for headlines, and what the judge has to know. Plain data, which a run copies into its journal. */
  readonly traits?: FaultTraits;
  /** Which of a survey's failures it is to one target, with these settings. Otherwise coverage lists it under `other`. */
  standardFailure?(spec: FaultSpec & P): "evicted" | "rollout" | "killed" | "frozen" | undefined;
  /** A response to a fault, listed under `respond`. It follows all rules for faults, but counts towards no limit. */
  readonly responds?: true;
  /** It can be either a fault or a response. As a response, it records nothing that another undo could change. */
  readonly mayRespond?: true;
  /**
   * It only raises the rate of the probe that its key `probe` names. That ends with the run, so it has no targets and no
   * ownership tags, and the judge proves its effect from the requests.
   */
  readonly raisesLoad?: true;
  /** Example settings, without `id` and `kind`. */
  readonly example: Omit<z.input<typeof faultBase>, "id" | "kind"> & { readonly [key in keyof NoInfer<P>]?: unknown };
  /** The keys that this kind adds to the common ones. */
  readonly schema: z.ZodObject;
  /** The keys of `select` that it supports; a drill that uses others fails to load. */
  readonly selects: readonly string[];
  /** What the harness must be allowed to do for injection *and* undo. */
  readonly permissions: Permissions;
  /**
   * What it requires: Kubernetes in the inventory, access to machines, commands in the environment file, an event log,
   * etcd.
   */
  readonly needs?: readonly ("kubernetes" | "reach" | "commands" | "events" | "etcd")[];
  /**
   * Finds the targets in the live inventory. Touches nothing.
   *
   * @throws ExpectedError when the selection matches nothing
   */
  plan(spec: FaultSpec & P, context: PlanContext): Promise<FaultPlan>;
  /** For a kind whose targets are in no inventory: the zones among which `zone: any` is drawn. Throws as `plan` does. */
  candidateZones?(spec: FaultSpec & P, context: Pick<PlanContext, "world" | "inventory">): Promise<readonly string[]>;
  /**
   * Tries the injection and the undo as far as that breaks nothing: as dry runs, or for real while they are no-ops. A run
   * calls it for all its faults before it injects the first, and again for one whose undo record has changed since.
   *
   * @throws Refused if either would be rejected
   */
  preflight?(plan: FaultPlan, context: FaultPreflightContext): Promise<void>;
  /** Breaks what was planned. If it throws, part of it may have happened, so the undo still runs. */
  inject(plan: FaultPlan, context: InjectContext): Promise<void>;
}

/** For a fault that the guard or the checks of permissions have to treat specially. */
interface Guarded<P> extends Involving<FaultSpec & P> {
  /**
   * It hits a process, disk, clock or resource, so it never takes out a zone, however small. By default, a zone is lost
   * with its last machine.
   */
  readonly sparesZone?: true;
  /** It hits the zones of its targets as a whole, so firedrill must not run in them, and plans it on the whole region. */
  readonly hitsZone?: true;
  /** What it needs in addition when `select.mesh` aims it at a control plane. */
  readonly controlPlaneRbac?: readonly RbacRule[];
  /** What it needs in addition for some selections, such as that of a custom resource. */
  rbacFor?(select: NonNullable<FaultSpec["select"]>): readonly RbacRule[];
  /** For a kind that hits either pods or machines: replaces `needs` and `permissions` for this selection. */
  requirements?(select: NonNullable<FaultSpec["select"]>): Pick<FaultCore<P>, "needs" | "permissions">;
  /** What it needs in addition with some settings, or for some plans. */
  readonly conditionalPermissions?: readonly ConditionalPermissions<P>[];
  /** What etcd must allow it. */
  readonly etcdRights?: readonly ("alarms" | "defragment" | "keys")[];
  eventRights?(spec: FaultSpec & P, environment?: Environment): readonly EventRight[];
  /** The AWS resources that a drill names for it, to which the printed IAM policy is narrowed. */
  readonly namedResources?: {
    /** As IAM calls them. */
    readonly types: readonly ("experiment-template" | "webacl" | "ALB" | "NLB")[];
    names(spec: FaultSpec & P): string | readonly string[] | undefined;
    /** The groups and clusters that it starts a zonal shift for, as parts of their ARNs. */
    shifted?(spec: FaultSpec & P): readonly { readonly service: string; readonly path: string }[];
  };
}

/** For a fault whose effect can be seen from outside. */
interface Observable {
  /**
   * Checks that the fault took effect, independently of the call that injected it. Called until all targets show the
   * effect or time is up; for a fault with an undo, until the undo starts, so it must report the current state. Changes
   * nothing. Not called if the plan says `unobservable` without `verifiedBy`.
   *
   * @param plan without the spared targets
   * @returns one check per resource; a missing one counts as not seen
   * @throws when it can't check right now
   */
  observe?(plan: FaultPlan, context: ObserveContext): Promise<readonly EffectCheck[]>;
  /** How long one call of `observe` may take, if that is longer than usual. */
  readonly observeTimeoutMs?: number;
  /** If the environment gives access to machines, nodes can help to check whether it took effect. */
  readonly observesFromNodes?: true;
  /** The platform records the fault's effects, so they can still be seen for a while after the undo. */
  readonly leavesTrace?: true;
  /**
   * For a fault that has to be in force to its very end: called right before its undo. Until then, `observe` goes on
   * even if the fault leaves a trace.
   *
   * @returns what has ended it early, as clauses; such a run is never held
   */
  finalCheck?(plan: FaultPlan, context: ObserveContext): Promise<readonly string[]>;
  /**
   * For a fault that another system carries out: logs its progress to the journal from injection until undo. Ends by
   * itself or when the signal aborts.
   */
  follow?(record: UndoRecord, context: Pick<FaultContext, "world" | "clock" | "signal" | "note">): Promise<void>;
  /**
   * What the fault hit that has not come back and that no API or etcd reports. Called once the probes are good
   * again, for faults that the platform has to heal.
   */
  missing?(plan: FaultPlan, context: Omit<ObserveContext, "undoneMs">): Promise<readonly MissingTarget[]>;
}

/** For a fault that firedrill ends itself. A kill is left to the platform to heal. */
interface Undoable {
  /**
   * Restores what the record says, then checks that it is restored. Idempotent. Faults that are kills have none.
   *
   * @returns what was done, in a sentence
   * @throws when it could not be restored: the message says what a human must do
   */
  undo?(record: UndoRecord, context: FaultContext): Promise<string>;
  /** What the undo does: `starting them again`. Left out by kinds that have none. */
  readonly undoneBy?: string;
  /**
   * The undo is tested before anything is broken: as a dry run, or for real while it is a no-op. For other kinds,
   * `plan` says that it can't be.
   */
  readonly triesUndo?: true;
  /**
   * The default time for retrying the undo; longer than the platform may return stale data. A function gives the time
   * for a record, or the typical time without one.
   */
  readonly undoWithinMs?: number | ((record?: UndoRecord) => number);
  /**
   * The ids of what only one fault can change at a time, as it carries that fault's ownership tags. Faults that claim
   * the same are refused if they overlap, and otherwise wait for each other.
   */
  claims?(record: UndoRecord): readonly string[];
  /**
   * The Auto Scaling Groups that it keeps from replacing unhealthy machines. It is undone after the faults that hit
   * those, and they have to come back themselves.
   */
  protects?(record: UndoRecord): readonly Pick<Group, "name" | "suspended">[];
  /** The commands with which a person can restore the record, for when {@link undo} fails. */
  byHand?(record: UndoRecord, environment: Environment, run: FaultContext["run"]): readonly string[];
}

/** For undoing a fault after the run that injected it has died. */
interface Recoverable {
  /**
   * Rebuilds the undo record from the resources tagged by one fault of one run, for when the journal is lost. Pure.
   * Every fault with an undo has this, so the record's contents must be written to the ownership tags before the
   * change.
   *
   * @throws when the ownership tags lack the data, because they were edited or come from a newer version
   */
  fromTags?(fault: string, things: readonly TaggedResource[]): UndoRecord;
  /**
   * What it changes has no tags: only firedrill's own machine knows about it, and a sweep from elsewhere finds nothing.
   */
  readonly isUntagged?: true;
  /**
   * The machines or pods that the undo contacts, or hands to a program, by the names in its record. `recover` checks
   * them against the environment.
   */
  reaches?(record: UndoRecord, environment: Environment): readonly MachineRef[];
}

/**
 * A way to break something: the default export of `runner/faults/<kind>.ts`. It has a small core, and capabilities whose
 * members are all optional.
 */
export interface Fault<P extends object = object> extends FaultCore<P>, Guarded<P>, Observable, Undoable, Recoverable {}

const defaultUndoMs = 60_000;

/** How long the undo of a fault is retried if the drill doesn't say. */
export function undoMs({ undoWithinMs = defaultUndoMs }: Pick<Fault, "undoWithinMs">, record?: UndoRecord): number {
  return typeof undoWithinMs === "number" ? undoWithinMs : undoWithinMs(record);
}

/** What a kind must be allowed to do. */
export interface Permissions {
  readonly iam: readonly string[];
  readonly rbac?: readonly RbacRule[];
  /** Optional actions that help to check whether a fault took effect. */
  readonly optionalIam?: readonly string[];
  /** Optional rules that help to check whether a fault took effect. */
  readonly optionalRbac?: readonly RbacRule[];
  /** It works with either platform, so only the one in the environment is needed. */
  readonly eitherPlatform?: true;
}

/** Permissions that a run only needs if the conditions that are given hold. */
export interface ConditionalPermissions<P = object> extends Pick<Permissions, "iam" | "rbac"> {
  /** The condition in words: `groups in several zones`. */
  readonly neededFor: string;
  whenSet?(spec: FaultSpec & P): boolean;
  /** Without a plan, `permissions` prints them, and `doctor` warns if they are missing. */
  whenPlanned?(plan: FaultPlan): boolean;
}

/** What a fault needs for this selection. */
export function requirementsOf(
  kind: Fault | undefined,
  select: FaultSpec["select"],
): Pick<Fault, "needs" | "permissions"> {
  return kind?.requirements?.(select ?? {}) ?? kind ?? { permissions: { iam: [] } };
}

/** The conditional permissions that these settings don't rule out. */
export function conditionalFor(kind: Fault | undefined, spec: FaultSpec): ConditionalPermissions[] {
  return (kind?.conditionalPermissions ?? []).filter((one) => one.whenSet?.(spec) ?? true);
}

/** The IAM actions that a fault may need with these settings. */
export function actionsFor(kind: Fault | undefined, spec: FaultSpec): string[] {
  return [...(kind?.permissions.iam ?? []), ...conditionalFor(kind, spec).flatMap(({ iam }) => iam)];
}

export interface RbacRule {
  /** `''` is the core group. */
  readonly apiGroups: readonly string[];
  /** Plural, with subresources: `pods`, `pods/eviction`. */
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  /** True: only needed in the namespaces that a drill touches. False: needed cluster-wide. */
  readonly namespaced: boolean;
  /** In this namespace, whatever the drill names. */
  readonly only?: string;
  /** If the drill names no namespace, only needed in the one where firedrill keeps its own objects. */
  readonly own?: true;
  /** It only shows where pods are. Where just some namespaces are visible, drills do without it. */
  readonly topology?: true;
  /** For an optional rule: the targets that are refused without it. `doctor` warns if it is missing. */
  readonly neededFor?: string;
}

/** Checks a fault against the contract while keeping its own parameters typed. */
export function defineFault<P extends object>(fault: Fault<P>): Fault<P> {
  return fault;
}
