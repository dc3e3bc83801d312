import type { Cloud } from "../cloud.ts";
import type { Actions } from "../protocol/action.ts";
import { AwsError, validationError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Group } from "../state.ts";

interface GroupTag {
  readonly key: string;
  readonly value: string;
  readonly propagateAtLaunch: boolean;
}

const mostTags = 50;

function readGroupTags(params: Params): GroupTag[] {
  return params.list("Tags").map((tag) => {
    const key = tag.required("Key");
    if (key.startsWith("aws:")) throw validationError("aws: prefixed tag key names are not allowed for external use.");
    return { key, value: tag.string("Value") ?? "", propagateAtLaunch: tag.boolean("PropagateAtLaunch") ?? true };
  });
}

export function groupTagViews(group: Group): XmlObject[] {
  return [...group.tags].map(([Key, { value, propagateAtLaunch }]) => ({
    ResourceId: group.name,
    ResourceType: "auto-scaling-group",
    Key,
    Value: value,
    PropagateAtLaunch: propagateAtLaunch,
  }));
}

function groupOf(cloud: Cloud, tag: Params): Group {
  const name = tag.required("ResourceId");
  const group = cloud.state.groups.get(name);
  if (group === undefined) throw validationError(`AutoScalingGroup name not found - No such group: ${name}`);
  return group;
}

export const groupTagActions: Actions = {
  CreateOrUpdateTags: {
    parameters: ["Tags"],
    limits: { Tags: 25 },
    run(cloud, params) {
      params.requireList("Tags");
      const groups = params.list("Tags").map((tag) => groupOf(cloud, tag));
      const tags = readGroupTags(params);
      for (const group of new Set(groups)) {
        const added = tags.filter((_tag, index) => groups[index] === group).map(({ key }) => key);
        const own = [...group.tags.keys()].filter((key) => !key.startsWith("aws:"));
        if (new Set([...own, ...added]).size > mostTags)
          throw new AwsError("LimitExceeded", `Tag limit of ${mostTags} exceeded for group ${group.name}`);
      }
      tags.forEach(({ key, value, propagateAtLaunch }, index) => {
        groups[index]!.tags.set(key, { value, propagateAtLaunch });
      });
      return {};
    },
  },

  DeleteTags: {
    parameters: ["Tags"],
    limits: { Tags: 25 },
    run(cloud, params) {
      const groups = params.list("Tags").map((tag) => groupOf(cloud, tag));
      readGroupTags(params).forEach(({ key }, index) => groups[index]!.tags.delete(key));
      return {};
    },
  },
};
