import type { Select } from "../../scenarios/select.ts";
import { matchesPattern, matchesPatterns, shortName, type Group } from "../core/index.ts";

/** The Auto Scaling Groups that match a selection, sorted by name, before `pick`. Zones must already be resolved. */
export function matchGroups<T extends Group>(groups: readonly T[], select: Select): T[] {
  return groups
    .filter((group) => matches(group, select))
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
}

function matches({ name, roles, tags, zones }: Group, select: Select): boolean {
  if (select.role !== undefined && !roles.includes(select.role)) return false;
  if (typeof select.zone === "string" && !zones.includes(select.zone)) return false;
  if (typeof select.notZone === "string" && zones.includes(select.notZone)) return false;
  if (select.tags !== undefined && !matchesPatterns(tags, select.tags)) return false;
  return (
    select.names === undefined ||
    select.names.some((wanted) => matchesPattern(name, wanted) || wanted === shortName(name))
  );
}
