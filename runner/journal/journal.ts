import type { Value } from "../core/index.ts";

export type {
  Detail,
  Entry,
  EntryBodies,
  EntryType,
  Milestone,
  Outcome,
  PhaseName,
  RawHole,
  RawObservation,
  RawRequests,
} from "./entries.ts";

/** The journal's format; readers take this and every older one. */
export const journalVersion = 1;
/**
 * The rules by which a run is judged. From 2 on, a run has recorded what its services answered, and what its faults did
 * until they ended. A run that hasn't is judged as it was at the time.
 */
export const judgingRules = 2;

export const valueOf = { g: "good", b: "bad", u: "unknown" } as const satisfies Record<string, Value>;
export const letterOf = { good: "g", bad: "b", unknown: "u" } as const satisfies Record<Value, string>;
