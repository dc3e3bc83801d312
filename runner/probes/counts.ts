import { z } from "zod";
import { share } from "../../scenarios/select.ts";
import { listed, type Answer } from "../core/index.ts";

export function namesOf(names: readonly string[]): string {
  return names.length === 0 ? "" : listed(names, 5);
}

/** All the bad answers as one; otherwise the first that is unknown. */
export function worstOf(answers: readonly Answer[]): Answer {
  const { bad, unknown } = Object.groupBy(answers, ({ value }) => value);
  return bad ? { value: "bad", why: namesOf(bad.map(({ why = "" }) => why)) } : (unknown?.[0] ?? { value: "good" });
}

export type AtLeast = number | `${number}%`;

export const atLeastSchema = z.union([z.int().min(1), share], {
  error: "give a number of at least 1, or a percentage such as 90%",
});

/** How many of `all` are required; all of them by default. Percentages are rounded up. */
export function wantedOf(atLeast: AtLeast | undefined, all: number): number {
  if (atLeast === undefined) return all;
  return typeof atLeast === "number" ? atLeast : Math.ceil((all * Number.parseFloat(atLeast)) / 100);
}

/** The same for those that existed at the start, but at least one: requiring none would always pass. */
export function wantedOfThoseThere(atLeast: AtLeast | undefined, there: number): number {
  return Math.max(1, wantedOf(atLeast, there));
}

/** Larger counts are given as percentages, so that the same cause produces the same text. */
const mostCounted = 100;

export function countText(have: number, wanted: number, what: string, all = wanted): string {
  if (all > wanted) return `${countText(have, all, what)} (${wanted} needed)`;
  if (wanted <= mostCounted) return `${have} of ${wanted} ${what}`;
  return `${Math.floor((have / wanted) * 100)} % of ${wanted} ${what}`;
}
