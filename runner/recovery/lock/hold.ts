import { Refused } from "../../core/index.ts";
import { holdSchema, type Hold, type LockStore } from "./record.ts";

/**
 * Any text counts as a hold, so that one can be set without firedrill and a typo can't let a drill start.
 *
 * @param otherwise what is known about the author, if the text is just a reason
 */
export function holdIn(text: string, otherwise: Omit<Hold, "reason">): Hold {
  return (
    holdSchema.safeParse(jsonOf(text)).data ?? { reason: text.trim().slice(0, 500) || "no reason given", ...otherwise }
  );
}

/** Who holds it and why: `incident 42 (by ada@ops-1, since 2026-12-25T18:00:00.000Z)`. */
export function holdText({ reason, by, since }: Hold): string {
  return `${reason} (by ${by}${since === undefined ? "" : `, since ${since}`})`;
}

/**
 * Why nothing may start because of a hold; undefined when there is none.
 *
 * @throws ExpectedError if the hold can't be read, which also blocks the start
 */
export async function whyOnHold(store: LockStore): Promise<string | undefined> {
  const hold = await store.readHold();
  return (
    hold && `the environment is on hold: ${holdText(hold)}; no drill starts until you run: firedrill stop --release`
  );
}

/** @throws Refused when the environment is on hold; ExpectedError when that can't be read */
export async function requireNoHold(store: LockStore): Promise<void> {
  const why = await whyOnHold(store);
  if (why !== undefined) throw new Refused([why]);
}

/** @returns undefined if the text is not JSON */
export function jsonOf(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? "null");
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
