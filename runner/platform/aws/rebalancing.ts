import type { Group } from "../../core/index.ts";

/**
 * The ids of the members that AZRebalance may terminate once a group has these zones back, after refilling in the
 * others. Its termination policy chooses among them. A balanced-only group doesn't refill elsewhere.
 */
export function endedByRebalancing(
  { members, suspended, isBalancedOnly }: Omit<Group, "roles">,
  lostZones: readonly string[],
): string[] {
  if (isBalancedOnly || suspended.includes("AZRebalance")) return [];
  return members
    .filter(
      ({ zone, lifecycle, isProtected }) =>
        /^(InService|Pending)/.test(lifecycle) && !isProtected && !lostZones.includes(zone),
    )
    .map(({ instanceId }) => instanceId);
}
