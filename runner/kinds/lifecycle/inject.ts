import { forEachConcurrently, type FaultPlan, type UndoRecord } from "../../core/index.ts";
import type { JournalingContext } from "../fault-context.ts";
import type { Fault } from "../fault.ts";
import { asJson, faultState, keyOf, readPlan, recordWith, inMemory, type Step, type Work } from "./steps.ts";

/** It is thrown through `strike`, which then doesn't count the call as a hit. */
class Spared extends Error {}

/**
 * Breaks what was planned, and journals each state before the call that it belongs to. It returns or throws once no call
 * is running. If it throws, part of the fault may be in place, so the undo still has to run.
 */
export function injectFault(kind: Fault, plan: FaultPlan, context: JournalingContext): Promise<void> {
  inMemory.get(plan.before!)!.saved.clear();
  const work = readPlan(kind, plan);
  const next = (changed: JournalingContext): Promise<void> => injectSteps(kind, plan, work, changed);
  return kind.host?.inject?.(work.fault, context, next) ?? next(context);
}

async function injectSteps(kind: Fault, plan: FaultPlan, work: Work, journaling: JournalingContext): Promise<void> {
  const { amend, ...context } = journaling;
  const { steps } = work;
  /** The steps that have begun, with their latest states. */
  const begun = new Map<Step, unknown>();

  function undoRecord(): UndoRecord {
    if (kind.record) return recordWith(kind, work, begun.get(steps[0]!));
    // The marks keep a second fault of this kind off these targets, whose undo would end this one too.
    const marks = [...begun.keys()].flatMap(({ ids }) => ids.map((id) => [`${id} by ${kind.name}`, {}] as const));
    const states = [...begun].map(([step, state]) => ({ ...step, state }));
    return { ...plan.undo, marks: Object.fromEntries(marks), begun: states };
  }
  const journal = async (): Promise<void> => (plan.undo ? amend(undoRecord()) : undefined);

  async function begin(some: readonly Step[]): Promise<void> {
    for (const step of some) begun.set(step, step.state);
    await journal();
  }

  async function injectStep(step: Step, spare: (why: string) => void): Promise<void> {
    await kind.inject(work.settings, {
      ...faultState(kind, work, step),
      ...context,
      spare,
      async save(given) {
        const state = asJson(given, `what ${kind.name} saved`);
        begun.set(step, state);
        inMemory.get(plan.before!)!.saved.set(keyOf(kind, step), state);
        await journal();
      },
    });
  }

  // Such a fault saves its own marks, and times its own calls.
  if (kind.record || kind.isSelfVerifying)
    return injectStep(steps[0]!, (why) => context.spareTargets(steps[0]!.ids, why));

  const { concurrency = Infinity } = kind;
  // One write for all, so that they are hit at the same time.
  if (concurrency === Infinity) await begin(steps);
  if (plan.undo) context.allMarked?.();
  const waiting = new Set(steps);
  const failures = await forEachConcurrently(steps, Math.min(concurrency, steps.length), async (step) => {
    if (!begun.has(step)) {
      if (context.stopping?.aborted || context.signal.aborted) return;
      await begin([step]);
    }
    waiting.delete(step);
    try {
      await context.strike(step.ids, async () => {
        const reasons: string[] = [];
        await injectStep(step, (why) => void reasons.push(why));
        if (reasons.length > 0) throw new Spared(reasons[0]);
      });
    } catch (error) {
      if (!(error instanceof Spared)) throw error;
      context.spareTargets(step.ids, error.message);
      begun.delete(step);
      await journal();
    }
  });
  for (const { ids } of waiting) context.spareTargets(ids, "the run was stopped");
  if (failures.length > 0) throw failures[0];
}
