import { newAccess } from "../../../lab/aws/access.ts";
import type { Cloud } from "../../../lab/aws/cloud.ts";
import { noFleet } from "../../../lab/aws/load-balancing/follow.ts";
import type { Balancing } from "../../../lab/aws/load-balancing/state.ts";
import { noWaf } from "../../../lab/aws/waf/state.ts";
import type {
  AclEntry,
  Activity,
  Group,
  Instance,
  NetworkAcl,
  State,
  Subnet,
  Tags,
  Volume,
} from "../../../lab/aws/state.ts";
import type { AclRule } from "../../../runner/platform/aws/api.ts";
import type { Activity as ToldActivity } from "../../../runner/platform/aws/auto-scaling.ts";
import type { FakeAcl, FakeGroup, FakeInstance } from "../../runner/faults/aws/fake-account.ts";
import type { FakeAws } from "../../runner/faults/aws/fake-aws.ts";
import { zones } from "../../runner/sample-platform.ts";

type Told = ReturnType<FakeAws["told"]>;

export const region = "eu-west-1";
const vpcId = "vpc-1";
const noDate = new Date(0);

interface CloudInput {
  readonly accountId: string;
  /** A stable sort key. */
  sequenceOf(id: string): number;
  readonly activities?: readonly ToldActivity[];
  readonly balancing: Balancing;
}

/** Converts the in-memory platform to the lab's AWS state, so that the lab can describe it. */
export function cloudOf(told: Told, { accountId, sequenceOf, activities = [], balancing }: CloudInput): Cloud {
  const each = <Thing extends { readonly id: string }, Made extends object>(
    things: ReadonlyMap<string, Thing>,
    make: (thing: Thing) => Made,
  ): Map<string, Made & { sequence: number }> =>
    new Map([...things.values()].map((thing) => [thing.id, { ...make(thing), sequence: sequenceOf(thing.id) }]));
  const subnets = zones.map((zone, index): Subnet => ({
    id: `subnet-${zone.at(-1)}`,
    zone,
    zoneId: `euw1-az${index + 1}`,
    vpcId,
    cidr: `10.200.${index}.0/24`,
    ipv6Cidr: undefined,
    tags: new Map(),
    lastHost: 0,
  }));
  const state: State = {
    vpc: { id: vpcId, cidr: "10.200.0.0/16", ipv6Cidr: undefined, defaultSecurityGroupId: "sg-other", tags: new Map() },
    peers: [],
    subnets: new Map(subnets.map((subnet) => [subnet.id, subnet])),
    networkAcls: each(told.acls, aclOf),
    aclAssociations: new Map(
      [...told.acls.values()].flatMap(({ id: aclId, ties }) =>
        Object.entries(ties).map(([subnetId, id]) => [subnetId, { id, subnetId, aclId }]),
      ),
    ),
    securityGroups: each(told.securityGroups, ({ id, name, vpc, tags }) => ({
      id,
      name,
      description: name,
      vpcId: vpc,
      ingress: [],
      egress: [],
      tags: asMap(tags),
    })),
    instances: each(told.instances, (instance) => instanceOf(instance, told)) as State["instances"],
    interfaces: new Map(),
    volumes: each(told.volumes, (volume) => volumeOf(volume, told)) as State["volumes"],
    launchTemplates: each(told.templates, ({ id, name, tags }) => ({
      id,
      name,
      createdAt: noDate,
      createdBy: "",
      tags: asMap(tags),
      data: {},
    })) as unknown as State["launchTemplates"],
    groups: new Map(
      [...told.groups.values()].map((group) => [group.name, groupOf(group, { accountId, told, activities })]),
    ),
    balancing,
    waf: noWaf(),
    access: newAccess(),
  };
  return { region, accountId, state, balancers: noFleet } as Cloud;
}

function asMap(tags: Readonly<Record<string, string>> = {}): Tags {
  return new Map(Object.entries(tags));
}

function aclOf({ id, vpc, tags, rules }: FakeAcl): Omit<NetworkAcl, "sequence"> {
  return { id, vpcId: vpc, isDefault: id === "acl-main", entries: rules.map(entryOf), tags: asMap(tags) };
}

function entryOf({
  number,
  egress,
  action,
  cidr,
  only: { Protocol = "-1", PortRange, IcmpTypeCode } = {},
}: AclRule): AclEntry {
  const isIpv6 = cidr.includes(":");
  return {
    ruleNumber: number,
    egress,
    protocol: Protocol,
    action,
    cidr: isIpv6 ? undefined : cidr,
    ipv6Cidr: isIpv6 ? cidr : undefined,
    ports: PortRange && { from: PortRange.From!, to: PortRange.To! },
    icmp: IcmpTypeCode && { type: IcmpTypeCode.Type!, code: IcmpTypeCode.Code! },
  };
}

function instanceOf(
  { id, name, zone, state, address = "", subnet = "", tags }: FakeInstance,
  { interfaces, groups }: Told,
): Partial<Instance> {
  const card = [...interfaces.values()].find(({ instance }) => instance === id);
  const group = [...groups.values()].find(({ members }) => members.some(({ instanceId }) => instanceId === id));
  return {
    id,
    reservationId: `r-${id}`,
    launchedAt: noDate,
    zone,
    subnetId: subnet,
    vpcId,
    address,
    secondaryAddresses: [],
    interfaceId: card?.id ?? `eni-of-${id}`,
    interfaceAttachmentId: `eni-attach-${id}`,
    imageId: "ami-1",
    instanceType: "m5.large",
    launchIndex: 0,
    securityGroupIds: card?.groups ?? [],
    tags: asMap({ Name: name, ...(group ? { "aws:autoscaling:groupName": group.name } : {}), ...tags }),
    state: state as Instance["state"],
    booted: true,
    stateReason: undefined,
    stateTransitionReason: "",
  };
}

function volumeOf(
  { id, name, tags, zone, state, attachment }: Told["volumes"] extends Map<string, infer Thing> ? Thing : never,
  { instances }: Told,
): Partial<Volume> {
  const { deleteOnTermination = false } =
    instances.get(attachment?.instanceId ?? "")?.volumes.find(({ device }) => device === attachment?.device) ?? {};
  return {
    id,
    createdAt: noDate,
    zone,
    sizeGib: 10,
    volumeType: "gp3",
    encrypted: false,
    kmsKeyId: undefined,
    tags: asMap({ ...(name === undefined ? {} : { Name: name }), ...tags }),
    state: state as Volume["state"],
    attachment: attachment && {
      instanceId: attachment.instanceId,
      device: attachment.device,
      attachedAt: noDate,
      state: "attached",
      deleteOnTermination,
    },
  };
}

function groupOf(
  { name, min, max, desired, zones: of, tags, members, suspended, launchTemplate }: FakeGroup,
  { accountId, told, activities }: { accountId: string; told: Told; activities: readonly ToldActivity[] },
): Group {
  const { id = "", version = "$Default" } = launchTemplate ?? {};
  const template = { id, name: told.templates.get(id)?.name ?? id, version };
  const group = {
    name,
    arn: `arn:aws:autoscaling:${region}:${accountId}:autoScalingGroup:1:autoScalingGroupName/${name}`,
    createdAt: noDate,
    members: new Map(
      members.map(({ instanceId, zone, lifecycle, healthy }) => [
        instanceId,
        {
          instanceId,
          zone,
          launchTemplate: template,
          lifecycle,
          health: healthy ? "Healthy" : "Unhealthy",
        },
      ]),
    ),
    activities: activities.filter((activity) => activity.group === name).map(activityOf),
    tags: new Map(Object.entries(tags).map(([key, value]) => [key, { value, propagateAtLaunch: true }])),
    suspended: new Map(suspended.map((process) => [process, "User suspended"])),
    min,
    max,
    desired,
    subnetIds: of.map((zone) => `subnet-${zone.at(-1)}`),
    launchTemplate: template,
  };
  return group as unknown as Group;
}

function activityOf(
  { id, group, status, description, cause, statusMessage, startedAtMs, endedAtMs }: ToldActivity,
  index: number,
): Activity {
  return {
    id,
    sequence: index,
    groupName: group,
    startedAt: new Date(startedAtMs),
    cause,
    details: "",
    description,
    status: status as Activity["status"],
    statusMessage,
    progress: 100,
    endedAt: endedAtMs === undefined ? undefined : new Date(endedAtMs),
  };
}
