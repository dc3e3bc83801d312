/** Compares what IAM policies, security groups and route tables let through. */
import { hashOf, jsonOf } from "../../../core/index.ts";
import { fieldsOf, listOf, textOf, type Resource } from "./plan.ts";
import { isMarked } from "./values.ts";

/** One entry for each action on each resource; undefined if it is no policy. */
function statementsIn(policy: unknown): { allows: Set<string>; denies: Set<string> } | undefined {
  const document = jsonOf(textOf(policy));
  if (fieldsOf(document).Statement === undefined) return undefined;
  const found = { allows: new Set<string>(), denies: new Set<string>() };
  for (const statement of [fieldsOf(document).Statement].flat()) {
    const { Sid: _, Effect, Action, Resource: on, ...conditions } = fieldsOf(statement);
    const own = Effect === "Allow" ? found.allows : found.denies;
    for (const action of [Action].flat())
      for (const resource of [on].flat()) own.add(hashOf({ action, resource, conditions }));
  }
  return found;
}

export const onlyAllows = (policy: unknown): boolean => statementsIn(policy)?.denies.size === 0;

/** Whether a policy still allows all that it did, and denies nothing new. Wildcards are compared as text. */
export function keepsAccess({ before, after }: Resource, attribute: string): boolean {
  const [old, next] = [before, after].map((values) => statementsIn(values[attribute]));
  return Boolean(old && next && isWithin(old.allows, next.allows) && isWithin(next.denies, old.denies));
}

const isWithin = (some: ReadonlySet<string>, all: ReadonlySet<string>): boolean =>
  [...some].every((one) => all.has(one));

/** One entry for each peer of each rule. A route has no lists of peers. */
function rulesIn(blocks: unknown): Set<string> {
  const entries = listOf(blocks).flatMap((block) => {
    const { description: _, self, ...rest } = fieldsOf(block);
    const settings = Object.entries(rest).filter(([, value]) => value && !Array.isArray(value));
    const peers = [...Object.values(rest).flatMap(listOf), ...(self ? ["self"] : [])];
    return (peers.length > 0 ? peers : [""]).map((peer) => hashOf([Object.fromEntries(settings), peer]));
  });
  return new Set(entries);
}

/** How a list of inline rules or routes changes. What is unknown until apply counts as gained. */
export function compareRules(
  { before, after, unknown }: Resource,
  attribute: string,
): { loses: boolean; gains: boolean } {
  const [old, next] = [rulesIn(before[attribute]), rulesIn(after[attribute])];
  return { loses: !isWithin(old, next), gains: !isWithin(next, old) || isMarked(unknown, attribute) };
}
