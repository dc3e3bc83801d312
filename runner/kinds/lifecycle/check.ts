import { z } from "zod";
import { ExpectedError, listed, type FaultPlan, type UndoRecord } from "../../core/index.ts";
import { aimedAt } from "../../platform/index.ts";
import type { ActiveCheck, EffectCheck, ObserveContext } from "../fault-context.ts";
import type { Fault } from "../fault.ts";
import { destinationIn } from "./record.ts";
import { configuredFor, faultState, readPlan, readRecord, type Step, type Work } from "./steps.ts";

export const defaultCheckMs = 10_000;

/**
 * Checks from outside whether a fault is in effect. It changes nothing.
 *
 * @param plan without the targets that were spared
 * @returns one check for each resource; a missing one counts as not seen
 * @throws when the fault can't check right now
 */
export function checkFault(kind: Fault, plan: FaultPlan, context: ObserveContext): Promise<readonly EffectCheck[]> {
  return checkAll(kind, readPlan(kind, plan), context);
}

/** The same for a fault whose run has died, from its undo record alone. */
export async function checkRecordedFault(
  kind: Fault,
  record: UndoRecord,
  context: ObserveContext,
): Promise<readonly EffectCheck[]> {
  const destination = destinationIn(record);
  if (!destination) return checkAll(kind, readRecord(kind, record), context);
  const world = await aimedAt(context.world, destination);
  const checks = await checkAll(kind, readRecord(kind, record), { ...context, world });
  // Without its login, a check may say no because it has failed.
  const withheld = checks.some(({ inForce }) => inForce) ? [] : await (await world.programs()).withheld();
  if (withheld.length > 0) throw new ExpectedError(withheld.join("; "));
  return checks;
}

function checkAll(kind: Fault, work: Work, context: ObserveContext): Promise<readonly EffectCheck[]> {
  const next = async () => (await Promise.all(work.steps.map((step) => checkStep(kind, work, step, context)))).flat();
  return kind.host?.check?.(work.fault, context, next) ?? next();
}

const answerSchema = z.preprocess(
  (answer) => (typeof answer === "boolean" ? { active: answer } : answer),
  z.object({ active: z.boolean(), says: z.string().optional(), partly: z.boolean().optional() }),
);

export function readAnswer(name: string, given: unknown): z.output<typeof answerSchema> {
  const answer = answerSchema.safeParse(given).data;
  if (!answer) throw new ExpectedError(`isActive of ${name} has to return true, false or { active, says }`);
  return answer;
}

/**
 * Asks `isActive` about one step.
 *
 * @throws on any answer but yes or no: a forgotten `return` must not prove an undo
 */
export async function checkStep(
  kind: Fault,
  work: Work,
  step: Step,
  context: ObserveContext,
  isUndoing = false,
): Promise<EffectCheck[]> {
  const { name, hasUndo } = configuredFor(kind, work, step, context);
  if (!kind.isActive) return [];
  const given = await kind.isActive(work.settings, { ...faultState(kind, work, step), ...context, isUndoing });
  if (kind.isSelfVerifying)
    return (given as readonly ActiveCheck[]).map(({ id, active, ...rest }) => ({ id, took: active, ...rest }));
  const list: readonly unknown[] | undefined = kind.together && Array.isArray(given) ? given : undefined;
  if (kind.record && step.ids.length === 0 && list?.length === 0)
    throw new ExpectedError(`isActive of ${name} returned an empty list; use context.state, not context.targets`);
  // A fault may have no targets, and an undo record need not list them.
  const ids = step.ids.length > 0 ? step.ids : Array.from({ length: list?.length || 1 }, () => name);
  const answers = list ?? ids.map(() => given);
  if (answers.length !== ids.length)
    throw new ExpectedError(`isActive of ${name} has to answer for ${ids.length} targets, not for ${answers.length}`);
  return ids.map((id, index) => {
    const { active, partly = false, says } = readAnswer(name, answers[index]);
    const how = partly ? "partly " : active ? "" : "not ";
    return {
      id,
      took: active,
      says: says ?? `${name} is ${how}in effect${on(step.targets.slice(index, index + 1))}`,
      ...(active && partly && { partly }),
      // Without an undo, the fault cannot be ended early.
      ...(kind.undo && { inForce: active || partly || !hasUndo }),
    };
  });
}

/** Whether `checkRecovery` has a say about this plan. A command with an undo is verified by that undo instead. */
export function hasOwnCheck(kind: Fault | undefined, { maySurvive }: Pick<FaultPlan, "maySurvive">): boolean {
  return kind?.checkRecovery !== undefined && (!kind.configured || maySurvive === true);
}

/** ` on m1, m2`; empty without targets. */
export function on(targets: readonly { readonly name: string }[]): string {
  const names = targets.map(({ name }) => name);
  return names.length === 0 ? "" : ` on ${listed(names, 10)}`;
}

/** Where a fault is active: undefined if nowhere, empty if on all targets that are hit together, and otherwise ` on m2`. */
export function where({ together }: Fault, { targets }: Step, isActive: readonly boolean[]): string | undefined {
  if (!isActive.includes(true)) return undefined;
  return together && !isActive.includes(false) ? "" : on(targets.filter((_, index) => isActive[index]));
}
