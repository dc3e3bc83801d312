/** Which of the environment's role lookups and health checks a fault concerns. */
import { mayHitAnything, type FaultPlan, type Inventory } from "../core/index.ts";
import type { Environment, RoleLookup } from "../environment/index.ts";
import type { Candidate } from "../platform/index.ts";
import { candidatesIn, wasHit } from "./role-holders.ts";

export interface NamedLookup {
  readonly code: "role" | "health-check";
  readonly name: string;
  readonly lookup: RoleLookup;
}

function allLookups({ roleLookups = {}, healthChecks = {} }: Environment): NamedLookup[] {
  return [
    ...Object.entries(roleLookups).map(([name, lookup]) => ({ code: "role" as const, name, lookup })),
    ...Object.entries(healthChecks).map(([name, lookup]) => ({ code: "health-check" as const, name, lookup })),
  ];
}

/** Those with a candidate that one of the faults hits. A fault that doesn't say what it hits may hit any. */
export function lookupsHitBy(
  faults: readonly Pick<FaultPlan, "targets" | "groups">[],
  inventory: Inventory,
  environment: Environment,
): (NamedLookup & { readonly candidates: readonly Candidate[] })[] {
  const isHit = (candidate: Candidate): boolean =>
    faults.some(({ targets, groups }) => (mayHitAnything(targets) ? !groups : wasHit(candidate, targets)));
  return allLookups(environment)
    .map((one) => ({ ...one, candidates: candidatesIn(one.lookup, inventory, environment) }))
    .filter(({ candidates }) => candidates.some(isHit));
}
