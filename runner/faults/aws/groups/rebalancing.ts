// A group that has refilled in its other zones terminates machines there once it has the lost zone back.
import type { Damage, Group } from "../../../core/index.ts";
import type { PlanContext } from "../../../kinds/index.ts";
import { endedByRebalancing } from "../../../platform/index.ts";
import { volumesLostToo } from "../instances/data-volumes.ts";
import { lostDisks } from "../../../core/index.ts";

/** The disks that those machines would take with them. The guard checks that the machines themselves may be hit. */
export async function lostByRebalancing(
  groups: readonly Omit<Group, "roles">[],
  lostZones: readonly string[],
  { world, signal }: PlanContext,
): Promise<{ damage: Damage[]; objections: string[] }> {
  const groupOf = new Map(
    groups.flatMap((group) => endedByRebalancing(group, lostZones).map((id) => [id, group.name])),
  );
  // The inventory lacks the machines that a selection leaves out.
  const found = await (await world.ec2()).instances({ ids: [...groupOf.keys()], ...(signal && { signal }) });
  const machines = found.map((one) => ({ ...one, group: groupOf.get(one.id) }));
  const afterwards = "when its group rebalances afterwards";
  return {
    damage: lostDisks(machines).map(({ loss, says }) => ({ loss, says: `${says} ${afterwards}` })),
    objections: volumesLostToo(machines, world.environment).map(
      (why) => `${afterwards}, Auto Scaling may terminate ${why}`,
    ),
  };
}
