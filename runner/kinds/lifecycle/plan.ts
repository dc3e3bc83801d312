import type { FaultSpec } from "../../../scenarios/schema.ts";
import {
  distinctObjections,
  exitCodes,
  ExpectedError,
  messageOf,
  realClock,
  type FaultPlan,
} from "../../core/index.ts";
import type { ObserveContext, PlanContext, PlanDetails, Selection } from "../fault-context.ts";
import type { Fault } from "../fault.ts";
import { releasedLayoutOf } from "../released/layouts.ts";
import { checkStep, on, where } from "./check.ts";
import {
  asJson,
  configuredFor,
  inMemory,
  keyOf,
  plannedRecord,
  settingsAmong,
  splitState,
  stepsFor,
  type Prepared,
  type Settings,
  type Work,
} from "./steps.ts";

/**
 * Selects the targets, prepares each, and objects to those on which the fault is active already. It touches nothing.
 *
 * @throws ExpectedError when the selection matches nothing
 */
export function prepareFault(kind: Fault, spec: FaultSpec, context: PlanContext): Promise<FaultPlan> {
  const next = (changed: FaultSpec): Promise<FaultPlan> => makePlan(kind, changed, context);
  return kind.host?.plan?.(spec, context, next) ?? next(spec);
}

async function makePlan(kind: Fault, spec: FaultSpec, planContext: PlanContext): Promise<FaultPlan> {
  const { signal = new AbortController().signal } = planContext;
  const context = { ...planContext, signal, run: { id: "plan", drill: "" }, fault: spec.id };
  const settings = asJson(settingsAmong(spec, kind.schema.shape), `a setting of fault ${spec.id}`) as Settings;

  const { details, found, ...selected }: Selection = (await kind.pick?.(spec, planContext)) ?? { targets: [] };
  const prepared = await Promise.all(
    stepsFor(kind, selected.targets, details).map(async ({ targets }, index) => {
      const said: PlanDetails[] = [];
      const state = await kind.prepare?.(spec, {
        ...context,
        kind: kind.name,
        target: targets[0]!,
        targets,
        found: found?.[index],
        refuse: (why) => void said.push({ objections: [why] }),
        plan: (more) => void said.push(more),
      });
      return { said, state: asJson(state, `what prepare of ${kind.name} returned`) };
    }),
  );
  const said = [selected, ...prepared.flatMap((one) => one.said)];
  const { targets, isIrreversible, damage: _ofLast, ...planned } = Object.assign({}, ...said) as Selection;
  const states = prepared.map(({ state }) => state);
  const steps = stepsFor(kind, targets, details).map((step, index) => ({ ...step, state: states[index] }));
  const work = { fault: spec.id, lastsMs: context.lastsMs, settings, steps, planned };

  const objections = distinctObjections(said.flatMap((one) => one.objections ?? []));
  if (objections.length === 0 && !kind.isKnownInactive && !kind.isSelfVerifying)
    objections.push(...(await objectionsIfActive(kind, work, context)));

  const damage = said.flatMap((one) => one.damage ?? []);
  const { hasUndo } = configuredFor(kind, work, steps[0], context);
  const released = releasedLayoutOf(kind);
  const approved = released ? released.settings?.(settings, states as Settings[]) : settings;
  const { injectMs, effectMs } = kind.timeouts ?? {};
  const all = steps.flatMap((step) => step.targets);
  const undo = kind.undo && !isIrreversible ? plannedRecord(kind, work) : null;
  const liveState = (state: unknown): unknown => (undo ? splitState(kind, state).live : state);
  const withState = steps.filter(({ state }) => state !== undefined);
  const before: Prepared = {
    fault: spec.id,
    states: Object.fromEntries(withState.map((step) => [keyOf(kind, step), liveState(step.state)])),
    ...(details && { details }),
  };
  inMemory.set(before, { settings, saved: new Map() });
  const described = planned.says ?? (await kind.describe?.(settings, { ...context, targets: all, states }));
  const values = valuesOf(work);
  return {
    ...(injectMs !== undefined && { waitsMs: injectMs }),
    ...(effectMs !== undefined && { effectWithinMs: effectMs }),
    // Without words of its own, only its settings say how strong a fault was.
    ...(described === undefined && values !== "" && { how: values }),
    ...planned,
    targets: hasUndo && !kind.isSelfVerifying ? targets.map((target) => ({ ...target, survives: true })) : targets,
    says: described ?? describe(kind, work),
    undo,
    objections,
    ...(damage.length > 0 && { damage }),
    before,
    ...(approved && { settings: approved }),
  };
}

async function objectionsIfActive(
  kind: Fault,
  work: Work,
  { world, clock = realClock, signal, run }: PlanContext & Pick<ObserveContext, "signal" | "run">,
): Promise<string[]> {
  const context = { world, clock, signal, run };
  const { name, hasUndo } = configuredFor(kind, work, work.steps[0], context);
  // An error of a platform's client is passed on as it is, so that planning can retry or explain it.
  const runsUserCode = kind.configured !== undefined || releasedLayoutOf(kind) === undefined;
  const objections = work.steps.map(async (step) => {
    const checks = await checkStep(kind, work, step, context).catch((error: unknown) => {
      if (!runsUserCode || error instanceof ExpectedError) throw error;
      const reason = `cannot tell whether ${name} is already in effect: ${messageOf(error)}`;
      throw ExpectedError.ofFault(work.fault, reason, exitCodes.inconclusive, { cause: error });
    });
    const isActive = checks.map(({ took, inForce = took }) => (hasUndo ? inForce : took));
    const place = where(kind, step, isActive);
    return place === undefined ? [] : [`${name} is already in effect${place}: the drill would prove nothing`];
  });
  return (await Promise.all(objections)).flat();
}

function valuesOf({ settings }: Work): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}`)
    .join(", ");
}

function describe({ name, undo, undoneBy }: Fault, work: Work): string {
  const values = valuesOf(work);
  const undone = undo ? `undone by ${undoneBy}` : "not undone";
  return `inject ${name}${on(work.steps.flatMap(({ targets }) => targets))}${values && ` with ${values}`} (${undone})`;
}
