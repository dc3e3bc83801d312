import type { z } from "zod";
import type { environmentSchema } from "../../runner/environment/index.ts";

/** An environment file as it is written, before it is read. */
export type WrittenEnvironment = z.input<typeof environmentSchema>;

/** The tag or label that lets drills hit something. */
export const mark = { drills: "allowed" };

/** What was found of one part of a platform. */
export interface Part {
  /** A name for the environment. */
  readonly name: string;
  /** What was found, a line each. */
  readonly saw: readonly string[];
  /** What the environment file says of it. */
  readonly says: Omit<WrittenEnvironment, "name">;
}

/** All parts as one platform. */
export function together(name: string, parts: readonly Part[]): WrittenEnvironment {
  const all = parts.map(({ says }) => says);
  const merged = Object.assign({}, ...all) as Part["says"];
  const optIn = Object.assign({}, ...all.map((says) => says.optIn)) as Part["says"]["optIn"];
  const limits = Object.assign({}, ...all.map((says) => says.limits)) as Part["says"]["limits"];
  return { ...merged, name, optIn, limits, maxFaultMinutes: 10 };
}
