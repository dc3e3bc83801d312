import type { Cloud } from "./cloud.ts";
import { balancingSettings } from "./load-balancing/state.ts";
import type { Group, Instance, Volume } from "./state.ts";
import { wafSettings } from "./waf/state.ts";

export type Json = string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json };

export function snapshot(cloud: Cloud): Json {
  return toJson(cloud.state);
}

function toJson(value: unknown): Json {
  if (value === null || value === undefined) return null;
  if (typeof value === "string" || typeof value === "number" || typeof value === "boolean") return value;
  if (value instanceof Date) return value.toISOString();
  if (value instanceof Promise) return null;
  if (value instanceof Map) return fromEntries([...value].map(([key, entry]) => [String(key), entry]));
  if (Array.isArray(value)) return value.map(toJson);
  return fromEntries(Object.entries(value).filter(([, entry]) => entry !== undefined && !(entry instanceof Promise)));
}

function fromEntries(entries: readonly (readonly [string, unknown])[]): Json {
  const sorted = [...entries].sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(sorted.map(([key, entry]) => [key, toJson(entry)]));
}

/**
 * The state without what changes when a group replaces an instance: instances are named by what they are, and history
 * is left out. It holds everything that a drill must leave unchanged, and compares as text.
 */
export function normalForm(cloud: Cloud): Json {
  const { subnets, aclAssociations, instances, interfaces, volumes, groups, balancing, waf, ...rest } = cloud.state;
  return toJson({
    ...rest,
    subnets: [...subnets.values()].map(({ lastHost: _lastHost, ...subnet }) => ({
      ...subnet,
      networkAcl: aclAssociations.get(subnet.id)?.aclId,
    })),
    instances: [...instances.values()]
      .filter((instance) => instance.state !== "terminated")
      .map(instanceForm)
      .sort(byText),
    interfaces: [...interfaces.values()],
    volumes: [...volumes.values()].map((volume) => volumeForm(volume, instances)),
    groups: [...groups.values()].map(groupForm),
    balancing: balancingSettings(balancing),
    waf: wafSettings(waf),
    held: { borders: [...cloud.held.borders.keys()], groups: cloud.held.groups.size },
  });
}

const lasting = [
  "zone",
  "subnetId",
  "imageId",
  "instanceType",
  "disableApiTermination",
  "disableApiStop",
  "securityGroupIds",
  "state",
  "booted",
  "tags",
] as const;

const instanceForm = (instance: Instance): object => Object.fromEntries(lasting.map((key) => [key, instance[key]]));

function volumeForm(volume: Volume, instances: ReadonlyMap<string, Instance>) {
  const { createdAt: _createdAt, sequence: _sequence, attachment, ...rest } = volume;
  if (attachment === undefined) return rest;
  const { device, state, deleteOnTermination } = attachment;
  const holder = instances.get(attachment.instanceId)?.tags.get("Name") ?? "an instance without a name";
  return { ...rest, attachment: { holder, device, state, deleteOnTermination } };
}

function groupForm(group: Group) {
  const members = [...group.members.values()].map(({ zone, lifecycle, health, launchTemplate }) => ({
    zone,
    lifecycle,
    health,
    launchTemplate,
  }));
  const {
    activities: _activities,
    pendingCauses: _pendingCauses,
    launchFailures: _launchFailures,
    nextLaunchAt: _nextLaunchAt,
    suspended,
    ...rest
  } = group;
  return { ...rest, members: members.sort(byText), suspended: [...suspended.keys()].sort() };
}

function byText(a: object, b: object): number {
  return JSON.stringify(toJson(a)) < JSON.stringify(toJson(b)) ? -1 : 1;
}
