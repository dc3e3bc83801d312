/** The instances that each IAM action of a drill is checked against. */
import type { Scenario } from "../../scenarios/schema.ts";
import type { Inventory, Plan } from "../core/index.ts";
import { actionsFor, type Kinds } from "../kinds/index.ts";
import type { Launch } from "../platform/index.ts";
import type { InstancesFor } from "./doctor.ts";

/**
 * Each fault may select different instances, and permissions depend on their tags. An action that no particular fault
 * needs is checked against all of them.
 */
export function instancesByAction(scenario: Scenario, plan: Plan, inventory: Inventory, kinds: Kinds): InstancesFor {
  return (action) => {
    const specs = scenario.faults.filter((spec) => actionsFor(kinds.faults[spec.kind], spec).includes(action));
    const faults = plan.faults.filter(({ id }) => specs.some((spec) => spec.id === id));
    return instancesOf(faults.length > 0 ? { faults } : plan, inventory);
  };
}

/**
 * The ids of the instances that faults affect, directly, as nodes or through their groups; and what those groups
 * launch, once per template.
 */
function instancesOf(
  { faults }: Pick<Plan, "faults">,
  { kubernetes, instances, groups: all }: Inventory,
): (string | Launch)[] {
  const groups = new Set(faults.flatMap((fault) => fault.groups ?? []));
  const grouped = instances.flatMap(({ id, group, state }) =>
    group !== undefined && groups.has(group) && state === "running" ? [id] : [],
  );
  const launching = all.flatMap(({ name, launchTemplate: template, subnets }) =>
    groups.has(name) && template ? [{ template, subnet: subnets?.[0] }] : [],
  );
  const launches = [...new Map(launching.map((one) => [JSON.stringify(one.template), one])).values()];
  const targets = faults.flatMap((fault) => fault.targets);
  const byNode = new Map(kubernetes?.nodes.map(({ uid, instanceId }) => [uid, instanceId]));
  return [
    ...new Set([...targets.flatMap(({ kind, id }) => (kind === "instance" ? id : (byNode.get(id) ?? []))), ...grouped]),
    ...launches,
  ];
}
