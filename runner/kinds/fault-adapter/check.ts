import { z } from "zod";
import { ExpectedError, listed } from "../../core/index.ts";
import type { EffectCheck } from "../fault.ts";
import type { Adapted } from "./binding.ts";
import { configuredFor, contextFor, type EngineContext, type Step, type Work } from "./steps.ts";

export const defaultCheckMs = 10_000;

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
 * Asks `isActive`.
 *
 * @returns a check for each target of the step, or one if it has none
 * @throws on any answer but yes or no: a forgotten `return` must not prove an undo
 */
export async function check(
  adapted: Adapted,
  work: Work,
  step: Step,
  context: EngineContext,
  isUndoing = false,
): Promise<EffectCheck[]> {
  const { definition } = adapted;
  const { name, hasUndo, unobservable } = configuredFor(adapted, work, step, context);
  if (unobservable !== undefined) return [];
  const ids = step.ids.length > 0 ? step.ids : [name];
  const given = await definition.isActive(work.settings, { ...contextFor(adapted, work, step, context), isUndoing });
  const answers: unknown[] = definition.together && Array.isArray(given) ? given : ids.map(() => given);
  if (answers.length !== ids.length)
    throw new ExpectedError(`isActive of ${name} has to answer for ${ids.length} targets, not for ${answers.length}`);
  return ids.map((id, index) => {
    const answer = readAnswer(name, answers[index]);
    const { active, partly = false } = answer;
    const how = partly ? "partly " : active ? "" : "not ";
    return {
      id,
      took: active,
      says: answer.says ?? `${name} is ${how}in effect${on(step.targets.slice(index, index + 1))}`,
      ...(active && partly && { partly }),
      // Without an undo, the fault cannot be ended early.
      ...(definition.undo && { inForce: active || partly || !hasUndo }),
    };
  });
}

/** ` on m1, m2`; empty without targets. */
export function on(targets: readonly { readonly name: string }[]): string {
  const names = targets.map(({ name }) => name);
  return names.length === 0 ? "" : ` on ${listed(names, 10)}`;
}

/** Undefined if nowhere; empty if on all targets that are hit together; otherwise ` on m2`. */
export function where({ definition }: Adapted, { targets }: Step, isActive: readonly boolean[]): string | undefined {
  if (!isActive.includes(true)) return undefined;
  return definition.together && !isActive.includes(false) ? "" : on(targets.filter((_, index) => isActive[index]));
}
