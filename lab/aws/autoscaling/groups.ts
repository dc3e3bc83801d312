import { randomUUID } from "node:crypto";
import type { Caller, Cloud } from "../cloud.ts";
import { templateData, templateNamed } from "../ec2/launch-templates.ts";
import { checkLaunchable } from "../ec2/launch.ts";
import { pageOf, type Actions } from "../protocol/action.ts";
import { AwsError, validationError } from "../protocol/errors.ts";
import { checkListLimits } from "../protocol/list-limits.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import { isDenied, mayLaunchWith } from "../rights.ts";
import {
  scalingProcesses,
  type Group,
  type GroupMember,
  type LaunchData,
  type LaunchTemplateChoice,
  type ScalingProcess,
} from "../state.ts";
import { causeTime } from "./activities.ts";
import { groupTagViews } from "./group-tags.ts";
import { reconcile } from "./reconcile.ts";

export function groupNamed(cloud: Cloud, params: Params): Group {
  const name = params.required("AutoScalingGroupName");
  const group = cloud.state.groups.get(name);
  if (group === undefined) throw validationError(`AutoScalingGroup name not found - null`);
  return group;
}

/** Adds a group of a fixed size, which starts launching at once. */
export function addGroup(
  cloud: Cloud,
  size: number,
  given: Pick<Group, "name" | "tags" | "subnetIds" | "launchTemplate">,
): void {
  const group: Group = {
    ...given,
    arn: `arn:aws:autoscaling:${cloud.region}:${cloud.accountId}:autoScalingGroup:${randomUUID()}:autoScalingGroupName/${given.name}`,
    createdAt: new Date(),
    members: new Map(),
    activities: [],
    suspended: new Map(),
    min: size,
    max: size,
    desired: size,
    pendingCauses: [
      `At ${causeTime()} a user request created an AutoScalingGroup changing the desired capacity from 0 to ${size}.`,
    ],
    launchFailures: 0,
    nextLaunchAt: 0,
  };
  cloud.state.groups.set(group.name, group);
  cloud.timers.after(0, () => reconcile(cloud, group));
  cloud.timers.every(cloud.timing.groupPeriodMs, () => reconcile(cloud, group));
}

function checkSizes(min: number, max: number, desired: number): void {
  if (min > max) throw validationError(`Max bound, ${max}, must be greater than or equal to min bound, ${min}`);
  if (desired < min || desired > max)
    throw validationError(
      `Desired capacity:${desired} must be between the specified min size:${min} and max size:${max}`,
    );
}

function readSubnets(cloud: Cloud, params: Params): string[] | undefined {
  const ids = params
    .string("VPCZoneIdentifier")
    ?.split(",")
    .map((id) => id.trim());
  const unknown = ids?.find((id) => !cloud.state.subnets.has(id));
  if (unknown !== undefined) throw validationError(`The subnet ID '${unknown}' does not exist`);
  return ids;
}

/** EC2's errors about the template are wrapped in a `ValidationError` here. */
function readTemplate(cloud: Cloud, params: Params, caller: Caller): LaunchTemplateChoice {
  const choice = params.child("LaunchTemplate");
  try {
    const template = templateNamed(cloud, choice.string("LaunchTemplateId"), choice.string("LaunchTemplateName"));
    const version = choice.string("Version") ?? "$Default";
    const data = templateData(template, version);
    // Whoever gives a group its template must be allowed to launch from it.
    const needed = ["ec2:RunInstances", ...(data.profile === undefined ? [] : ["iam:PassRole"])];
    if (
      needed.some((right) =>
        isDenied(cloud, caller, right, {
          "ec2:LaunchTemplate": `arn:aws:ec2:${cloud.region}:${cloud.accountId}:launch-template/${template.id}`,
        }),
      ) ||
      !mayLaunchWith(cloud, caller, data)
    ) {
      throw new AwsError("AccessDenied", `You are not authorized to use launch template: ${template.id}`, 403);
    }
    checkFullyFormed(cloud, data);
    return { id: template.id, name: template.name, version };
  } catch (error) {
    if (error instanceof AwsError && error.code !== "AccessDenied") throw validationError(error.message);
    throw error;
  }
}

/** A group validates its template when it is given one. */
function checkFullyFormed(cloud: Cloud, data: LaunchData): void {
  try {
    checkLaunchable(cloud, data);
  } catch (error) {
    if (!(error instanceof AwsError)) throw error;
    throw validationError(`You must use a valid fully-formed launch template. ${error.message}`);
  }
}

function groupView(cloud: Cloud, group: Group): XmlObject {
  const zones = [...new Set(group.subnetIds.map((id) => cloud.state.subnets.get(id)!.zone))].sort();
  const { id: LaunchTemplateId, name: LaunchTemplateName, version: Version } = group.launchTemplate;
  return {
    AutoScalingGroupName: group.name,
    AutoScalingGroupARN: group.arn,
    LaunchTemplate: { LaunchTemplateId, LaunchTemplateName, Version },
    MinSize: group.min,
    MaxSize: group.max,
    DesiredCapacity: group.desired,
    DefaultCooldown: 300,
    AvailabilityZones: zones,

    HealthCheckType: "EC2",
    HealthCheckGracePeriod: 300,
    Instances: [...group.members.values()].map((member) => memberView(cloud, member)),
    CreatedTime: group.createdAt,
    SuspendedProcesses: [...group.suspended].map(([ProcessName, SuspensionReason]) => ({
      ProcessName,
      SuspensionReason,
    })),
    VPCZoneIdentifier: group.subnetIds.join(","),
    Tags: groupTagViews(group),
  };
}

function memberView(cloud: Cloud, member: GroupMember): XmlObject {
  const { id: LaunchTemplateId, name: LaunchTemplateName, version: Version } = member.launchTemplate;
  return {
    InstanceId: member.instanceId,
    InstanceType: cloud.state.instances.get(member.instanceId)?.instanceType,
    AvailabilityZone: member.zone,
    LifecycleState: member.lifecycle,
    HealthStatus: member.health,
    LaunchTemplate: { LaunchTemplateId, LaunchTemplateName, Version },
    ProtectedFromScaleIn: false,
  };
}

/** No list means all of them. */
function readProcesses(params: Params): readonly ScalingProcess[] {
  const names = params.strings("ScalingProcesses");
  if (names.length === 0) return scalingProcesses;
  return names.map((name) => {
    const process = scalingProcesses.find((each) => each === name);
    if (process === undefined)
      throw validationError(`Process type ${name} is not valid. Valid types are: ${scalingProcesses.join(", ")}`);
    return process;
  });
}

export const processActions: Actions = {
  SuspendProcesses: {
    parameters: ["AutoScalingGroupName", "ScalingProcesses"],
    run(cloud, params) {
      const group = groupNamed(cloud, params);
      for (const process of readProcesses(params)) {
        if (!group.suspended.has(process)) group.suspended.set(process, `User suspended at ${causeTime()}`);
      }
      return {};
    },
  },

  ResumeProcesses: {
    parameters: ["AutoScalingGroupName", "ScalingProcesses"],
    run(cloud, params) {
      const group = groupNamed(cloud, params);
      const resumed = readProcesses(params);
      if (cloud.sabotage.isOn("launch-stays-suspended")) return {};
      for (const process of resumed) group.suspended.delete(process);
      return {};
    },
  },
};

export const groupActions: Actions = {
  UpdateAutoScalingGroup: {
    parameters: [
      "AutoScalingGroupName",
      "LaunchTemplate",
      "MinSize",
      "MaxSize",
      "DesiredCapacity",
      "VPCZoneIdentifier",
    ],
    run(cloud, params, caller) {
      const group = groupNamed(cloud, params);
      const min = params.integer("MinSize", { min: 0 }) ?? group.min;
      const max = params.integer("MaxSize", { min: 0 }) ?? group.max;
      const desired = params.integer("DesiredCapacity") ?? Math.min(Math.max(group.desired, min), max);
      checkSizes(min, max, desired);

      const launchTemplate = params.has("LaunchTemplate") ? readTemplate(cloud, params, caller) : group.launchTemplate;
      const subnetIds = readSubnets(cloud, params) ?? group.subnetIds;
      if (desired !== group.desired) {
        group.pendingCauses.push(
          `At ${causeTime()} a user request update of AutoScalingGroup constraints to min: ${min}, max: ${max}, ` +
            `desired: ${desired} changing the desired capacity from ${group.desired} to ${desired}.`,
        );
      }
      Object.assign(group, { min, max, desired, launchTemplate, subnetIds });
      return {};
    },
  },

  DescribeAutoScalingGroups: {
    parameters: ["AutoScalingGroupNames", "Filters", "MaxRecords", "NextToken"],
    run(cloud, params) {
      const names = params.strings("AutoScalingGroupNames");
      const pageSize = params.integer("MaxRecords", { min: 1, max: 100 }) ?? 50;
      // MaxRecords raises the limit on names.
      checkListLimits({ AutoScalingGroupNames: Math.max(50, pageSize) }, params);
      for (const filter of params.list("Filters")) checkListLimits({ Values: 5 }, filter);
      const groups = [...cloud.state.groups.values()]
        .filter((group) => names.length === 0 || names.includes(group.name))
        .filter(({ tags }) =>
          params.list("Filters").every((filter) => {
            const name = filter.required("Name");
            const has = name === "tag-key" ? [...tags.keys()] : [tags.get(name.replace(/^tag:/, ""))?.value];
            return filter.strings("Values").some((value) => has.includes(value));
          }),
        )
        .sort((a, b) => (a.name < b.name ? -1 : 1));
      const page = pageOf(groups, (group) => group.name, pageSize, params.string("NextToken"));
      return { AutoScalingGroups: page.items.map((group) => groupView(cloud, group)), NextToken: page.nextToken };
    },
  },
};
