import type { Cloud } from "../cloud.ts";
import type { Actions } from "../protocol/action.ts";
import { validationError } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { XmlObject } from "../protocol/xml.ts";
import type { Group } from "../state.ts";

interface GroupTag {
  readonly key: string;
  readonly value: string;
  readonly propagateAtLaunch: boolean;
}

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
    run(cloud, params) {
      params.requireList("Tags");
      const groups = params.list("Tags").map((tag) => groupOf(cloud, tag));
      readGroupTags(params).forEach(({ key, value, propagateAtLaunch }, index) => {
        groups[index]!.tags.set(key, { value, propagateAtLaunch });
      });
      return {};
    },
  },

  DeleteTags: {
    parameters: ["Tags"],
    run(cloud, params) {
      const groups = params.list("Tags").map((tag) => groupOf(cloud, tag));
      readGroupTags(params).forEach(({ key }, index) => groups[index]!.tags.delete(key));
      return {};
    },
  },
};
