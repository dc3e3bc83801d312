import { copyOfAccess } from "./access.ts";
import { copyOfBalancing } from "./load-balancing/state.ts";
import type { Group, State } from "./state.ts";
import { copyOfWaf } from "./waf/state.ts";

/** A copy of the state that later changes don't affect. What is never changed in place is shared. */
export function copyOf(state: State): State {
  return {
    vpc: tagged(state.vpc),
    peers: state.peers.map(tagged),
    subnets: each(state.subnets, tagged),
    networkAcls: each(state.networkAcls, tagged),
    aclAssociations: new Map(state.aclAssociations),
    securityGroups: each(state.securityGroups, tagged),
    instances: each(state.instances, tagged),
    interfaces: new Map(state.interfaces),
    volumes: each(state.volumes, (volume) => ({
      ...tagged(volume),
      attachment: volume.attachment && { ...volume.attachment },
    })),
    launchTemplates: each(state.launchTemplates, tagged),
    groups: each(state.groups, copyOfGroup),
    balancing: copyOfBalancing(state.balancing),
    waf: copyOfWaf(state.waf),
    access: copyOfAccess(state.access),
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
