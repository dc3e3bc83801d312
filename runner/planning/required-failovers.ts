import type { Scenario } from "../../scenarios/schema.ts";
import type { Inventory, Plan } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { Kinds } from "../kinds/index.ts";
import { lookupRequirements } from "../targets/index.ts";

/** A role that has to leave its holder while a fault is in force, or the drill does not hold. */
export interface RequiredFailover {
  readonly fault: string;
  readonly role: string;
  readonly holder: string;
}

/** Applies the rule by which the run will be judged, so that the plan can announce it. */
export function requiredFailovers(
  { faults: specs, slos }: Scenario,
  { faults }: Plan,
  live: Inventory,
  { kinds, environment }: { readonly kinds: Kinds; readonly environment: Environment },
): RequiredFailover[] {
  return faults.flatMap((plan) => {
    const spec = specs.find(({ id }) => id === plan.id)!;
    const { traits } = kinds.faults[plan.kind] ?? {};
    const requirementsOf = lookupRequirements({ plan, spec, traits, slos, live, environment, ignoredRoles: [] });
    return plan.targets.flatMap((target) =>
      requirementsOf(target).flatMap((one) =>
        one.code === "role" && one.mustMove ? { fault: plan.id, role: one.name, holder: target.name } : [],
      ),
    );
  });
}
