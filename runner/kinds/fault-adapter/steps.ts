import { z } from "zod";
import { ExpectedError, messageOf, type FaultPlan, type Target, type UndoRecord } from "../../core/index.ts";
import { undoMs } from "../fault.ts";
import type { FaultContext, FaultTarget } from "../plugin.ts";
import type { Adapted, Clients, Configured, Selection, Settings } from "./binding.ts";

/** What one call of a definition's function is about: one target, or all if it hits them `together`. */
export interface Step {
  /** As the plan has them. Those of a fault's own targets may differ from the ids that it listed. */
  readonly ids: readonly string[];
  readonly targets: readonly (Target & FaultTarget)[];
  readonly state?: unknown;
}

/** One fault of a drill, as read from its plan or its undo record. */
export interface Work {
  readonly fault: string;
  readonly lastsMs: number;
  readonly settings: Settings;
  readonly steps: readonly Step[];
}

/** A plan's `before`. It isn't part of the approval, so a state may have what changes all the time. */
export type Prepared = {
  readonly fault: string;
  readonly details?: Selection["details"];
  /** By {@link keyOf}. */
  readonly states: Readonly<Record<string, unknown>>;
};

const targetsSchema = z.array(z.looseObject({ id: z.string(), name: z.string() }));
const recordSchema = z.object({
  fault: z.string(),
  lastsMs: z.number(),
  settings: z.record(z.string(), z.unknown()).default({}),
  targets: targetsSchema.default([]),
  marks: z.record(z.string(), z.unknown()).optional(),
  begun: z
    .array(z.object({ ids: z.array(z.string()), targets: targetsSchema, state: z.unknown().optional() }))
    .optional(),
});

export function keyOf({ definition }: Adapted, { ids }: Step): string {
  return definition.together ? "all" : ids[0]!;
}

export function stepsFor({ definition }: Adapted, targets: readonly Target[], details: Selection["details"]): Step[] {
  return (definition.together ? [targets] : targets.map((one) => [one])).map((some) => ({
    ids: some.map(({ id }) => id),
    targets: some.map((target) => ({ labels: {}, ...target, ...details?.[target.id] })),
  }));
}

/** The states that `inject` has saved, for `isActive`: the engine observes a fault by its plan, which never changes. */
export const savedStates = new WeakMap<object, Prepared["states"]>();

export function readPlan(adapted: Adapted, { targets, settings = {}, undo, before }: FaultPlan): Work {
  // A sweep has only the record.
  if (!before) return readRecord(adapted, undo!);
  const { fault, details, states: prepared } = before as Prepared;
  const states = { ...prepared, ...savedStates.get(before) };
  const steps = stepsFor(adapted, targets, details).map((step) => ({ ...step, state: states[keyOf(adapted, step)] }));
  return { fault, lastsMs: Number(undo?.["lastsMs"] ?? 0), settings, steps };
}

/** Has only the steps that may have begun. @throws if the record can't tell their states */
export function readRecord({ definition, binding }: Adapted, record: UndoRecord): Work {
  const { marks, begun, targets, ...work } = recordSchema.parse(record);
  if (!begun && marks && Object.keys(marks).length === 0) return { ...work, steps: [] };
  const schema = binding.released?.state;
  const steps = schema ? [{ ids: targets.map(({ id }) => id), targets, state: schema.parse(record) }] : begun;
  if (!steps) throw new Error(`only the run's journal has what ${definition.name} needs to undo fault ${work.fault}`);
  return { ...work, steps: steps as unknown as Step[] };
}

/** The undo record before the injection. It is part of the approval. */
export function plannedRecord({ binding }: Adapted, { fault, lastsMs, settings, steps }: Work): UndoRecord {
  const { released } = binding;
  if (released) return { fault, lastsMs, ...(steps[0]!.state as object), ...(released.marks && { marks: {} }) };
  const targets = steps.flatMap((step) => step.targets.map(({ id, name }) => ({ id, name })));
  return { fault, lastsMs, settings, targets, marks: {} };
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

export type EngineContext = Omit<Clients, "kind" | "lastsMs" | "targets"> &
  Pick<FaultContext, "signal"> & {
    readonly kind?: string;
    readonly run: { readonly id: string; readonly drill: string };
  };

/** Names each member, so that a definition can't get at the engine's `strike` or `amend`. */
export function contextFor(
  { definition }: Adapted,
  { fault, lastsMs }: Pick<Work, "fault" | "lastsMs">,
  { targets, state }: Pick<Step, "targets" | "state">,
  {
    world,
    clock,
    run,
    signal,
    kind = definition.name,
    isResponse,
    stopping,
    awaits,
    notAsBefore,
    progress,
  }: EngineContext,
) {
  const optional = {
    ...(progress && { progress }),
    ...(stopping && { stopping }),
    ...(awaits && { awaits }),
    ...(notAsBefore && { notAsBefore }),
  };
  const clients = { world, clock, kind, lastsMs, isResponse, ...optional };
  return { fault, run, signal, target: targets[0]!, targets, state, ...clients };
}

export function configuredFor(
  { definition, binding }: Adapted,
  { fault }: Work,
  { state }: Step,
  { world, isResponse }: Pick<Clients, "world" | "isResponse">,
): Configured {
  return (
    binding.configured?.(state, { fault, world, isResponse }) ?? {
      name: definition.name,
      hasUndo: definition.undo !== undefined,
      injectMs: definition.timeouts?.injectMs,
      endsWithinMs: (definition.timeouts?.undoMs ?? undoMs({})) / 2,
    }
  );
}
