import type { Cloud } from "../cloud.ts";
import { openRule } from "../ec2/flow-rules.ts";
import { templateNamed } from "../ec2/launch-templates.ts";
import { launchFrom, subnetNamed } from "../ec2/launch.ts";
import { vpcOf } from "../ec2/lookup.ts";
import { addSecurityGroup } from "../ec2/security-groups.ts";
import { AwsError } from "../protocol/errors.ts";
import type { Group, GroupMember, LaunchData, Subnet, Tags } from "../state.ts";
import { beginActivity, causeTime, endActivity, takeCause } from "./activities.ts";
import { delayLaunches, standing, terminateMember } from "./members.ts";

/**
 * Unhealthy members are terminated first, and replaced in the next round, so a group of one is empty for a while, as in
 * AWS.
 */
export function reconcile(cloud: Cloud, group: Group): void {
  if (!group.suspended.has("HealthCheck")) for (const member of standing(group)) checkHealth(cloud, member);
  const replaced = replaceUnhealthy(cloud, group);
  if (replaced) return;
  const have = standing(group).length;
  if (have < group.desired) launchMissing(cloud, group, group.desired - have);
  else if (standing(group).some(({ lifecycle }) => lifecycle === "Pending") && group.subnetIds.length > 1) return;
  else if (have > group.desired) shrink(cloud, group, have - group.desired);
  else rebalance(cloud, group);
}

/** Launches one member too many. Once that is in service, the group shrinks in its fullest zone. */
function rebalance(cloud: Cloud, group: Group): void {
  if (group.suspended.has("AZRebalance") || group.suspended.has("Launch") || Date.now() < group.nextLaunchAt) return;
  const fewest = loadOf(cloud, group, emptiestSubnet(cloud, group).zone);
  if (standing(group).some(({ zone }) => loadOf(cloud, group, zone) > fewest + 1))
    launchMember(cloud, group, "an instance was launched to aid in balancing the group's zones");
}

/** The members in a zone. A zone that the group no longer has is fuller than any other. */
function loadOf(cloud: Cloud, group: Group, zone: string): number {
  if (!group.subnetIds.some((id) => subnetNamed(cloud, id).zone === zone)) return Infinity;
  return standing(group).filter((member) => member.zone === zone).length;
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
    const member = chooseForScaleIn(cloud, group);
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
function chooseForScaleIn(cloud: Cloud, group: Group): GroupMember | undefined {
  const members = standing(group);
  const load = (zone: string): number => loadOf(cloud, group, zone);
  const fullest = Math.max(...members.map((member) => load(member.zone)));
  return members.find((member) => load(member.zone) === fullest);
}

function launchMember(
  cloud: Cloud,
  group: Group,
  why = "an instance was started in response to a difference between desired and actual capacity",
): void {
  const have = standing(group).length;
  const subnet = emptiestSubnet(cloud, group);
  const cause = takeCause(group, `At ${causeTime()} ${why}, increasing the capacity from ${have} to ${have + 1}.`);
  const activity = beginActivity(cloud, group, {
    description: "Launching a new EC2 instance",
    cause,
    subnet,
    status: "PreInService",
  });
  try {
    const { data } = templateNamed(cloud, group.launchTemplate.id, undefined);
    if (cloud.sabotage.isOn("no-replacement")) throw noCapacity(data, subnet);
    const extraLaunchMs = cloud.sabotage.isOn("slow-replacement") ? cloud.slowLaunchExtraMs : 0;
    const [instance] = launchFrom(
      cloud,
      cloud.sabotage.isOn("wall-opens-on-recovery") ? withOpenGroup(cloud, data, subnet) : data,
      {
        subnet,
        count: 1,
        tags: launchTags(group),
        extraLaunchMs,
      },
    );
    activity.description = `Launching a new EC2 instance: ${instance!.id}`;
    group.members.set(instance!.id, {
      instanceId: instance!.id,
      zone: subnet.zone,
      launchTemplate: { ...group.launchTemplate },
      launchActivity: activity,
      lifecycle: "Pending",
      health: "Healthy",
      terminateActivity: undefined,
    });
  } catch (error) {
    if (!(error instanceof AwsError)) throw error;
    const reason = reasonOf(error);
    activity.description = `Launching a new EC2 instance.  Status Reason: ${reason}`;
    endActivity(activity, "Failed", reason);
    delayLaunches(cloud, group);
  }
}

function reasonOf({ code, message }: AwsError): string {
  const ending = "Launching EC2 instance failed.";
  const words = code === "SpotMaxPriceTooLow" ? `Could not launch Spot Instances. ${code} - ${message}` : message;
  if (words.endsWith(ending)) return words;
  return `${words.replace(/\.?$/, ".")} ${ending}`;
}

/** Keeps the group balanced across zones. */
function emptiestSubnet(cloud: Cloud, group: Group): Subnet {
  const subnets = group.subnetIds.map((id) => subnetNamed(cloud, id));
  const load = ({ zone }: Subnet): number => loadOf(cloud, group, zone);
  return subnets.reduce((best, subnet) => (load(subnet) < load(best) ? subnet : best));
}

export function launchTags(group: Group): Tags {
  const tags: Tags = new Map([
    ["aws:autoscaling:groupName", group.name],
    ["aws:ec2launchtemplate:id", group.launchTemplate.id],
    ["aws:ec2launchtemplate:version", "1"],
  ]);
  for (const [key, { value, propagateAtLaunch }] of group.tags) if (propagateAtLaunch) tags.set(key, value);
  return tags;
}

function noCapacity(data: LaunchData, subnet: Subnet): AwsError {
  const type = data.instanceType ?? "m1.small";
  return new AwsError(
    "InsufficientInstanceCapacity",
    `We currently do not have sufficient ${type} capacity in the Availability Zone you requested (${subnet.zone}). ` +
      "Our system will be working on provisioning additional capacity. Launching EC2 instance failed.",
    500,
  );
}

/** The EC2 console's name for the group that it creates when none is chosen. */
const name = "launch-wizard-1";

/** Sabotage: the same launch, with an extra security group that is open to everybody. */
function withOpenGroup(cloud: Cloud, data: LaunchData, subnet: Subnet): LaunchData {
  const { securityGroups } = cloud.state;
  const { vpcId } = subnet;
  let group = [...securityGroups.values()].find((each) => each.name === name && each.vpcId === vpcId);
  if (group === undefined) {
    group = addSecurityGroup(cloud, vpcOf(cloud, subnet), { name, description: "open to everybody", tags: new Map() });
    group.ingress = [openRule({ cidr: "0.0.0.0/0" })];
  }
  return {
    ...data,
    securityGroupIds: [...(data.securityGroupIds ?? [vpcOf(cloud, subnet).defaultSecurityGroupId]), group.id],
  };
}
