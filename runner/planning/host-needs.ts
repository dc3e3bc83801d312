/** What has to be read before the guard can tell what goes down with a machine. */
import type { FaultSpec } from "../../scenarios/schema.ts";
import { workOfCommand, type Inventory, type PlannedFault } from "../core/index.ts";
import { selectsPods, type Kinds } from "../kinds/index.ts";
import { allHarmed, harmOf } from "./harm.ts";

/** Whether a fault may hit machines or their processes, as far as the drill alone says. */
export function mayHitMachines({ kind, select = {} }: Pick<FaultSpec, "kind" | "select">, kinds: Kinds): boolean {
  if (kind === workOfCommand.kind || selectsPods(select)) return false;
  const { selects = [], permissions } = kinds.faults[kind] ?? {};
  return selects.includes("role") || (permissions?.iam ?? []).some((action) => /^(fis:|ec2:(?!Describe))/.test(action));
}

/**
 * What to read again right before a fault. A cluster's API is only asked if the plan has found nodes among the machines,
 * so that a fault on other machines doesn't depend on it.
 */
export function hostNeeds(planned: PlannedFault | undefined, before: Inventory) {
  const targets = [...(planned?.targets ?? []), ...(planned?.repeat?.candidates ?? [])];
  const harmed = planned ? allHarmed(harmOf({ ...planned, targets }, before)) : [];
  return {
    hitsNodes: harmed.some(({ goesWith, node }) => goesWith !== undefined && node !== undefined),
    hostedTasks: (before.tasksHiddenOn ?? before.hostedTasks ?? []).length > 0,
  };
}
