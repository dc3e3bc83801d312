/** Reads a fault's steps from its plan or its undo record. This is the only place that knows how those are laid out. */
import { z } from "zod";
import { ExpectedError, messageOf, type FaultPlan, type Target, type UndoRecord } from "../../core/index.ts";
import type { FaultState, PlanContext, PlanDetails, Selection } from "../fault-context.ts";
import type { Configured, Fault } from "../fault.ts";
import type { FaultTarget } from "../plugin.ts";
import { releasedLayoutOf } from "../released/layouts.ts";

export type Settings = Record<string, unknown>;

/** Picks the keys that a kind defines itself out of its entry in a drill. */
export function settingsAmong(spec: object, shape: z.ZodRawShape): Settings {
  return Object.fromEntries(Object.entries(spec).filter(([key]) => Object.hasOwn(shape, key)));
}

/** What one call of a fault's function is about: one target, or all if it hits them `together`. */
export interface Step {
  /** As the plan has them. Those of a fault's own targets may differ from the ids that it listed. */
  readonly ids: readonly string[];
  readonly targets: readonly (Target & FaultTarget)[];
  readonly state?: unknown;
}

/** One fault of a drill. */
export interface Work {
  readonly fault: string;
  readonly lastsMs: number;
  readonly settings: Settings;
  readonly steps: readonly Step[];
  readonly planned?: PlanDetails;
}

/** A plan's `before`. It isn't part of the approval, so a state may have what changes all the time. */
export type Prepared = {
  readonly fault: string;
  readonly details?: Selection["details"];
  /** By {@link keyOf}, without the keys that the undo record has. */
  readonly states: Readonly<Record<string, unknown>>;
};

const defaultUndoMs = 60_000;

const headerSchema = z.object({ fault: z.string(), lastsMs: z.number().default(0) });
const targetsSchema = z.array(z.looseObject({ id: z.string(), name: z.string() }));
/** The record of a fault that has no `record` of its own. */
const stepsSchema = z.object({
  settings: z.record(z.string(), z.unknown()).default({}),
  begun: z
    .array(z.object({ ids: z.array(z.string()), targets: targetsSchema, state: z.unknown().optional() }))
    .optional(),
});

export function keyOf({ together }: Fault, { ids }: Step): string {
  return together ? "all" : ids[0]!;
}

export function stepsFor({ together }: Fault, targets: readonly Target[], details: Selection["details"]): Step[] {
  return (together ? [targets] : targets.map((one) => [one])).map((some) => ({
    ids: some.map(({ id }) => id),
    targets: some.map((target) => ({ labels: {}, ...target, ...details?.[target.id] })),
  }));
}

/**
 * What a plan doesn't hold, by its `before`. The settings may have secrets, and a plan is written to the journal. The
 * states that `inject` saves can't be added, because a plan never changes.
 */
export const inMemory = new WeakMap<object, { readonly settings: Settings; readonly saved: Map<string, unknown> }>();

export function readPlan(kind: Fault, plan: FaultPlan): Work {
  const { fault, details, states } = plan.before as Prepared;
  const { settings, saved } = inMemory.get(plan.before!)!;
  const stateOf = (key: string): unknown => {
    if (saved.has(key)) return saved.get(key);
    return kind.record && plan.undo ? { ...(states[key] as object), ...storedState(kind, plan.undo) } : states[key];
  };
  const steps = stepsFor(kind, plan.targets, details).map((step) => ({ ...step, state: stateOf(keyOf(kind, step)) }));
  return { fault, lastsMs: Number(plan.undo?.["lastsMs"] ?? 0), settings, steps, planned: plan };
}

/** Has only the steps that may have begun. @throws if the record is invalid, or can't tell their states */
export function readRecord(kind: Fault, record: UndoRecord): Work {
  const header = headerSchema.parse(record);
  // An injection records its marks before it changes anything. Older journals have none, and can't tell.
  const hasNotBegun = z.strictObject({}).safeParse(record["marks"]).success;
  if (kind.record) {
    const targets = targetsSchema.safeParse(record["targets"]).data ?? [];
    const step = { ids: targets.map(({ id }) => id), targets, state: storedState(kind, record) } as unknown as Step;
    return { ...header, settings: {}, steps: hasNotBegun && !kind.hasPartialMarks ? [] : [step] };
  }
  const { settings, begun } = stepsSchema.parse(record);
  if (!begun && !hasNotBegun)
    throw new Error(`only the run's journal has what ${kind.name} needs to undo fault ${header.fault}`);
  return { ...header, settings, steps: (begun ?? []) as unknown as Step[] };
}

/** The state in an undo record, validated by the fault's `record`. Without one, it is the rest of the record as it is. */
export function storedState(kind: Fault, record: UndoRecord): object {
  const { fault: _fault, lastsMs: _lastsMs, programDestination: _destination, ...state } = record;
  return kind.record?.parse(state) ?? state;
}

/** Splits a state into the keys of the fault's `record` and the others. */
export function splitState({ record }: Fault, state: unknown): { stored: object; live: unknown } {
  if (!record) return { stored: {}, live: state };
  const keys = ("options" in record ? record.options : [record]).flatMap(({ shape }) => Object.keys(shape));
  const entries = Object.groupBy(Object.entries(state as object), ([key]) => (keys.includes(key) ? "stored" : "live"));
  return { stored: Object.fromEntries(entries.stored ?? []), live: Object.fromEntries(entries.live ?? []) };
}

/** The undo record of a fault that has a `record`, for this state. */
export function recordWith(
  kind: Fault,
  { fault, lastsMs }: Pick<Work, "fault" | "lastsMs">,
  state: unknown,
): UndoRecord {
  const { omitsDuration, repeatsHeaderIn: part } = releasedLayoutOf(kind) ?? {};
  const header = { fault, ...(!omitsDuration && { lastsMs }) };
  const record: UndoRecord = { ...header, ...splitState(kind, state).stored };
  return part && record[part] ? { ...record, [part]: { ...header, ...record[part] } } : record;
}

/** The undo record before the injection. It is part of the approval. */
export function plannedRecord(kind: Fault, work: Work): UndoRecord {
  const { fault, lastsMs, settings, steps } = work;
  if (kind.record) return recordWith(kind, work, steps[0]!.state);
  const targets = steps.flatMap((step) => step.targets.map(({ id, name }) => ({ id, name })));
  return { fault, lastsMs, settings, targets, marks: {} };
}

/** How long the undo of a fault is retried if the drill doesn't say. Without a record, it is the typical time. */
export function undoMs(kind: Fault | undefined, record?: UndoRecord): number {
  const given = kind?.timeouts?.undoMs ?? defaultUndoMs;
  return typeof given === "number" ? given : given(record && storedState(kind!, record));
}

/** What a call for this step is told about its fault. */
export function faultState(
  { name }: Fault,
  { fault, lastsMs, planned = {} }: Work,
  { targets, state }: Pick<Step, "targets" | "state">,
): FaultState<unknown> {
  return { fault, kind: name, lastsMs, planned, target: targets[0]!, targets, state };
}

/** The arguments of a function that is called once for all targets, such as `preflight`. */
export function argumentsFor<Context extends object>(
  kind: Fault,
  plan: FaultPlan,
  context: Context,
): [Settings, FaultState<unknown> & Context] {
  const work = readPlan(kind, plan);
  const all = { targets: work.steps.flatMap(({ targets }) => targets), state: work.steps[0]?.state };
  return [work.settings, { ...faultState(kind, work, all), ...context }];
}

export function configuredFor(
  kind: Fault,
  { fault }: Work,
  step: Step | undefined,
  { world }: Pick<PlanContext, "world">,
): Configured {
  return (
    kind.configured?.(step?.state, { fault, world }) ?? {
      name: kind.name,
      hasUndo: kind.undo !== undefined,
      endsWithinMs: undoMs(kind) / 2,
    }
  );
}

/** A value as it would come back from the journal, so that a run and its recovery see the same. */
export function asJson(value: unknown, what: string): unknown {
  if (value === undefined) return undefined;
  try {
    return JSON.parse(JSON.stringify(value, requirePlain));
  } catch (error) {
    throw new ExpectedError(`${what} is not JSON: ${messageOf(error)}`, undefined, { cause: error });
  }
}

/** `JSON.stringify` silently makes `{}` of a Map, or of a promise that wasn't awaited, which would lose the original. */
function requirePlain(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const original = this[key];
  const type = Object.prototype.toString.call(original).slice("[object ".length, -1);
  if (typeof original === "number" && !Number.isFinite(original)) throw new Error(`it has the number ${original}`);
  if (!/^(?:Object|Array|String|Number|Boolean|Null|Undefined)$/.test(type))
    throw new Error(`it has a value of type ${type}`);
  return value;
}
