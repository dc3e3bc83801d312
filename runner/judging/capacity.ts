import { isDeepStrictEqual } from "node:util";
import { isBalanced, totalCapacity, zoneSkew, type Bar } from "../core/index.ts";
import type { EntryBodies } from "../journal/index.ts";
import type { GroupCapacity } from "./facts/capacity.ts";

type Reading = EntryBodies["capacity"];

/** What happened to each group whose capacity changed. AWS sees no change in one that was only cut off. */
export function judgeCapacity(all: readonly Reading[]): GroupCapacity[] {
  return [...Map.groupBy(all, ({ group }) => group)].flatMap(([group, readings]) => {
    const [first, last] = [readings[0]!, readings.at(-1)!];
    if (readings.every(({ zones }) => isDeepStrictEqual(zones, first.zones))) return [];
    const [worst] = readings.toSorted((a, b) => missing(b) - missing(a) || zoneSkew(b.zones) - zoneSkew(a.zones));
    return {
      group,
      desired: last.desired,
      ...(readings.some(({ maxWeight }) => maxWeight > 1) && { weighted: true as const }),
      before: first.zones,
      worst: worst!.zones,
      end: last.zones,
      short: timeShort(readings),
      state: stateOf(first, last),
    };
  });
}

function missing({ desired, zones }: Reading): number {
  return Math.max(0, desired - totalCapacity(zones));
}

function timeShort(readings: readonly Reading[]): Bar | null {
  if (!readings.some((reading) => missing(reading) > 0)) return null;
  const total = { min: 0, max: 0 };
  let since: Reading | undefined;
  for (const reading of readings) {
    if (missing(reading) > 0) since ??= reading;
    else if (since) {
      total.min += Math.max(0, reading.notYet - since.seen);
      total.max += reading.seen - since.notYet;
      since = undefined;
    }
  }
  return since ? { min: total.min + Math.max(0, readings.at(-1)!.notYet - since.seen), max: Infinity } : total;
}

function stateOf(first: Reading, last: Reading): GroupCapacity["state"] {
  if (missing(last) > 0) return "short";
  if (Object.keys(first.zones).length === 1) return "full";
  if (isBalanced(last.zones, first.zones, last.maxWeight)) return "balanced";
  if (last.prefersReservations) return "full";
  return last.rebalances ? "not-rebalanced" : "rebalancing-suspended";
}
