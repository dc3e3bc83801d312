import { z } from "zod";
import type { ProbeSpec } from "../../../../scenarios/schema.ts";
import { NothingSelected, type Group } from "../../../core/index.ts";
import { matchGroups, type Resolution, type ResolveContext } from "../../../kinds/index.ts";

export const hitGroupsSchema = z.strictObject({
  only: z
    .enum(["hit", "hit-multi-zone", "hit-rebalancing"])
    .optional()
    .describe(
      "`hit` watches only the selected groups in which a machine is hit. `hit-multi-zone` also requires that the group has several zones. `hit-rebalancing` further requires that AZRebalance isn't suspended, and that no member is protected from scale-in",
    ),
});
export type HitGroups = z.output<typeof hitGroupsSchema>;

const filters: Record<NonNullable<HitGroups["only"]>, readonly [noun: string, matches: (group: Group) => boolean]> = {
  hit: ["group", () => true],
  "hit-multi-zone": ["group with several zones", ({ zones }) => zones.length > 1],
  "hit-rebalancing": [
    "group that rebalances its zones",
    ({ zones, suspended, members, prefersReservations }) =>
      zones.length > 1 &&
      !prefersReservations &&
      !suspended.includes("AZRebalance") &&
      !members.some(({ isProtected }) => isProtected),
  ],
};

/** Turns `only` into the names of groups. */
export async function resolveHitGroups(
  spec: ProbeSpec & HitGroups,
  { hit, inventory }: ResolveContext,
): Promise<Resolution> {
  const { only, select = {} } = spec;
  if (only === undefined) return { spec };
  const [noun, matches] = filters[only];
  const names = matchGroups(inventory.groups, select)
    .filter((one) => matches(one) && hit.some(({ group }) => group === one.name))
    .map(({ name }) => name);
  if (names.length === 0) throw new NothingSelected(`no ${noun} loses a machine`);
  return { spec: { ...spec, select: { ...select, names } } };
}
