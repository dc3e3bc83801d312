import { fewAtOnce, type FaultPlan } from "../../core/index.ts";
import type { InjectContext } from "../fault-context.ts";
import type { Adapted } from "./binding.ts";
import { asJson, contextFor, keyOf, readPlan, savedStates, type Step } from "./steps.ts";

/** Thrown through `strike`, which then doesn't count the call as a hit. */
class Spared extends Error {}

/** Journals each step with its state, and only then injects it. Returns or throws once no call is running. */
export async function inject(adapted: Adapted, plan: FaultPlan, context: InjectContext): Promise<void> {
  const { definition, binding } = adapted;
  const { released } = binding;
  const before = plan.before!;
  savedStates.delete(before);
  const work = readPlan(adapted, plan);
  const { steps } = work;
  const { concurrency = Infinity } = definition;
  const contextOf = (step: Step) => contextFor(adapted, work, step, context);
  /** With their latest states. */
  const begun = new Map<Step, unknown>();

  async function journal(): Promise<void> {
    if (!plan.undo) return;
    if (released) {
      const marks = released.marks?.(contextOf(steps[0]!));
      return context.amend({ ...plan.undo, ...(begun.get(steps[0]!) as object), ...(marks && { marks }) });
    }
    // The marks keep a second fault of this kind off these targets, whose undo would end this one too.
    const marks = [...begun.keys()].flatMap(({ ids }) => ids.map((id) => [`${id} by ${definition.name}`, {}] as const));
    const states = [...begun].map(([step, state]) => ({ ...step, state }));
    await context.amend({ ...plan.undo, marks: Object.fromEntries(marks), begun: states });
  }

  const recordsBegin = !released || released.marks !== undefined;
  async function begin(some: readonly Step[]): Promise<void> {
    for (const step of some) begun.set(step, step.state);
    if (recordsBegin) await journal();
  }

  async function injectOne(step: Step): Promise<void> {
    const reasons: string[] = [];
    await definition.inject(work.settings, {
      ...contextOf(step),
      note: context.note,
      spare: (why) => void reasons.push(why),
      async save(given) {
        const state = asJson(given, `what ${definition.name} saved`);
        begun.set(step, state);
        savedStates.set(before, { ...savedStates.get(before), [keyOf(adapted, step)]: state });
        await journal();
      },
    });
    if (reasons.length > 0) throw new Spared(reasons[0]);
  }

  if (binding.beforeInject) for (const step of steps) await binding.beforeInject(contextOf(step));
  // One write for all, so that they are hit at the same time.
  if (concurrency === Infinity) await begin(steps);
  if (recordsBegin) context.allMarked?.();
  const waiting = new Set(steps);
  const failures = await fewAtOnce(steps, Math.min(concurrency, steps.length), async (step) => {
    if (!begun.has(step)) {
      if (context.stopping?.aborted || context.signal.aborted) return;
      await begin([step]);
    }
    waiting.delete(step);
    try {
      await context.strike(step.ids, () => injectOne(step));
    } catch (error) {
      if (!(error instanceof Spared)) throw error;
      context.spare(step.ids, error.message);
      begun.delete(step);
      await journal();
    }
  });
  for (const { ids } of waiting) context.spare(ids, "the run was stopped");
  if (failures.length > 0) throw failures[0];
}
