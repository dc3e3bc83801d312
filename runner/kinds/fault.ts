import type { z } from "zod";
import type { faultBase, FaultSpec } from "../../scenarios/schema.ts";
import type { FaultPlan, FaultTraits, UndoRecord } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { MachineRef } from "../platform/index.ts";
import type { AwsCapability } from "./families/aws.ts";
import type { EtcdCapability, EtcdFaultRight } from "./families/etcd.ts";
import type { EventsCapability } from "./families/events.ts";
import type { KubernetesCapability } from "./families/kubernetes.ts";
import {
  type FaultContext,
  type FaultPreflightContext,
  type InjectContext,
  type IsPending,
  type ObserveContext,
  type PlanContext,
} from "./fault-context.ts";
import type { Involving } from "./involved.ts";
import type { ConditionalPermissions, Permissions } from "./permissions.ts";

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
  readonly permissions?: Partial<Permissions>;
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
  /**
   * If the guard refuses it at its injection because its targets have grown since the plan, as under the drill's own
   * load: the settings with which it takes no more of the same targets than was planned.
   */
  withinPlan?(spec: FaultSpec, planned: FaultPlan, now: FaultPlan): FaultSpec | undefined;
  /** It hits the zones of its targets as a whole, so firedrill must not run in them, and plans it on the whole region. */
  readonly hitsZone?: true;
  /** For a kind that hits either pods or machines: replaces `needs` and `permissions` for this selection. */
  requirements?(select: NonNullable<FaultSpec["select"]>): Pick<Fault, "needs" | "permissions">;
  /** What it needs in addition with some settings, or for some plans. */
  readonly conditionalPermissions?: readonly ConditionalPermissions<P>[];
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
  /** Its undo can't tell whether others had ended it, so the last call of `observe` has to answer. */
  readonly isOnlyWatched?: true;
  /**
   * For a fault that has to be in force to its very end: called right before its undo. Until then, `observe` goes on
   * even if the fault leaves a trace.
   *
   * @returns what has ended it early, as clauses; such a run is never held
   */
  finalCheck?(plan: FaultPlan, context: ObserveContext): Promise<readonly string[]>;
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
   * The commands with which a person can restore the record, for when {@link undo} fails: one for each step that is
   * still pending, going by what the undo has told its context's `progress`.
   */
  byHand?(
    record: UndoRecord,
    environment: Environment,
    run: FaultContext["run"],
    isPending: IsPending,
  ): readonly string[];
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
  /** For a sweep: adds what an earlier version left out of its record, from the environment that the run began with. */
  upgradeRecord?(record: UndoRecord, original: Environment): UndoRecord;
}

/** What only one platform needs to know of a fault. A fault may act on several. */
export interface FamilyCapabilities<P> {
  readonly aws?: AwsCapability<P>;
  readonly kubernetes?: KubernetesCapability;
  readonly etcd?: EtcdCapability<EtcdFaultRight>;
  readonly events?: EventsCapability<FaultSpec & P>;
}

/** A way to break something. It has a small core, and capabilities whose members are all optional. */
export interface FaultDefinition<P extends object = object>
  extends FaultCore<P>, Guarded<P>, Observable, Undoable, Recoverable, FamilyCapabilities<P> {}

/** A definition with its defaults filled in: the default export of a fault's `<kind>.ts`. */
export interface Fault<P extends object = object> extends FaultDefinition<P> {
  readonly permissions: Permissions;
}

const defaultUndoMs = 60_000;

/** How long the undo of a fault is retried if the drill doesn't say. */
export function undoMs({ undoWithinMs = defaultUndoMs }: Pick<Fault, "undoWithinMs">, record?: UndoRecord): number {
  return typeof undoWithinMs === "number" ? undoWithinMs : undoWithinMs(record);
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

/** Checks a fault against the contract while keeping its own parameters typed, and fills in what it leaves out. */
export function definePlatformFault<P extends object>(fault: FaultDefinition<P>): Fault<P> {
  return { ...fault, permissions: { iam: [], ...fault.permissions } };
}
