/** Tries the role lookups and health checks that a run will wait for, before anything is broken. */
import { ExpectedError, reasonsOf, type Clock, type Inventory, type Plan } from "../core/index.ts";
import { findHolder, lookupsHitBy, requireHealthy } from "../kinds/index.ts";
import type { World } from "../platform/index.ts";

interface LookupPreflight {
  readonly refusals: string[];
  readonly caveats: string[];
  /** Without one holder now, they can't be required to have one afterwards. */
  readonly ignoredRoles: string[];
}

export async function preflightLookups(
  faults: Plan["faults"],
  inventory: Inventory,
  context: { readonly world: World; readonly clock: Clock },
): Promise<LookupPreflight> {
  const result: LookupPreflight = { refusals: [], caveats: [], ignoredRoles: [] };
  // Planning has just found the holders of these.
  const selected = new Set(faults.flatMap(({ targets }) => targets.map(({ holds }) => holds)));
  for (const { code, name, lookup, candidates } of lookupsHitBy(faults, inventory, context.world.environment)) {
    if (code === "role" && selected.has(name)) continue;
    try {
      if (code === "role") await findHolder(`the recovery doesn't wait for one ${name}`, name, candidates, context);
      else await requireHealthy(name, lookup, candidates, context);
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      (code === "role" ? result.caveats : result.refusals).push(...reasonsOf(error));
      if (code === "role") result.ignoredRoles.push(name);
    }
  }
  return result;
}
