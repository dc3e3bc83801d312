import type { Environment } from "../../runner/environment/index.ts";
import type { Kinds } from "../../runner/kinds/index.ts";
import { absentFrom, rightsOf } from "../../runner/planning/index.ts";
import { catalogue } from "../../scenarios/find.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { chooseDrill } from "./drill.ts";

/**
 * The drills with these names or paths; by default, the catalogue drills that the environment can run, or all if it can
 * run none.
 */
export async function drillsFor(
  names: readonly string[],
  environment: Environment | undefined,
  kinds: Kinds,
  { set }: { readonly set: readonly string[] },
): Promise<readonly Scenario[]> {
  const chosen = names.length > 0 ? names : await catalogue();
  const all = await Promise.all(chosen.map(async (name) => (await chooseDrill(name, kinds, { set })).scenario));
  if (names.length > 0 || !environment) return all;
  const scenarios = all.filter((scenario) => canRun(scenario, environment, kinds));
  return scenarios.length > 0 ? scenarios : all;
}

/** Whether the environment has the platforms that a drill needs, and allows the namespaces that it names. */
export function canRun(scenario: Scenario, environment: Environment, kinds: Kinds): boolean {
  const rights = rightsOf([scenario], kinds, { environment });
  const allowed = environment.kubernetes?.namespaces;
  const isAllowed = (namespace: string | undefined): boolean =>
    namespace === undefined || !allowed || allowed.includes(namespace);
  return absentFrom(environment, rights).length === 0 && rights.rbac.every(({ namespace }) => isAllowed(namespace));
}
