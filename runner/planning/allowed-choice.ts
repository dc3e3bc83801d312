import type { FaultSpec } from "../../scenarios/schema.ts";
import type { FaultPlan, Inventory, PlannedFault, Target } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { machinesIn, podTarget, targetOf } from "../kinds/index.ts";
import { targetPolicyRefusals } from "./target-policy.ts";
import { mostDown, workloadSums } from "./workload-sum.ts";

/**
 * Random targets (`pick: 1`) are chosen among those that the environment allows, and among pods that aren't the last of
 * their workload: any other draw would be refused, or do more harm.
 *
 * @param plan as drawn from all candidates
 * @returns the candidates to exclude from the draw; empty if the plan is allowed, or nothing was left to chance
 */
export function notToChoose(
  { select }: FaultSpec,
  { targets }: FaultPlan,
  environment: Environment,
  inventory: Inventory,
): Target[] {
  const allowed = select?.namespace === undefined ? environment.kubernetes?.namespaces : undefined;
  const isLast = (target: Target): boolean =>
    inventory.kubernetes !== undefined &&
    workloadSums([target], inventory.kubernetes).some(
      ({ desired, down, taken }) => down + taken > mostDown(environment.limits.podsOfWorkload, desired),
    );
  const isKept = (target: Target): boolean => {
    const alone = {
      id: "",
      kind: "",
      when: "",
      says: "",
      undo: null,
      objections: [],
      targets: [target],
    } satisfies PlannedFault;
    const isElsewhere = target.namespace !== undefined && allowed?.includes(target.namespace) === false;
    return isElsewhere || isLast(target) || targetPolicyRefusals(alone, environment, inventory).length > 0;
  };
  // Targets that go down with something else, such as a node's pods, were not drawn.
  const [kind, ...others] = new Set(targets.map((target) => target.kind));
  if (typeof select?.pick !== "number" || others.length > 0 || !targets.some(isKept)) return [];
  if (kind === "pod") return (inventory.kubernetes?.pods ?? []).map(podTarget).filter(isKept);
  if (kind === "instance")
    return machinesIn(inventory)
      .instances.map((instance) => targetOf(instance, inventory))
      .filter(isKept);
  return [];
}
