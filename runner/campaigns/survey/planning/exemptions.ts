/** Finds an `exempt` that is mistyped or in the wrong place. Whoever wrote it wants the service left alone. */
import { nearest } from "../../../../scenarios/nearest.ts";
import type { Labels } from "../../../core/index.ts";

/** Labels, annotations or tags near a service. */
export interface Place {
  /** `a label of Service web` */
  readonly where: string;
  readonly marks: Labels | undefined;
  readonly isTag?: true;
}

const synonyms = /^(exempt|exclu|skip|ignore|disable|opt.?out)/;
const verdicts = new Map<string, boolean>();

/** Other tools have keys such as `polaris.fairwinds.com/exempt`, so a prefix has to resemble ours. */
function resemblesExempt(key: string): boolean {
  const words = key
    .toLowerCase()
    .replace(/fire.drill/, "firedrill")
    .split(/[^a-z]+/);
  const at = words.findIndex((word) => word.includes("firedrill") || nearest(word, ["firedrill"]));
  if (at === -1) return words.length === 1 && nearest(words[0]!, ["exempt"]) === "exempt" && words[0] !== "except";
  const rest = words.slice(at).map((word) => word.replace("firedrill", ""));
  return [...rest, rest.slice(-2).join("")].some((word) => synonyms.test(word) || nearest(word, ["exempt"]));
}

/** The marks that are, or were meant to be, an `exempt`. */
export function exemptionsAmong(marks: Labels = {}): [key: string, value: string][] {
  return Object.entries(marks).filter(([key]) => {
    if (!verdicts.has(key)) verdicts.set(key, resemblesExempt(key));
    return verdicts.get(key);
  });
}

/**
 * What is wrong with the first one that would otherwise be ignored. A copy of the one that counts is fine: charts put
 * the same annotations on every object.
 *
 * @param inForce the value of the one that counts
 */
export function misplacedExempt(places: readonly Place[], inForce: string | undefined): string | undefined {
  for (const { where, marks, isTag } of places) {
    const [key] = exemptionsAmong(marks).find(([, value]) => value !== (inForce ?? "none")) ?? [];
    const right = isTag
      ? "the tag firedrill:exempt on the group"
      : "the annotation firedrill.dev/exempt on the workload";
    if (key !== undefined) return `${key}, ${where}, exempts nothing; replace it with ${right}`;
  }
  return undefined;
}
