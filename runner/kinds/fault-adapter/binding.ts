import type { z } from "zod";
import type { FaultSpec } from "../../../scenarios/schema.ts";
import type { Clock, Target } from "../../core/index.ts";
import type { FamilyCapabilities, Fault } from "../fault.ts";
import type { FaultContext, PlanContext } from "../fault-context.ts";
import type { FaultPlugin, FaultTarget, StateContext } from "../plugin.ts";

/** What a definition finds in its context besides the public members, if it runs in this process. */
export interface Clients extends Pick<FaultContext, "world" | "stopping" | "awaits" | "notAsBefore" | "progress"> {
  readonly clock: Clock;
  /** With `lastsMs`, for ownership tags. */
  readonly kind: string;
  readonly lastsMs: number;
  readonly targets: readonly Target[];
  /** While planning: the drill lists it under `respond`. */
  readonly isResponse?: boolean | undefined;
  /** For `prepare`: its target's entry in {@link Selection.found}. */
  readonly found?: unknown;
}

export interface Selection {
  readonly targets: readonly Target[];
  /** By id: what a definition is told about a target that the plan doesn't list. */
  readonly details?: Readonly<Record<string, Pick<FaultTarget, "labels" | "address">>>;
  /** What each target was made from, so that `prepare` needn't read it again. */
  readonly found?: readonly unknown[];
  /** Why some of them can't be hit. */
  readonly objections?: readonly string[];
  /** If it depends on the targets, as on a pod's grace period. */
  readonly effectWithinMs?: number;
}

/** How a family of faults finds its targets, and asks whether it may hit them. */
export interface TargetSource<Settings extends object = object> extends Pick<
  Fault<Settings>,
  "selects" | "candidateZones" | "preflight"
> {
  /** @throws ExpectedError when the selection matches nothing */
  pick(spec: FaultSpec & Settings, context: PlanContext): Selection | Promise<Selection>;
}

/** What a definition states once, for one whose work the environment file defines. */
export interface Configured {
  readonly name: string;
  readonly hasUndo: boolean;
  /** The user's command line that injects it. */
  readonly runs?: string | undefined;
  /** Why `isActive` can't be asked. */
  readonly unobservable?: string | undefined;
  readonly injectMs?: number | undefined;
  /** How long it may stay active after `undo`, before that is called again. */
  readonly endsWithinMs: number;
}

/** Approvals are hashes of a plan's settings and undo record, so a kind keeps the layout that it was released with. */
interface ReleasedLayout<Settings, State> {
  /** The plan's settings, if it has any. `inject` and `isActive` get only these, and the undo none. */
  settings?(settings: Settings, states: readonly State[]): Readonly<Record<string, unknown>>;
  /** For a fault that hits its targets `together`: the keys of its state are those of the undo record. */
  readonly state?: z.ZodType<State>;
  /** The record's `marks`, which say that the injection has begun. Without them it always may have. */
  marks?(context: StateContext<State> & Clients): Readonly<Record<string, object>>;
}

/** Rights and traits, and how a sweep or a person reads an undo record. None of them acts on the platform. */
type Declaration =
  | "needs"
  | "permissions"
  | "requirements"
  | keyof FamilyCapabilities<object>
  | "traits"
  | "standardFailure"
  | "sparesZone"
  | "mayRespond"
  | "isUntagged"
  | "fromTags"
  | "claims"
  | "reaches"
  | "upgradeRecord"
  | "byHand"
  | "undoWithinMs";

/** What ties a definition to the platform. */
export interface Binding<Settings extends object, State> extends Partial<Pick<Fault<Settings>, Declaration>> {
  readonly source: TargetSource<Settings>;
  readonly released?: ReleasedLayout<Settings, State>;
  /** The selection or the guard rules out that it is active already, so a plan doesn't ask. */
  readonly isKnownInactive?: true;
  /** `watched`: it isn't checked once more right before its undo. `reported-late`: that check may be stale. */
  readonly earlyEnd?: "watched" | "reported-late";
  configured?(state: State, context: Pick<Clients, "world" | "isResponse"> & { readonly fault: string }): Configured;
  /** Last checks and ownership marks, which don't count towards the time of the injection. */
  beforeInject?(context: StateContext<State> & Clients): Promise<unknown>;
  /** Removes those marks, once the undo is proven. */
  afterUndo?(context: StateContext<State> & Clients): Promise<unknown>;
}

export type Settings = Record<string, unknown>;

/** A definition and its binding, without their own types. */
export interface Adapted {
  readonly definition: FaultPlugin<z.ZodObject, unknown, boolean, Clients>;
  readonly binding: Binding<object, unknown>;
}
