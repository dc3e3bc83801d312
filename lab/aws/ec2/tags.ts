import type { Cloud } from "../cloud.ts";
import { ec2Filter, ec2Page, type Actions } from "../protocol/action.ts";
import { AwsError, invalidParameterValue } from "../protocol/errors.ts";
import type { Params } from "../protocol/params.ts";
import type { Xml } from "../protocol/xml.ts";
import type { Tags } from "../state.ts";
import { vpcsOf } from "./lookup.ts";

const mostTags = 50;

export function tagSet(tags: ReadonlyMap<string, string>): Xml {
  return [...tags].map(([key, value]) => ({ key, value }));
}

export function readTags(params: Params): [string, string][] {
  return params.list("Tag").map((tag) => {
    const key = tag.required("Key");
    const value = tag.string("Value") ?? "";
    checkTagKey(key);
    if (value.length > 256) throw invalidParameterValue(`Tag value exceeds the maximum length of 256 characters`);
    return [key, value];
  });
}

function checkTagKey(key: string): void {
  if (key.startsWith("aws:"))
    throw invalidParameterValue("Tag keys starting with 'aws:' are reserved for internal use");
  if (key.length > 127) throw invalidParameterValue("Tag key exceeds the maximum length of 127 characters");
}

export function readTagSpecifications(params: Params, resourceType: string, name = "TagSpecification"): Tags {
  const tags: Tags = new Map();
  for (const specification of params.list(name)) {
    const type = specification.required("ResourceType");
    if (type === resourceType) for (const [key, value] of readTags(specification)) tags.set(key, value);
  }
  checkTagCount(tags.keys(), resourceType);
  return tags;
}

/** AWS's own tags don't count. */
function checkTagCount(keys: Iterable<string>, resource: string): void {
  if ([...new Set(keys)].filter((key) => !key.startsWith("aws:")).length > mostTags)
    throw new AwsError("TagLimitExceeded", `Tag limit of ${mostTags} exceeded for resource ${resource}`);
}

const notFound: Readonly<Record<string, readonly [string, string]>> = {
  i: ["InvalidInstanceID.NotFound", "The instance ID"],
  vol: ["InvalidVolume.NotFound", "The volume"],
  subnet: ["InvalidSubnetID.NotFound", "The subnet ID"],
  vpc: ["InvalidVpcID.NotFound", "The vpc ID"],
  lt: ["InvalidLaunchTemplateId.NotFound", "The launch template ID"],
  acl: ["InvalidNetworkAclID.NotFound", "The networkAcl ID"],
  sg: ["InvalidGroup.NotFound", "The security group"],
};

interface Tagged {
  readonly id: string;
  readonly type: string;
  readonly tags: Tags;
}

function taggedResources(cloud: Cloud): Tagged[] {
  const { subnets, instances, volumes, launchTemplates, networkAcls, securityGroups } = cloud.state;
  const of = (type: string, resources: Iterable<{ readonly id: string; readonly tags: Tags }>): Tagged[] =>
    [...resources].map(({ id, tags }) => ({ id, type, tags }));
  return [
    ...of("instance", instances.values()),
    ...of("volume", volumes.values()),
    ...of("launch-template", launchTemplates.values()),
    ...of("subnet", subnets.values()),
    ...of("network-acl", networkAcls.values()),
    ...of("security-group", securityGroups.values()),
    ...of("vpc", vpcsOf(cloud.state)),
  ];
}

function resourcesNamed(cloud: Cloud, params: Params): Tagged[] {
  params.requireList("ResourceId");
  const known = new Map(taggedResources(cloud).map((resource) => [resource.id, resource]));
  return params.strings("ResourceId").map((id) => {
    const resource = known.get(id);
    if (resource !== undefined) return resource;
    const [code, words] = notFound[id.split("-")[0]!] ?? ["InvalidID", "The ID"];
    throw new AwsError(code, code === "InvalidID" ? `The ID '${id}' is not valid` : `${words} '${id}' does not exist`);
  });
}

export const tagActions: Actions = {
  CreateTags: {
    parameters: ["ResourceId", "Tag"],
    limits: { ResourceId: 1_000 },
    run(cloud, params) {
      const resources = resourcesNamed(cloud, params);
      params.requireList("Tag");
      const tags = readTags(params);
      for (const { id, tags: own } of resources) checkTagCount([...own.keys(), ...tags.map(([key]) => key)], id);
      for (const resource of resources) for (const [key, value] of tags) resource.tags.set(key, value);
      return { return: true };
    },
  },

  DeleteTags: {
    parameters: ["ResourceId", "Tag"],
    limits: { ResourceId: 1_000, Tag: 1_000 },
    run(cloud, params) {
      for (const { tags } of resourcesNamed(cloud, params)) {
        // Without a list of tags all of the user's own go; with a value given, only a tag that has it.
        if (!params.has("Tag")) for (const key of [...tags.keys()]) if (!key.startsWith("aws:")) tags.delete(key);
        for (const tag of params.list("Tag")) {
          const key = tag.required("Key");
          checkTagKey(key);
          const value = tag.string("Value");
          if (value === undefined || tags.get(key) === value) tags.delete(key);
        }
      }
      return { return: true };
    },
  },

  DescribeTags: {
    parameters: ["Filter", "MaxResults", "NextToken"],
    run(cloud, params) {
      const rows = taggedResources(cloud).flatMap((resource) =>
        [...resource.tags].map(([key, value]) => ({ resource, key, value, order: `${resource.id} ${key}` })),
      );
      rows.sort((a, b) => (a.order < b.order ? -1 : 1));
      const matches = ec2Filter<(typeof rows)[number]>(params, {
        key: (row) => [row.key],
      });
      const page = ec2Page(params, rows.filter(matches), (row) => row.order);
      return {
        tagSet: page.items.map((row) => ({
          resourceId: row.resource.id,
          resourceType: row.resource.type,
          key: row.key,
          value: row.value,
        })),
        nextToken: page.nextToken,
      };
    },
  },
};
