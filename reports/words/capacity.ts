import { measuredTime } from "../../runner/core/counts.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";

type Capacity = NonNullable<JudgedRun["capacity"]>[number];

export const capacityTitle = "Capacity of each group";
export const capacityHeads = ["group", "below capacity for", "before", "at worst", "at the end", "outcome"] as const;

/** Worst first. */
const outcomes: Readonly<Record<Capacity["state"], (group: Capacity) => string>> = {
  short: ({ desired }) => `still below its desired capacity of ${desired}`,
  "rebalancing-suspended": () => "stays uneven: AZRebalance is suspended",
  "not-rebalanced": () => "the run ended before it rebalanced",
  balanced: () => "spread over its zones again",
  full: () => "at full capacity again",
};

interface CapacityTable {
  readonly caption: string;
  readonly zones: readonly string[];
  readonly rows: readonly { readonly group: Capacity; readonly cells: readonly string[] }[];
}

/** A row for each group, worst first; undefined if no group's capacity changed. */
export function capacityTable({ capacity = [] }: Pick<JudgedRun, "capacity">): CapacityTable | undefined {
  if (capacity.length === 0) return undefined;
  const zones = [
    ...new Set(capacity.flatMap(({ before, worst, end }) => Object.keys({ ...before, ...worst, ...end }))),
  ].sort();
  const rank = ({ state }: Capacity): number => Object.keys(outcomes).indexOf(state);
  const cellsOf = (group: Capacity): string[] => [
    `${group.group}${group.weighted ? " (capacity units)" : ""}`,
    group.short ? measuredTime(group.short) : "not seen",
    ...[group.before, group.worst, group.end].map((spread) => zones.map((zone) => spread[zone] ?? "–").join(" / ")),
    outcomes[group.state](group),
  ];
  return {
    caption: `Instances in service in ${zones.join(" / ")}, as AWS reported them.`,
    zones,
    rows: capacity.toSorted((a, b) => rank(a) - rank(b)).map((group) => ({ group, cells: cellsOf(group) })),
  };
}
