import type { Cloud } from "../cloud.ts";
import type { Actions } from "../protocol/action.ts";
import { balancerActions } from "./balancers.ts";
import { balancerAt, groupAt, pairs, readTags } from "./lookup.ts";
import { targetActions, targetGroupActions } from "./target-groups.ts";

function taggedAt(cloud: Cloud, arn: string): { readonly tags: Map<string, string> } {
  return arn.includes(":targetgroup/") ? groupAt(cloud, arn) : balancerAt(cloud, arn);
}

const balancingTagActions: Actions = {
  AddTags: {
    parameters: ["ResourceArns", "Tags"],
    run(cloud, params) {
      const all = params.strings("ResourceArns").map((arn) => taggedAt(cloud, arn));
      for (const { tags } of all) for (const [key, value] of readTags(params)) tags.set(key, value);
      return {};
    },
  },

  RemoveTags: {
    parameters: ["ResourceArns", "TagKeys"],
    run(cloud, params) {
      const all = params.strings("ResourceArns").map((arn) => taggedAt(cloud, arn));
      for (const { tags } of all) for (const key of params.strings("TagKeys")) tags.delete(key);
      return {};
    },
  },

  DescribeTags: {
    parameters: ["ResourceArns"],
    limits: { ResourceArns: 20 },
    run: (cloud, params) => ({
      TagDescriptions: params
        .strings("ResourceArns")
        .map((arn) => ({ ResourceArn: arn, Tags: pairs(taggedAt(cloud, arn).tags) })),
    }),
  },
};

export const loadBalancingActions: Actions = {
  ...balancerActions,
  ...targetGroupActions,
  ...targetActions,
  ...balancingTagActions,
};
