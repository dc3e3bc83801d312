import type { FaultSpec, Scenario } from "./schema.ts";

/** Everything a drill does to a platform: its faults, then its responses. */
export function actsOf({ faults, respond = [] }: Pick<Scenario, "faults" | "respond">): readonly FaultSpec[] {
  return [...faults, ...respond];
}
