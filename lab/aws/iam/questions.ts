import type { Cloud } from "../cloud.ts";
import type { Params } from "../protocol/params.ts";
import type { LaunchData } from "../state.ts";
import type { Question } from "./policy.ts";

type Context = Question["context"];
/** What a call is about: the type as in ARNs, and the id; `*` for what it creates. */
type Thing = readonly [type: string, id: string];

/**
 * An action that isn't here can't be restricted, or the lab doesn't know to what: it has to be allowed for everything.
 */
const things: Readonly<Record<string, (params: Params, cloud: Cloud) => readonly Thing[]>> = {
  DescribeInstanceAttribute: named("instance", "InstanceId"),
  RebootInstances: instances,
  StartInstances: instances,
  StopInstances: instances,
  TerminateInstances: instances,
  AttachVolume: (params) => [
    ["instance", params.string("InstanceId") ?? "*"],
    ["volume", params.string("VolumeId") ?? "*"],
  ],
  DetachVolume: (params, { state }) => {
    const volume = params.string("VolumeId") ?? "*";
    const instance = state.volumes.get(volume)?.attachment?.instanceId;
    return [...(instance === undefined ? [] : [["instance", instance] as const]), ["volume", volume]];
  },
  ModifyInstanceAttribute: named("instance", "InstanceId"),
  ModifyNetworkInterfaceAttribute(params, { state }) {
    const id = params.string("NetworkInterfaceId") ?? "*";
    const instance = [...state.instances.values()].find(({ interfaceId }) => interfaceId === id)?.id;
    return [
      ["network-interface", id],
      ...(instance === undefined ? [] : [["instance", instance] as const]),
      ...params.strings("SecurityGroupId").map((group) => ["security-group", group] as const),
    ];
  },
  CreateTags: tagged,
  DeleteTags: tagged,
  CreateNetworkAcl: (params) => [
    ["network-acl", "*"],
    ["vpc", params.string("VpcId") ?? "*"],
  ],
  CreateNetworkAclEntry: named("network-acl", "NetworkAclId"),
  DeleteNetworkAcl: named("network-acl", "NetworkAclId"),
  ReplaceNetworkAclAssociation(params, { state }) {
    const tie = params.string("AssociationId");
    const subnet = [...state.aclAssociations.values()].find(({ id }) => id === tie)?.subnetId;
    return [
      ["network-acl", params.string("NetworkAclId") ?? "*"],
      ["subnet", subnet ?? "*"],
    ];
  },
  CreateSecurityGroup: (params) => [
    ["security-group", "*"],
    ["vpc", params.string("VpcId") ?? "*"],
  ],
  DeleteSecurityGroup: named("security-group", "GroupId"),
  RevokeSecurityGroupEgress: named("security-group", "GroupId"),
  CreateLaunchTemplate: () => [["launch-template", "*"]],
  DeleteLaunchTemplate: named("launch-template", "LaunchTemplateId"),
  RunInstances: (params) => [
    ["instance", "*"],
    ["network-interface", "*"],
    ["volume", "*"],
    ["subnet", params.string("SubnetId") ?? "*"],
  ],
};

function named(type: string, parameter: string): (params: Params) => Thing[] {
  return (params) => [[type, params.string(parameter) ?? "*"]];
}

function instances(params: Params): Thing[] {
  return params.strings("InstanceId").map((id) => ["instance", id]);
}

const types: Readonly<Record<string, string>> = {
  i: "instance",
  vol: "volume",
  lt: "launch-template",
  acl: "network-acl",
  sg: "security-group",
};

function tagged(params: Params): Thing[] {
  return params.strings("ResourceId").map((id) => [types[id.split("-")[0]!] ?? id.split("-")[0]!, id]);
}

/** Everything that IAM must allow before a call is carried out. */
export function questionsOf(cloud: Cloud, service: string, action: string, params: Params): Question[] {
  const general = { "aws:RequestedRegion": cloud.region };
  if (service === "autoscaling") return aboutGroups(cloud, action, params, general);
  // IAM is global.
  if (service === "iam")
    return [
      { action: `iam:${action}`, resource: ofIam(cloud, params), context: { "aws:RequestedRegion": "us-east-1" } },
    ];
  if (service === "s3")
    return [{ action: `s3:${action}`, resource: `arn:aws:s3:::${params.string("Bucket")}`, context: general }];
  const about = service === "ec2" ? things[action]?.(params, cloud) : undefined;
  if (!about) return [{ action: `${service}:${action}`, resource: "*", context: general }];
  const specified = params.list("TagSpecification").flatMap((one) => one.list("Tag"));
  const own = tagContext(action.endsWith("Tags") ? params.list("Tag") : specified);
  const template = action === "RunInstances" ? templateContext(cloud, params) : {};
  const launched = action === "RunInstances" ? launchedWith(cloud, templateData(cloud, params), general) : [];
  const direct = about.map(([type, id]) => ({
    action: `ec2:${action}`,
    resource: arn(cloud, type, id),
    context: {
      ...general,
      ...own,
      ...template,
      ...attributeContext(action, params),
      ...tagsOf(cloud, type, id),
      ...vpcOf(cloud, type),
    },
  }));
  if (specified.length === 0) return [...direct, ...launched];
  return [
    ...direct,
    ...launched,
    {
      action: "ec2:CreateTags",
      resource: arn(cloud, about[0]![0], "*"),
      context: { ...general, ...own, "ec2:CreateAction": action },
    },
  ];
}

function ofIam(cloud: Cloud, params: Params): string {
  const profile = params.string("InstanceProfileName");
  if (profile !== undefined) return `arn:aws:iam::${cloud.accountId}:instance-profile/${profile}`;
  return (
    params.string("PolicySourceArn") ??
    (params.has("RoleName") ? undefined : params.string("PolicyArn")) ??
    roleArn(cloud, params.string("RoleName") ?? "")
  );
}

function arn({ region, accountId }: Cloud, type: string, id: string): string {
  return `arn:aws:ec2:${region}:${accountId}:${type}/${id}`;
}

/** By its name alone; an unknown one has no path. */
export function roleArn({ accountId, roles }: Cloud, name: string): string {
  return `arn:aws:iam::${accountId}:role/${[...roles.values()].find((role) => role.split("/").at(-1) === name) ?? name}`;
}

function templateData({ state }: Cloud, params: Params): LaunchData {
  const choice = params.child("LaunchTemplate");
  const template = state.launchTemplates.get(choice.string("LaunchTemplateId") ?? "");
  return template?.data ?? {};
}

/**
 * The extra actions that a launch template implies: tagging what is launched, and using licences, which have no
 * condition on the template.
 */
export function launchedWith(cloud: Cloud, { tags = [], licences = [] }: LaunchData, context: Context): Question[] {
  return [
    ...tags.map(({ resourceType, tags: own }) => ({
      action: "ec2:CreateTags",
      resource: arn(cloud, resourceType, "*"),
      context: {
        ...context,
        "ec2:CreateAction": "RunInstances",
        "aws:TagKeys": own.map(([key]) => key),
        ...Object.fromEntries(own.map(([key, value]) => [`aws:RequestTag/${key}`, value])),
      },
    })),
    ...licences.map((resource) => ({ action: "ec2:RunInstances", resource, context })),
  ];
}

function templateContext(cloud: Cloud, params: Params): Context {
  const id = params.child("LaunchTemplate").string("LaunchTemplateId");
  return id === undefined ? {} : { "ec2:LaunchTemplate": arn(cloud, "launch-template", id) };
}

/** A call changes one attribute, which it names or gives as a parameter of that name. */
function attributeContext(action: string, params: Params): Context {
  if (action !== "ModifyInstanceAttribute") return {};
  const given = ["BlockDeviceMapping", "DisableApiStop", "DisableApiTermination"].find((name) => params.has(name));
  const attribute = params.string("Attribute") ?? given;
  return attribute === undefined ? {} : { "ec2:Attribute": attribute };
}

function tagContext(tags: readonly Params[]): Context {
  const keys = tags.map((tag) => tag.string("Key") ?? "");
  return {
    ...Object.fromEntries(tags.map((tag) => [`aws:RequestTag/${tag.string("Key")}`, tag.string("Value") ?? ""])),
    ...(keys.length > 0 ? { "aws:TagKeys": keys } : {}),
  };
}

/** The lab has one VPC. */
function vpcOf(cloud: Cloud, type: string): Context {
  return ["network-acl", "network-interface", "security-group", "subnet"].includes(type)
    ? { "ec2:Vpc": arn(cloud, "vpc", cloud.state.vpc.id) }
    : {};
}

function tagsOf({ state }: Cloud, type: string, id: string): Context {
  const known = {
    instance: state.instances,
    volume: state.volumes,
    "launch-template": state.launchTemplates,
    "network-acl": state.networkAcls,
    "security-group": state.securityGroups,
    subnet: state.subnets,
  }[type]?.get(id);
  return Object.fromEntries([...(known?.tags ?? [])].map(([key, value]) => [`aws:ResourceTag/${key}`, value]));
}

function aboutGroups({ state }: Cloud, action: string, params: Params, general: Context): Question[] {
  const name = `autoscaling:${action}`;
  if (action.startsWith("Describe")) return [{ action: name, resource: "*", context: general }];
  const tags = params.list("Tags");
  const member = params.string("InstanceId");
  const named = [params.string("AutoScalingGroupName"), ...tags.map((tag) => tag.string("ResourceId"))];
  const groups = [...state.groups.values()].filter(
    (group) => named.includes(group.name) || (member !== undefined && group.members.has(member)),
  );
  if (groups.length === 0) return [{ action: name, resource: "*", context: general }];
  return groups.map((group) => ({
    action: name,
    resource: group.arn,
    context: {
      ...general,
      ...tagContext(tags),
      ...Object.fromEntries([...group.tags].map(([key, { value }]) => [`aws:ResourceTag/${key}`, value])),
    },
  }));
}
