import type { Group, GroupMember, Inventory } from "../core/index.ts";

/**
 * The members of a group that really exist. The group's own list isn't enough: it includes dead instances for a while.
 *
 * @param gone the ids of instances that are known to be going, or gone
 */
export function membersThere(
  { members }: Pick<Group, "members">,
  { instances }: Pick<Inventory, "instances">,
  gone: ReadonlySet<string> = new Set(),
): GroupMember[] {
  const running = new Set(instances.flatMap(({ id, state }) => (state === "running" ? [id] : [])));
  return members.filter(
    ({ instanceId, lifecycle, healthy }) =>
      lifecycle === "InService" && healthy && running.has(instanceId) && !gone.has(instanceId),
  );
}

/** How much of a group's desired capacity members make up: where instances have weights, it counts units of those. */
export function unitsOf(members: readonly Pick<GroupMember, "weight">[]): number {
  return members.reduce((units, { weight = 1 }) => units + weight, 0);
}
