import type { Cloud } from "../cloud.ts";
import { pageOf, type Actions } from "../protocol/action.ts";
import { validationError } from "../protocol/errors.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Activity, Group, GroupMember } from "../state.ts";
import { causeTime } from "./activities.ts";
import { groupNamed } from "./groups.ts";
import { memberOf, standing, terminateMember } from "./members.ts";

function memberNamed(cloud: Cloud, instanceId: string): { readonly group: Group; readonly member: GroupMember } {
  const found = memberOf(cloud, instanceId);
  if (found === undefined)
    throw validationError(`Instance Id not found - No managed instance found for instance ID: ${instanceId}`);
  return found;
}

/** AWS gives end times to the second; here it is milliseconds, as an activity may be shorter than a second. */
function activityView(group: Group, activity: Activity): XmlObject {
  return {
    ActivityId: activity.id,
    AutoScalingGroupName: group.name,
    Description: activity.description,
    Cause: activity.cause,
    StartTime: activity.startedAt,
    EndTime: activity.endedAt,
    StatusCode: activity.status,
    StatusMessage: activity.statusMessage,
    Progress: activity.progress,
    Details: activity.details,
    AutoScalingGroupARN: group.arn,
  };
}

export const groupInstanceActions: Actions = {
  TerminateInstanceInAutoScalingGroup: {
    parameters: ["InstanceId", "ShouldDecrementDesiredCapacity"],
    run(cloud, params) {
      const { group, member } = memberNamed(cloud, params.required("InstanceId"));
      params.required("ShouldDecrementDesiredCapacity");
      const decrement = params.boolean("ShouldDecrementDesiredCapacity") ?? false;
      if (decrement && group.desired - 1 < group.min) {
        throw validationError(
          `Currently, desiredSize equals minSize (${group.min}). Terminating instance without replacement will violate ` +
            "group's min size constraint. Either set shouldDecrementDesiredCapacity flag to false or lower group's min size.",
        );
      }
      if (member.lifecycle === "Terminating")
        throw validationError(`Instance ${member.instanceId} is already being terminated`);
      const have = standing(group).length;
      if (decrement) group.desired--;
      const shrinking = decrement ? `, shrinking the capacity from ${have} to ${have - 1}` : "";
      terminateMember(
        cloud,
        group,
        member,
        `At ${causeTime()} instance ${member.instanceId} was taken out of service in response to a user request${shrinking}.`,
      );
      return { Activity: activityView(group, member.terminateActivity!) };
    },
  },

  DescribeScalingActivities: {
    parameters: ["AutoScalingGroupName", "MaxRecords", "NextToken"],
    run(cloud, params) {
      const groups = params.has("AutoScalingGroupName")
        ? [groupNamed(cloud, params)]
        : [...cloud.state.groups.values()];
      const rows = groups
        .flatMap((group) => group.activities.map((activity) => ({ group, activity })))

        .sort((a, b) => b.activity.sequence - a.activity.sequence);
      const page = pageOf(
        rows,
        ({ activity }) => -activity.sequence,
        params.integer("MaxRecords", { min: 1, max: 100 }) ?? 100,
        params.string("NextToken"),
      );
      return {
        Activities: page.items.map(({ group, activity }) => activityView(group, activity)),
        NextToken: page.nextToken,
      };
    },
  },

  /** The lab's groups are never refreshed. */
  DescribeInstanceRefreshes: {
    parameters: ["AutoScalingGroupName", "MaxRecords"],
    run(cloud, params) {
      groupNamed(cloud, params);
      return { InstanceRefreshes: [] };
    },
  },
};
