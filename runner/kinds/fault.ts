/**
 * The contract of a fault. It is the public one in `plugin.ts`, with what only code in firedrill's own process can have:
 * the platform's clients in each context, and the declarations that the planner, the guard and a sweep read.
 */
import type { z } from "zod";
import type { faultBase, FaultSpec } from "../../scenarios/schema.ts";
import type { FaultPlan, FaultTraits, UndoRecord } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { MachineRef } from "../platform/index.ts";
import type { AwsCapability } from "./families/aws.ts";
import type { EtcdCapability, EtcdFaultRight } from "./families/etcd.ts";
import type { EventsCapability } from "./families/events.ts";
import type { KubernetesCapability } from "./families/kubernetes.ts";
import type {
  ActiveCheck,
  ByHandContext,
  EffectCheck,
  FaultContext,
  FaultPreflightContext,
  FaultState,
  InjectContext,
  JournalingContext,
  MissingTarget,
  ObserveContext,
  PlanContext,
  PrepareContext,
  SavesState,
  Selection,
  TaggedResource,
} from "./fault-context.ts";
import type { Involving } from "./involved.ts";
import type { ConditionalPermissions, Permissions } from "./permissions.ts";
import type { ActiveResult, FaultPlugin } from "./plugin.ts";
import { machinesOrPods, ownTargets } from "./target-sources.ts";

type Awaitable<T> = T | Promise<T>;

/** The state during a run: what `prepare` returned, with the types that `record` gives its keys. */
type Live<State, Stored> = [Stored] extends [never]
  ? State
  : unknown extends Stored
    ? State
    : Omit<State, keyof Stored> & Stored;
/** The state that survives a crash. */
type Durable<State, Stored> = [Stored] extends [never] ? State : Stored;

/** The functions that act on the platform. `plugin.ts` describes the first five. */
interface Functions<Settings, State, Current, Stored> {
  prepare?(settings: FaultSpec & Settings, context: PrepareContext): Awaitable<State>;
  inject(settings: Settings, context: InjectContext & FaultState<Current> & SavesState<Current>): unknown;
  /** Without it, only a probe can prove the fault's effect. A self-verifying fault answers with a list of checks. */
  isActive?(
    settings: Settings,
    context: ObserveContext & FaultState<Current> & { readonly isUndoing: boolean },
  ): Awaitable<ActiveResult | readonly ActiveResult[] | readonly ActiveCheck[]>;
  /** With a `record`, the settings are empty: the state has to hold everything that the undo needs. */
  undo?(settings: Settings, context: FaultContext & FaultState<Stored>): unknown;
  describe?(
    settings: Settings,
    context: PlanContext &
      Pick<PrepareContext, "fault" | "targets" | "signal"> & { readonly states: readonly Current[] },
  ): Awaitable<string>;

  /**
   * Tries the injection and the undo as far as that breaks nothing. A run calls it for all its faults before it injects
   * the first, and again for one whose undo record has changed since.
   *
   * @throws Refused if either would be rejected
   */
  preflight?(settings: Settings, context: FaultPreflightContext & FaultState<Current>): Promise<void>;
  /**
   * For a fault that can lapse without its targets showing it. It is called right before the undo, and until then
   * `isActive` is asked even if the fault leaves a trace.
   *
   * @returns what has ended the fault early, as clauses; such a run is never held
   */
  finalCheck?(settings: Settings, context: ObserveContext & FaultState<Current>): Promise<readonly string[]>;
  /** Checks the recovery of what no API reports, such as a process. It is called once the probes are good again. */
  checkRecovery?(settings: Settings, context: ObserveContext & FaultState<Current>): Promise<readonly MissingTarget[]>;
}

/** Without any of these, a fault selects machines or pods, or among what its `targets` lists. */
export interface Targeting<Settings> {
  /** The keys of `select` that it supports. A drill that uses others fails to load. */
  readonly selects?: readonly string[];
  /**
   * Chooses the targets in the live inventory. A fault that hits them `together` may do that in `prepare` instead.
   *
   * @throws ExpectedError when the selection matches nothing
   */
  pick?(spec: FaultSpec & Settings, context: PlanContext): Awaitable<Selection>;
  /** For a kind whose targets are in no inventory: the zones among which `zone: any` is drawn. */
  candidateZones?(
    spec: FaultSpec & Settings,
    context: Pick<PlanContext, "world" | "inventory">,
  ): Promise<readonly string[]>;
}

/** What the planner and the guard have to know. */
export interface Declarations<Settings> extends Involving<FaultSpec & Settings> {
  /** What the environment has to provide. */
  readonly needs?: readonly ("kubernetes" | "reach" | "commands" | "events" | "etcd")[];
  /** What firedrill must be allowed to do for the injection and the undo. */
  readonly permissions?: Partial<Permissions>;
  /** What it needs in addition with some settings, or for some plans. */
  readonly conditionalPermissions?: readonly ConditionalPermissions<Settings>[];
  /** For a kind that hits either pods or machines: replaces `needs` and `permissions` for this selection. */
  requirements?(select: NonNullable<FaultSpec["select"]>): Requirements;
  /** What the judge has to know. A run copies it into its journal. */
  readonly traits?: FaultTraits;
  /** Which of a survey's failures it is to one target, with these settings. Otherwise coverage lists it under `other`. */
  standardFailure?(spec: FaultSpec & Settings): "evicted" | "rollout" | "killed" | "frozen" | undefined;
  /** It is a response to a fault, listed under `respond`. It follows all rules for faults, but counts towards no limit. */
  readonly responds?: true;
  /** It can be either a fault or a response. As a response, it records nothing that another undo could change. */
  readonly mayRespond?: true;
  /**
   * It only raises the rate of the probe that its key `probe` names. That ends with the run, so it has no targets and no
   * ownership tags, and the judge proves its effect from the requests.
   */
  readonly raisesLoad?: true;
  /** It hits a process, disk, clock or resource, so it never takes out a zone. Otherwise a zone is lost with its last machine. */
  readonly sparesZone?: true;
  /** It hits the zones of its targets as a whole, so firedrill must not run in them, and plans it on the whole region. */
  readonly hitsZone?: true;
  readonly kubernetes?: KubernetesCapability;
  readonly etcd?: EtcdCapability<EtcdFaultRight, Settings>;
  readonly events?: EventsCapability<FaultSpec & Settings>;
}

/**
 * By default the engine asks `isActive` while planning, from the injection on, right before the undo, and after it until
 * the fault has ended. These members say where a fault differs.
 */
interface Verification<Stored> {
  /**
   * The fault verifies its own steps, resource by resource, as it has to where a platform reports late: `prepare` refuses
   * what is already broken, `inject` times each call with `strike`, and `undo` proves its result. The engine then only
   * asks `isActive` while the fault is in force. It implies `together`.
   */
  readonly isSelfVerifying?: true;
  /** The selection or the guard rules out that it is active already, so a plan doesn't ask. */
  readonly isKnownInactive?: true;
  /**
   * How the engine learns that others have ended the fault. With `watched`, the last check while it was in force has to
   * answer, and no other is made before the undo. With `reported-late`, the check before the undo may be stale.
   */
  readonly earlyEnd?: "watched" | "reported-late";
  /** The platform records the fault's effects, so they can still be seen for a while after the undo. */
  readonly leavesTrace?: true;
  /** If the environment gives access to machines, nodes can help to check whether it took effect. */
  readonly observesFromNodes?: true;
  /** `preflight` tests the undo, as a dry run or while it is a no-op. For other kinds, `plan` says that it is untested. */
  readonly triesUndo?: true;
  /** For a fault whose work the environment file defines: what other faults state once. */
  configured?(state: Stored, context: Pick<PlanContext, "world"> & { readonly fault: string }): Configured;
}

export interface Configured {
  readonly name: string;
  readonly hasUndo: boolean;
  /** How long it may stay active after `undo`, before that is called again. */
  readonly endsWithinMs: number;
}

type RecordLayout = Pick<z.ZodObject, "shape">;

/** How a fault is undone after its run has died. Except for `afterUndo`, the functions only read the undo record. */
export interface Recovery<Stored> {
  /**
   * The keys of the state that make up the undo record, which the engine validates whenever it reads one. They are part
   * of an approval, so leave out what changes all the time. It implies `together`, and `inject` times its calls with
   * `strike`. Without it, the record has the settings and each target's whole state. A fault with several layouts
   * gives a union of objects.
   */
  readonly record?: z.ZodType<Stored> & (RecordLayout | { readonly options: readonly RecordLayout[] });
  /**
   * Rebuilds the record from the resources that one fault of one run has marked, for when the journal is lost.
   *
   * @throws when the marks lack the data, because they were edited or come from a newer version
   */
  fromTags?(resources: readonly TaggedResource[], fault: string): NoInfer<Stored>;
  /** The record's `marks` cover only a part of what it changes, so `undo` is called even while they are empty. */
  readonly hasPartialMarks?: true;
  /** What it changes has no marks, so a sweep from another machine finds nothing. That is implied without `fromTags`. */
  readonly isUntagged?: true;
  /** Removes the marks, once the engine has seen the fault end. */
  afterUndo?(context: FaultContext & FaultState<NoInfer<Stored>>): Promise<unknown>;
  /**
   * The ids of what only one fault can change at a time, as it carries that fault's marks. Faults that claim the same are
   * refused if they overlap, and otherwise wait for each other.
   */
  claims?(state: NoInfer<Stored>): readonly string[];
  /** The machines or pods that the undo contacts, or hands to a program. `recover` checks them against the environment. */
  reaches?(state: NoInfer<Stored>, environment: Environment): readonly MachineRef[];
  /** The commands with which a person can finish an undo that has failed: one for each step that is still pending. */
  byHand?(state: NoInfer<Stored>, context: ByHandContext): readonly string[];
}

type Timeouts<Stored> = Omit<NonNullable<FaultPlugin["timeouts"]>, "undoMs"> & {
  /** A function gives the time for one record, or the typical time without one. */
  readonly undoMs?: number | ((state?: Stored) => number);
};

/** A way to break something. `State` is what `prepare` returns, and `Stored` the part of it that `record` describes. */
export interface FaultDefinition<Schema extends z.ZodObject = z.ZodObject, State = undefined, Stored = never>
  extends
    Omit<FaultPlugin<Schema, unknown, boolean, Pick<PlanContext, "world">>, keyof Functions<0, 0, 0, 0> | "timeouts">,
    Functions<z.output<Schema>, State, NoInfer<Live<State, Stored>>, NoInfer<Durable<State, Stored>>>,
    Targeting<z.output<Schema>>,
    Declarations<z.output<Schema>>,
    Verification<NoInfer<Stored>>,
    Recovery<Stored> {
  /**
   * The guard may refuse a fault at its injection because its targets have grown since the plan, as under the drill's
   * own load. This returns the settings with which it takes no more of the same targets than was planned.
   */
  withinPlan?(spec: FaultSpec, planned: NoInfer<Stored>, now: NoInfer<Stored>): FaultSpec | undefined;
  readonly timeouts?: Timeouts<NoInfer<Stored>>;
  readonly aws?: AwsCapability<z.output<Schema>, NoInfer<Stored>>;
}

/** Runs around the engine's steps, for a fault whose functions are in other processes. `next` is the step itself. */
export interface FaultHost {
  plan?(spec: FaultSpec, context: PlanContext, next: (spec: FaultSpec) => Promise<FaultPlan>): Promise<FaultPlan>;
  inject?(
    fault: string,
    context: JournalingContext,
    next: (context: JournalingContext) => Promise<void>,
  ): Promise<void>;
  check?(fault: string, context: ObserveContext, next: () => Promise<EffectCheck[]>): Promise<EffectCheck[]>;
  undo?(record: UndoRecord, context: FaultContext, next: () => Promise<string>): Promise<string>;
}

/** A definition with its defaults filled in and its own types erased: the default export of a fault's `<kind>.ts`. */
export interface Fault extends FaultDefinition<z.ZodObject, unknown, unknown> {
  readonly summary: string;
  readonly example: Omit<z.input<typeof faultBase>, "id" | "kind"> & Readonly<Record<string, unknown>>;
  readonly selects: readonly string[];
  readonly permissions: Permissions;
  readonly host?: FaultHost;
}

export type Requirements = Pick<Fault, "needs" | "permissions">;

export const defaultUndoneBy = "its plugin";

/** Gives a fault's functions their types, and fills in what it leaves out. */
export function defineFault<
  Schema extends z.ZodObject,
  Stored = never,
  State extends ([Stored] extends [never] ? unknown : Stored) = [Stored] extends [never] ? undefined : Stored,
>(typed: FaultDefinition<Schema, State, Stored>): Fault {
  const fault = typed as unknown as Partial<Fault> & Pick<Fault, "name" | "schema" | "inject">;
  const { wording, traits, undo, fromTags, raisesLoad } = fault;
  return {
    summary: "is a fault from a plugin",
    example: {},
    ...(fault.selects ? { selects: fault.selects } : fault.targets ? ownTargets(fault) : machinesOrPods),
    ...((fault.record || fault.isSelfVerifying) && { together: true }),
    ...(undo && { undoneBy: defaultUndoneBy }),
    ...(undo && !fromTags && !raisesLoad && { isUntagged: true }),
    ...fault,
    ...(wording && { traits: { wording, ...traits } }),
    permissions: { iam: [], ...fault.permissions },
  };
}

/** What a fault needs for this selection. */
export function requirementsOf(kind: Fault | undefined, select: FaultSpec["select"]): Requirements {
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
