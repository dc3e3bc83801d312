import { measuredTime } from "../../runner/core/counts.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { Table } from "../tables/table.ts";

type Capacity = NonNullable<JudgedRun["capacity"]>[number];

/** Worst first. */
const outcomes: Readonly<Record<Capacity["state"], (group: Capacity) => string>> = {
  short: ({ desired }) => `still below its desired capacity of ${desired}`,
  "rebalancing-suspended": () => "stays uneven: AZRebalance is suspended",
  "not-rebalanced": () => "the run ended before it rebalanced",
  balanced: () => "spread over its zones again",
  full: () => "at full capacity again",
};

/** A row for each group whose capacity changed, worst first. A page draws `groups` by `zones` in the same order. */
export function capacityTable({ capacity = [] }: JudgedRun): Table & { groups: Capacity[]; zones: string[] } {
  const zones = [
    ...new Set(capacity.flatMap(({ before, worst, end }) => Object.keys({ ...before, ...worst, ...end }))),
  ].sort();
  const byZone = (spread: Capacity["before"]): string => zones.map((zone) => spread[zone] ?? "–").join(" / ");
  const rank = ({ state }: Capacity): number => Object.keys(outcomes).indexOf(state);
  const groups = capacity.toSorted((a, b) => rank(a) - rank(b));
  const rows = groups.map((group) => ({
    group: `${group.group}${group.weighted ? " (capacity units)" : ""}`,
    "below capacity for": group.short ? measuredTime(group.short) : "not seen",
    before: byZone(group.before),
    "at worst": byZone(group.worst),
    "at the end": byZone(group.end),
    outcome: outcomes[group.state](group),
  }));
  const notes = rows.length > 0 ? [`Instances in service in ${zones.join(" / ")}, as AWS reported them.`] : [];
  return { title: "Capacity of each group", rows, notes, groups, zones };
}
