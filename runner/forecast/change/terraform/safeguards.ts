/** Settings whose loss does its harm some time after the apply. */
import { count } from "../../../core/index.ts";
import { identify, type Finding } from "../../risk.ts";
import type { SeenGroup } from "../../snapshot.ts";
import { at } from "./plan.ts";
import type { Step } from "./step.ts";
import { isEmpty, isMarked, plannedCount } from "./values.ts";

const grace = "health_check_grace_period";
const minHealthy = "instance_refresh.0.preferences.0.min_healthy_percentage";

function addGroupRisk(step: Step, kind: string, name: string, words: Pick<Finding, "says" | "leads" | "fix">): void {
  step.risks.push({ ...identify(kind, `group/${name}`, name), severity: "medium", ...words });
}

export function checkSafeguards(step: Step, old: SeenGroup, next: SeenGroup): void {
  const { draft, resource } = step;
  const { name, machines } = old;
  if (step.changes(grace) && (plannedCount(resource, grace) ?? 0) < Number(resource.before[grace]))
    step.undetermined("new machines may be terminated before they have started", grace);
  // If its machines are in several zones, the forecast finds this by itself.
  const isInOneZone = new Set(machines.map((id) => draft.machines.get(id)?.zone)).size === 1;
  if (isInOneZone && old.zones.length > 1 && next.zones.length === 1)
    addGroupRisk(step, "spread-dropped", name, {
      says: `group ${name} can only launch in ${next.zones[0]}`,
      leads: "If that zone is lost, it can't replace its machines elsewhere.",
      fix: "Keep subnets in at least two zones.",
    });
  // A cluster's autoscaler only removes nodes whose pods fit elsewhere.
  const hasNodes = machines.some((id) => draft.nodes.has(id));
  if (!hasNodes && old.min > 1 && next.min < 2 && Math.min(next.desired, next.max) > 1)
    addGroupRisk(step, "scales-to-one", name, {
      says: `group ${name} may be scaled down to ${count(next.min, "machine")}`,
      leads: "If a policy or a schedule scales it in, no machine is left to spare.",
      fix: "Set min_size to at least 2.",
    });
  if (
    machines.length > 1 &&
    step.changes("instance_refresh") &&
    !isEmpty(resource.before["instance_refresh"]) &&
    at(resource.before, minHealthy) !== 0 &&
    plannedCount(resource, minHealthy) === 0
  )
    addGroupRisk(step, "rollout-at-once", name, {
      says: `group ${name} goes down in every instance refresh from now on`,
      leads: "All its machines are terminated before a new one is ready.",
      fix: "Raise min_healthy_percentage.",
    });
}

/** The load is not known, but few groups are more than half idle. The forecast itself objects to one machine or none. */
export function checkCapacity(step: Step, { name, desired: was }: SeenGroup, desired: number): void {
  if (desired > 1 && desired * 2 < was)
    addGroupRisk(step, "capacity-cut", name, {
      says: `group ${name} has lost ${was - desired} of its ${was} machines`,
      leads: `Each of the others has to carry ${Number((was / desired).toFixed(1))} times its load.`,
      fix: "If an autoscaler sets its size, put the desired size in ignore_changes. Otherwise, shrink it by at most half at a time.",
    });
}

/** For a machine, or the template that a group launches from. */
export function checkProfile({ resource, address, resources, risks }: Step): void {
  const { action, before, after, unknown } = resource;
  const profile = "iam_instance_profile";
  if (action === "delete" || isEmpty(before[profile]) || !isEmpty(after[profile]) || isMarked(unknown, profile)) return;
  resources.push(address);
  risks.push({
    ...identify("role-dropped", address),
    severity: "high",
    says: "machines run without their IAM role",
    leads: "Their calls to AWS fail for want of credentials.",
    fix: `Keep ${profile}.`,
  });
}

export function checkBackups(step: Step, name: string): void {
  const { resource } = step;
  const retention = "backup_retention_period";
  if (step.changes(retention) && resource.before[retention] && plannedCount(resource, retention) === 0)
    step.risks.push({
      ...identify("backups-dropped", `database/${name}`, name),
      severity: "high",
      says: `database ${name} has no automated backups`,
      leads: "RDS deletes the existing ones, so it can't be restored to a point in time.",
      fix: "Keep backup_retention_period above 0.",
    });
}
