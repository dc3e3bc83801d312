import type { GroupMember, Inventory, PlannedFault, Target } from "../core/index.ts";
import { membersThere, unitsOf } from "../platform/index.ts";

/** How much of one Auto Scaling Group would be down: what is not in service now, and what is to be taken. */
export interface GroupSum {
  readonly group: string;
  /** Whether its instances have weights; if so, all figures are in capacity units. */
  readonly isWeighted: boolean;
  readonly size: number;
  /** Not in service now, or hit before by this drill; those to be taken are not counted twice. */
  readonly down: number;
  readonly taken: number;
}

/** The sums, and the machines and groups for which none can be worked out. */
export interface GroupSums {
  readonly sums: readonly GroupSum[];
  readonly unknown: readonly string[];
}

/**
 * The sum for each group that these faults hit. A rolling fault takes one instance of a group at a time.
 *
 * @param hit what was broken before: a group may not have noticed yet
 */
export function groupSums(
  faults: readonly PlannedFault[],
  hit: readonly PlannedFault[],
  inventory: Inventory,
): GroupSums {
  const unknown: string[] = [];
  const taken = new Map<string, Set<string>>();
  for (const { targets, rolling } of faults) {
    const seen = new Set<string>();
    for (const target of targets) {
      if (target.kind !== "instance") continue;
      const instance = inventory.instances.find(({ id }) => id === target.id);
      const group = instance?.group ?? target.group;
      if (!instance) unknown.push(target.name);
      if (group === undefined || (rolling && seen.has(group))) continue;
      seen.add(group);
      taken.set(group, (taken.get(group) ?? new Set()).add(target.id));
    }
  }
  const before = new Set(hit.flatMap(({ targets }) => targets.map(({ id }) => id)));
  const sums = [...taken].flatMap(([name, ids]): GroupSum[] => {
    const sum = groupSum(name, ids, before, inventory);
    if (!sum) unknown.push(`group ${name}`);
    return sum ? [sum] : [];
  });
  return { sums, unknown: [...new Set(unknown)] };
}

function groupSum(
  name: string,
  ids: ReadonlySet<Target["id"]>,
  before: ReadonlySet<string>,
  inventory: Inventory,
): GroupSum | undefined {
  const group = inventory.groups.find((one) => one.name === name);
  if (!group) return undefined;
  const { members } = group;
  const standing = membersThere(group, inventory, before);
  const size = Math.max(group.desired, unitsOf(members));
  const heaviest = Math.max(1, ...members.map(({ weight = 1 }) => weight));
  const taken = [...ids].flatMap((id): Pick<GroupMember, "weight">[] => {
    const member = members.find(({ instanceId }) => instanceId === id);
    // The group may not report the instance or its weight yet.
    return member ? standing.filter((one) => one === member) : [{ weight: heaviest }];
  });
  return {
    group: name,
    isWeighted: members.some(({ weight }) => weight !== undefined),
    size,
    down: size - unitsOf(standing),
    taken: unitsOf(taken),
  };
}

/** Whether more than this share of the group would be down. */
export function passesShare({ size, down, taken }: GroupSum, share: `${number}%`): boolean {
  return (down + taken) * 100 > Number.parseFloat(share) * size;
}
