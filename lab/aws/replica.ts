import { platformKey } from "../names.ts";
import { copyOfAccess } from "./access.ts";
import type { Caller, Cloud } from "./cloud.ts";

import type { Group, State } from "./state.ts";
import { copyOfWaf } from "./waf/state.ts";

export interface Lag {
  readonly statesMs: number;
  /** Filters by a tag, and tags themselves, take longer than the rest. */
  readonly tagsMs: number;
}

/**
 * AWS is eventually consistent: describe calls read the state of a moment ago, while changes work on the current one.
 */
export interface Replica {
  seenBy(action: string, caller: Caller): Cloud;
  /** Call before a change, so that the old state stays visible for a while. */
  beforeChange(): void;
  /** From now on the usual lag applies; before, only a sabotage causes one. */
  begin(): void;
  catchUp(): void;
}

interface Past {
  readonly at: number;
  readonly state: State;
}

/** How often changes are noticed that happen without a call, such as an instance that starts running. */
const lookEveryMs = 100;
/** A long lag is kept in this many steps. */
const mostSteps = 50;

export function createReplica(cloud: Cloud, usual: Lag | undefined): Replica {
  let past: Past[] = [];
  let begun = false;

  const lag = (): Lag => {
    const { statesMs, tagsMs } = (begun && usual) || { statesMs: 0, tagsMs: 0 };
    const staleMs = cloud.sabotage.isOn("api-stale") ? cloud.sabotage.amount("api-stale") : 0;
    return { statesMs: Math.max(statesMs, staleMs), tagsMs: Math.max(tagsMs, staleMs) };
  };

  function remember(leastMs: number): void {
    const { tagsMs } = lag();
    if (tagsMs === 0) return void (past = []);
    const now = performance.now();
    if (now - (past.at(-1)?.at ?? -Infinity) < leastMs) return;
    past.push({ at: now, state: copyOf(cloud.state) });
    // The newest snapshot that is old enough is the visible one; older ones are dropped.
    past = past.slice(
      Math.max(
        0,
        past.findLastIndex(({ at }) => now - at >= tagsMs),
      ),
    );
  }

  /** Falls back to the first snapshot if none is old enough. */
  const asOf = (ageMs: number): State => {
    if (ageMs === 0) return cloud.state;
    const now = performance.now();
    return (past.findLast(({ at }) => now - at >= ageMs) ?? past[0])?.state ?? cloud.state;
  };

  cloud.timers.every(lookEveryMs, () => remember(Math.max(lookEveryMs / 2, lag().tagsMs / mostSteps)));
  return {
    seenBy(action, caller) {
      const { statesMs, tagsMs } = lag();
      // The platform's own machines see no lag.
      if (tagsMs === 0 || caller.userId === platformKey || !action.startsWith("Describe")) return cloud;
      const tagged = asOf(tagsMs);
      return { ...cloud, state: action === "DescribeTags" ? tagged : withTagsOf(asOf(statesMs), tagged) };
    },
    beforeChange: () => remember(0),
    begin: () => void (begun = true),
    catchUp: () => void (past = []),
  };
}

/** Tags that came with a thing are shown with it, although no filter finds them yet. */
function withTagsOf(state: State, tagged: State): State {
  const retag = <Thing extends { readonly tags: ReadonlyMap<string, unknown> }>(
    things: Map<string, Thing>,
    before: ReadonlyMap<string, Thing>,
  ) => new Map([...things].map(([id, thing]) => [id, { ...thing, tags: before.get(id)?.tags ?? unfound(thing.tags) }]));
  return {
    ...state,
    instances: retag(state.instances, tagged.instances),
    volumes: retag(state.volumes, tagged.volumes),
    networkAcls: retag(state.networkAcls, tagged.networkAcls),
    securityGroups: retag(state.securityGroups, tagged.securityGroups),
    launchTemplates: retag(state.launchTemplates, tagged.launchTemplates),
    subnets: retag(state.subnets, tagged.subnets),
    groups: retag(state.groups, tagged.groups),
  };
}

const newTags = new WeakSet<object>();

function unfound(tags: ReadonlyMap<string, unknown>): ReadonlyMap<string, unknown> {
  const copy = new Map(tags);
  newTags.add(copy);
  return copy;
}

export const findable = <Value>(tags: ReadonlyMap<string, Value>): ReadonlyMap<string, Value> =>
  newTags.has(tags) ? new Map() : tags;

function copyOf(state: State): State {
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
    balancing: structuredClone(state.balancing),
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
