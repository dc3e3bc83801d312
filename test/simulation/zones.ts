import type { FakeGroup, FakeInstance } from "../runner/faults/aws/fake-account.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";

/** How a group that spans zones is set up. */
export interface ZoneSettings {
  readonly group?: Partial<FakeGroup>;
  /** Mixed instances: the capacity units of each member. */
  readonly weight?: number;
  readonly isSpot?: true;
  /** How long a lifecycle hook keeps each new member in Pending:Wait. */
  readonly hookMs?: number;
  /** It refills from its warm pool, even in a zone that it no longer has. */
  readonly drawsWarmInstances?: true;
  /** An instance refresh is waiting to replace what doesn't match the group's settings. */
  readonly isRefreshing?: true;
}

/** How long a group takes to act on an imbalance. */
export const rebalanceMs = 20_000;

export function spanZones(aws: FakeAws, group: FakeGroup, { group: own, weight, isSpot }: ZoneSettings): FakeGroup {
  Object.assign(group, structuredClone(own), { tags: { ...group.tags, ...own?.tags } });
  if (isSpot) for (const { instanceId } of group.members) aws.instances.get(instanceId)!.isSpot = true;
  if (weight === undefined) return group;
  const desired = group.desired * weight;
  const members = group.members.map((member) => ({ ...member, weight }));
  return Object.assign(group, { desired, max: desired, members, launchTemplate: undefined });
}

/** The zone of the first machine with this name. A group is balanced when each of its machines is there. */
export function homeZone({ name }: FakeInstance, aws: FakeAws): string {
  return [...aws.instances.values()].find((one) => one.name === name)!.zone;
}

/** Where a machine's successor is launched: at home, or else in the group's emptiest zone. */
export function launchZone(group: FakeGroup, before: FakeInstance, aws: FakeAws): string {
  const home = homeZone(before, aws);
  const load = (zone: string): number => group.members.filter((member) => member.zone === zone).length;
  return group.zones.includes(home) ? home : group.zones.toSorted((a, b) => load(a) - load(b))[0]!;
}

/** The next member that a group would move: out of a zone that it has lost, or back into one that it has regained. */
export function nextToMove(
  group: FakeGroup,
  aws: FakeAws,
  { isRefreshing }: ZoneSettings = {},
): FakeInstance | undefined {
  const movers = ["AZRebalance", ...(isRefreshing ? ["InstanceRefresh"] : [])];
  if (group.suspended.includes("Launch") || movers.every((process) => group.suspended.includes(process)))
    return undefined;
  return group.members
    .filter(({ lifecycle }) => lifecycle === "InService")
    .flatMap(({ instanceId }) => aws.instances.get(instanceId) ?? [])
    .find((machine) => {
      if (machine.state !== "running") return false;
      const home = homeZone(machine, aws);
      return !group.zones.includes(machine.zone) || (machine.zone !== home && group.zones.includes(home));
    });
}
