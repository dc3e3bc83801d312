import type { Cloud } from "../cloud.ts";
import type { Group, GroupMember } from "../state.ts";
import { causeTime } from "./activities.ts";
import { launchMember } from "./launching.ts";
import { standing, terminateMember } from "./members.ts";

/**
 * One reconciliation of a group. Unhealthy members are terminated first; replacements are launched at the next one,
 * so a group of one is empty for a while, as in AWS.
 */
export function reconcile(cloud: Cloud, group: Group): void {
  if (!group.suspended.has("HealthCheck")) for (const member of standing(group)) checkHealth(cloud, member);
  const replaced = replaceUnhealthy(cloud, group);
  if (replaced) return;
  const have = standing(group).length;
  if (have < group.desired) launchMissing(cloud, group, group.desired - have);
  else if (have > group.desired) shrink(cloud, group, have - group.desired);
}

/** Not `running` is unhealthy, in the grace period as well: that only covers status checks. */
function checkHealth(cloud: Cloud, member: GroupMember): void {
  if (member.lifecycle !== "InService" || member.health === "Unhealthy") return;
  if (cloud.state.instances.get(member.instanceId)?.state === "running") return;
  member.health = "Unhealthy";
}

function replaceUnhealthy(cloud: Cloud, group: Group): boolean {
  if (group.suspended.has("ReplaceUnhealthy") || group.suspended.has("Terminate")) return false;
  const unhealthy = standing(group).filter((member) => member.health === "Unhealthy");
  for (const member of unhealthy) {
    const cause =
      `At ${causeTime()} an instance was taken out of service in response to an EC2 health check ` +
      "indicating it has been terminated or stopped.";
    terminateMember(cloud, group, member, cause);
  }
  return unhealthy.length > 0;
}

function launchMissing(cloud: Cloud, group: Group, missing: number): void {
  if (group.suspended.has("Launch") || Date.now() < group.nextLaunchAt) return;
  const failures = group.launchFailures;
  for (let launched = 0; launched < missing && group.launchFailures === failures; launched++)
    launchMember(cloud, group);
}

function shrink(cloud: Cloud, group: Group, surplus: number): void {
  if (group.suspended.has("Terminate")) return;
  for (let taken = 0; taken < surplus; taken++) {
    const have = standing(group).length;
    const member = chooseForScaleIn(group);
    if (member === undefined) return;
    const now = causeTime();
    terminateMember(
      cloud,
      group,
      member,
      `At ${now} an instance was taken out of service in response to a difference between desired and actual capacity, ` +
        `shrinking the capacity from ${have} to ${have - 1}.  At ${now} instance ${member.instanceId} was selected for termination.`,
    );
  }
}

/** The oldest member of the fullest zone. */
function chooseForScaleIn(group: Group): GroupMember | undefined {
  const members = standing(group);
  const load = (zone: string): number => members.filter((member) => member.zone === zone).length;
  const fullest = Math.max(...members.map((member) => load(member.zone)));
  return members.find((member) => load(member.zone) === fullest);
}
