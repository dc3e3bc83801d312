/** What a drill can't do, and what nobody can know, when only some namespaces of a cluster are visible. */
import { actsOf, type Scenario } from "../../scenarios/schema.ts";
import type { Select } from "../../scenarios/select.ts";
import type { Inventory } from "../core/index.ts";
import { wallsOf, type Environment } from "../environment/index.ts";
import { selectsPods, type Kinds, type Permissions } from "../kinds/index.ts";
import { beyondNamespaces, namespacesInWords } from "../platform/index.ts";

interface View {
  readonly environment: Environment;
  readonly inventory: Inventory;
}

/** @throws Refused if a fault or a probe depends on nodes or zones, and those are unknown */
export function requireWithinNamespaces(scenario: Scenario, kinds: Kinds, { environment, inventory }: View): void {
  if (!inventory.kubernetes?.namespaced) return;
  const check = (who: string, select: Select = {}, ...permissions: (Permissions | undefined)[]): void => {
    const rules = permissions.flatMap((one) => (one?.eitherPlatform ? [] : (one?.rbac ?? [])));
    const wide = rules.find(({ namespaced, topology }) => !namespaced && !topology);
    if (wide) throw beyondNamespaces(`${who} needs all ${wide.resources[0]} of the cluster`, environment.kubernetes!);
    const isByZone = select.zone !== undefined || select.notZone !== undefined || select.pick === "one-per-zone";
    if (isByZone && (rules.length > 0 || selectsPods(select)))
      throw beyondNamespaces(`${who} selects by zone, which is a label of nodes`, environment.kubernetes!);
  };
  for (const { id, kind, select } of actsOf(scenario)) check(`fault ${id}`, select, kinds.faults[kind]?.permissions);
  for (const [name, spec] of Object.entries({ ...scenario.probes, ...wallsOf(environment).probes })) {
    const kind = kinds.probes[spec.kind];
    check(`probe ${name}`, spec.select, kind?.permissions, kind?.requirements?.(spec)?.permissions);
  }
}

export function namespacedWarnings({ kubernetes }: Inventory): string[] {
  if (!kubernetes?.namespaced) return [];
  const where = namespacesInWords(kubernetes.namespaces.map(({ name }) => name));
  return [`firedrill only sees ${where}: nodes, zones, other namespaces, and drills that run on them, are unknown`];
}
