/** After a zone drill, Auto Scaling terminates machines in the other zones. They have to be fit to be hit, too. */
import { commandLines, shortName, type Inventory, type PlannedFault } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { targetOf } from "../kinds/index.ts";
import { awsCommand, endedByRebalancing } from "../platform/index.ts";
import { emptyFault, targetPolicyRefusals } from "./target-policy.ts";

interface RebalancingInput {
  readonly environment: Environment;
  readonly inventory: Inventory;
  readonly faults: readonly PlannedFault[];
}

/**
 * Applies `optIn` and `deny` to those machines and all that runs on them. They count towards no limit, as a group
 * launches each one's replacement first.
 */
export function rebalancingNotAllowed({ environment, inventory, faults }: RebalancingInput): string[] {
  return faults.flatMap(({ id, refills = [], targets }) => {
    const lostZones = targets.flatMap(({ kind, zone }) => (kind === "instance" ? [zone] : []));
    const groups = inventory.groups.filter(({ name }) => refills.includes(name));
    return groups.flatMap((group) => {
      const ended = new Set(endedByRebalancing(group, lostZones));
      const machines = inventory.instances.filter((one) => ended.has(one.id)).map((one) => targetOf(one, inventory));
      if (machines.length === 0) return [];
      const who = `after fault ${id}, group ${shortName(group.name)} rebalances its zones, which may take down`;
      const suspend = [
        "suspend-processes",
        "--auto-scaling-group-name",
        group.name,
        "--scaling-processes",
        "AZRebalance",
      ];
      const otherwise = `\nor keep the group from rebalancing:${commandLines(awsCommand(environment, "autoscaling", ...suspend))}`;
      const reasons = targetPolicyRefusals({ ...emptyFault, id, targets: machines }, environment, inventory, who);
      return reasons.map((reason) => reason.trimEnd() + otherwise);
    });
  });
}
