import type { Cloud } from "./cloud.ts";
import { networkFollows } from "./ec2/enforcement.ts";
import { vpcsOf } from "./ec2/vpc-lookup.ts";
import type { AclAssociation, NetworkAcl, SecurityGroup, Tags } from "./state.ts";

/** The rules of the network, and the tags of all that makes it up, as they were. */
export interface NetworkBaseline {
  readonly acls: ReadonlyMap<string, Pick<NetworkAcl, "entries">>;
  readonly associations: ReadonlyMap<string, AclAssociation>;
  readonly groups: ReadonlyMap<string, Pick<SecurityGroup, "ingress" | "egress">>;
  /** By the id of what has them. */
  readonly tags: ReadonlyMap<string, Tags>;
}

export function takeNetworkBaseline(cloud: Cloud): NetworkBaseline {
  const { networkAcls, aclAssociations, securityGroups } = cloud.state;
  return {
    acls: new Map([...networkAcls].map(([id, { entries }]) => [id, { entries }])),
    associations: new Map(aclAssociations),
    groups: new Map([...securityGroups].map(([id, { ingress, egress }]) => [id, { ingress, egress }])),
    tags: new Map(tagged(cloud).map(({ id, tags }) => [id, new Map(tags)])),
  };
}

/** Restores all of it, and each instance's launch-time security groups. What was added is removed. */
export function restoreNetwork(cloud: Cloud, baseline: NetworkBaseline): void {
  const { networkAcls, aclAssociations, securityGroups, instances, interfaces } = cloud.state;
  interfaces.clear();
  for (const [subnetId, { aclId }] of baseline.associations) {
    if (aclAssociations.get(subnetId)?.aclId !== aclId) {
      aclAssociations.set(subnetId, baseline.associations.get(subnetId)!);
    }
  }
  for (const instance of instances.values())
    instance.securityGroupIds = instance.firstSecurityGroupIds.filter((id) => baseline.groups.has(id));
  keepOnly(networkAcls, baseline.acls);
  keepOnly(securityGroups, baseline.groups);
  for (const { id, tags } of tagged(cloud)) {
    tags.clear();
    for (const [key, value] of baseline.tags.get(id) ?? []) tags.set(key, value);
  }
  cloud.held.borders.clear();
  cloud.held.groups.clear();
  networkFollows(cloud);
}

/**
 * What the baseline has is restored, and everything else is removed. What was deleted since stays deleted: its id is
 * lost.
 */
function keepOnly<Kept extends object>(now: Map<string, Kept>, then: ReadonlyMap<string, Partial<Kept>>): void {
  for (const [id, resource] of now) {
    const before = then.get(id);
    if (before === undefined) now.delete(id);
    else Object.assign(resource, before);
  }
}

function tagged(cloud: Cloud): { readonly id: string; readonly tags: Tags }[] {
  const { subnets, networkAcls, securityGroups } = cloud.state;
  return [...vpcsOf(cloud.state), ...subnets.values(), ...networkAcls.values(), ...securityGroups.values()];
}
