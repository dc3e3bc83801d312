import { copyOfAccess } from "./access.ts";
import { copyOfBalancing } from "./load-balancing/state.ts";
import type { Group, State } from "./state.ts";
import { copyOfWaf } from "./waf/state.ts";

/** A copy of the state that later changes don't affect. What is never changed in place is shared. */
export function copyOf(state: State): State {
  const {
    vpc,
    peers,
    subnets,
    networkAcls,
    aclAssociations,
    securityGroups,
    instances,
    interfaces,
    volumes,
    launchTemplates,
    groups,
    balancing,
    waf,
    access,
  } = state;
  return {
    vpc: tagged(vpc),
    peers: peers.map(tagged),
    subnets: each(subnets, tagged),
    networkAcls: each(networkAcls, tagged),
    aclAssociations: new Map(aclAssociations),
    securityGroups: each(securityGroups, tagged),
    instances: each(instances, tagged),
    interfaces: new Map(interfaces),
    volumes: each(volumes, (volume) => ({
      ...tagged(volume),
      attachment: volume.attachment && { ...volume.attachment },
    })),
    launchTemplates: each(launchTemplates, (template) => ({ ...tagged(template), versions: [...template.versions] })),
    groups: each(groups, copyOfGroup),
    balancing: copyOfBalancing(balancing),
    waf: copyOfWaf(waf),
    access: copyOfAccess(access),
  };
}

function copyOfGroup(group: Group): Group {
  return {
    ...group,
    members: each(group.members, (member) => ({ ...member })),
    activities: group.activities.map((activity) => (activity.endedAt === undefined ? { ...activity } : activity)),
    tags: new Map(group.tags),
    suspended: new Map(group.suspended),
  };
}

const each = <Thing>(things: ReadonlyMap<string, Thing>, copy: (thing: Thing) => Thing): Map<string, Thing> =>
  new Map([...things].map(([id, thing]) => [id, copy(thing)]));

const tagged = <Thing extends { readonly tags: Map<string, string> }>(thing: Thing): Thing => ({
  ...thing,
  tags: new Map(thing.tags),
});
