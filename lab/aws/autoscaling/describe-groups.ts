import type { Cloud } from "../cloud.ts";
import type { Action } from "../protocol/action.ts";
import { pageOf } from "../protocol/pages.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Group, GroupMember } from "../state.ts";
import { groupTagViews } from "./group-tags.ts";

const serviceRole = "aws-service-role/autoscaling.amazonaws.com/AWSServiceRoleForAutoScaling";

export const describeAutoScalingGroups: Action = {
  parameters: ["AutoScalingGroupNames", "MaxRecords", "NextToken"],
  run(cloud, params) {
    const names = params.strings("AutoScalingGroupNames");
    const groups = [...cloud.state.groups.values()]
      .filter((group) => names.length === 0 || names.includes(group.name))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const page = pageOf(
      groups,
      (group) => group.name,
      params.integer("MaxRecords", { min: 1, max: 100 }) ?? 50,
      params.string("NextToken"),
    );
    return { AutoScalingGroups: page.items.map((group) => groupView(cloud, group)), NextToken: page.nextToken };
  },
};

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
    LoadBalancerNames: [],
    TargetGroupARNs: [],
    HealthCheckType: "EC2",
    HealthCheckGracePeriod: group.healthCheckGracePeriodSeconds,
    Instances: [...group.members.values()].map((member) => memberView(cloud, member)),
    CreatedTime: group.createdAt,
    SuspendedProcesses: [...group.suspended].map(([ProcessName, SuspensionReason]) => ({
      ProcessName,
      SuspensionReason,
    })),
    VPCZoneIdentifier: group.subnetIds.join(","),
    EnabledMetrics: [],
    Tags: groupTagViews(group),
    TerminationPolicies: ["Default"],
    NewInstancesProtectedFromScaleIn: false,
    ServiceLinkedRoleARN: `arn:aws:iam::${cloud.accountId}:role/${serviceRole}`,
    TrafficSources: [],
  };
}

/** A member as it appears in its group. */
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
