import { actsOf } from "../../../scenarios/acts.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import type { TagPatterns } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Kinds } from "../../kinds/index.ts";

/** By condition keys such as `aws:ResourceTag/role`: what the tag has to be, one of these. All of them have to hold. */
export type TagCondition = Readonly<Record<string, string | readonly string[]>>;

/**
 * The tags of what drills may hit by an action: those of `optIn.tags`, and of the roles that the drills select. Any one
 * of them is enough. Without such tags in the environment there is one that asks for nothing.
 */
export function targetPatterns(
  action: string,
  scenarios: readonly Scenario[],
  kinds: Kinds,
  { optIn, roles }: Pick<Environment, "optIn" | "roles">,
): TagPatterns[] {
  const faults = scenarios.flatMap(actsOf).filter(({ kind }) => kinds.faults[kind]?.permissions.iam.includes(action));
  const alternatives = faults.map(({ select }): TagPatterns => ({
    ...(select?.role === undefined ? {} : roles[select.role]),
    ...optIn?.tags,
  }));
  const unique = [...new Map(alternatives.map((one) => [JSON.stringify(one), one])).values()];
  // Leave out what another one already allows.
  const widest = unique.filter(
    (one) =>
      !unique.some((other) => other !== one && Object.entries(other).every(([key, value]) => one[key] === value)),
  );
  return widest.length === 0 ? [optIn?.tags ?? {}] : widest;
}

/** The same as conditions of IAM. */
export function targetTags(...about: Parameters<typeof targetPatterns>): TagCondition[] {
  return inOne(targetPatterns(...about).map(conditionOn));
}

export function conditionOn(tags: TagPatterns): TagPatterns {
  // In IAM, a dollar sign begins a variable.
  return Object.fromEntries(
    Object.entries(tags).map(([key, pattern]) => [`aws:ResourceTag/${key}`, pattern.replaceAll("$", "${$}")]),
  );
}

/** Conditions on the same tags that differ in one are one condition with several values. */
function inOne(conditions: readonly TagPatterns[]): TagCondition[] {
  const [first = {}] = conditions;
  const keys = Object.keys(first);
  const differing = keys.filter((key) => conditions.some((one) => one[key] !== first[key]));
  const alike = conditions.every((one) => Object.keys(one).length === keys.length && keys.every((key) => key in one));
  if (conditions.length < 2 || !alike || differing.length !== 1) return [...conditions];
  return [{ ...first, [differing[0]!]: conditions.map((one) => one[differing[0]!]!) }];
}
