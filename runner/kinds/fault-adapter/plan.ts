import type { FaultSpec } from "../../../scenarios/schema.ts";
import { exitCodes, ExpectedError, messageOf, realClock, type FaultPlan } from "../../core/index.ts";
import type { PlanContext } from "../fault-context.ts";
import type { Adapted, Settings } from "./binding.ts";
import { check, on, where } from "./check.ts";
import {
  asJson,
  configuredFor,
  contextFor,
  keyOf,
  plannedRecord,
  stepsFor,
  type Prepared,
  type Work,
} from "./steps.ts";

/** Selects the targets, prepares each, and objects to those on which the fault is active already. */
export async function plan(adapted: Adapted, spec: FaultSpec, planContext: PlanContext): Promise<FaultPlan> {
  const { definition, binding } = adapted;
  const { released } = binding;
  const { world, lastsMs, isResponse, clock = realClock, signal = new AbortController().signal } = planContext;
  const context = { world, clock, signal, isResponse, run: { id: "plan", drill: "" } };
  const own = Object.entries(spec).filter(([key]) => Object.hasOwn(definition.schema.shape, key));
  const settings = asJson(Object.fromEntries(own), `a setting of fault ${spec.id}`) as Settings;
  const about = { fault: spec.id, lastsMs, settings };

  const selection = await binding.source.pick(spec, planContext);
  const { targets, details, effectWithinMs = definition.timeouts?.effectMs } = selection;
  const steps = await Promise.all(
    stepsFor(adapted, targets, details).map(async (step, index) => {
      const refusals: string[] = [];
      const state = await definition.prepare?.(settings, {
        ...contextFor(adapted, about, step, context),
        found: selection.found?.[index],
        refuse: (why) => void refusals.push(why),
      });
      return { ...step, refusals, state: asJson(state, `what prepare of ${definition.name} returned`) };
    }),
  );
  const work = { ...about, steps };
  const { name, hasUndo, runs, unobservable, injectMs } = configuredFor(adapted, work, steps[0]!, context);

  // It runs other people's code: a plugin, or a command.
  const isForeign = !released || binding.configured !== undefined;
  const objections = [...(selection.objections ?? []), ...new Set(steps.flatMap(({ refusals }) => refusals))];
  if (objections.length === 0 && !binding.isKnownInactive) {
    const found = steps.map(async (step) => {
      const checks = await check(adapted, work, step, context).catch((error: unknown) => {
        if (!isForeign || error instanceof ExpectedError) throw error;
        const message = `fault ${spec.id}: cannot tell whether ${name} is already in effect: ${messageOf(error)}`;
        throw new ExpectedError(message, exitCodes.inconclusive, { cause: error });
      });
      const place = where(
        adapted,
        step,
        checks.map(({ took, inForce }) => (hasUndo ? inForce! : took)),
      );
      return place === undefined ? [] : [`${name} is already in effect${place}: the drill would prove nothing`];
    });
    objections.push(...(await Promise.all(found)).flat());
  }

  const states = steps.map(({ state }) => state);
  const all = contextFor(adapted, work, { targets: steps.flatMap((step) => step.targets) }, context);
  const approved = released ? released.settings?.(settings, states) : settings;
  const withState = steps.filter(({ state }) => state !== undefined);
  return {
    targets: hasUndo ? targets.map((target) => ({ ...target, survives: true })) : targets,
    says: (await definition.describe?.(settings, { ...all, states })) ?? describe(adapted, work),
    undo: definition.undo ? plannedRecord(adapted, work) : null,
    objections,
    before: {
      fault: spec.id,
      states: Object.fromEntries(withState.map((step) => [keyOf(adapted, step), step.state])),
      ...(details && { details }),
    } satisfies Prepared,
    ...(approved && { settings: approved }),
    // What other people's code leaves of its targets isn't known.
    ...(!hasUndo && isForeign && { maySurvive: true }),
    ...(runs !== undefined && { runs }),
    ...(injectMs !== undefined && { waitsMs: injectMs }),
    ...(effectWithinMs !== undefined && { effectWithinMs }),
    ...(unobservable !== undefined && { unobservable }),
  };
}

function describe({ definition: { name, undo, undoneBy } }: Adapted, { settings, steps }: Work): string {
  const values = Object.entries(settings).map(([key, value]) => `${key}: ${JSON.stringify(value)}`);
  const undone = undo ? `undone by ${undoneBy ?? "its plugin"}` : "not undone";
  return `inject ${name}${on(steps.flatMap(({ targets }) => targets))}${values.length > 0 ? ` with ${values.join(", ")}` : ""} (${undone})`;
}
