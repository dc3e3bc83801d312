import type { Status } from "../../runner/campaigns/index.ts";
import { advice } from "../../runner/core/index.ts";
import { holdText, joined, separate, type Hold } from "../../runner/recovery/index.ts";
import type { HoldInForce } from "../platform/locks.ts";

type ShownHold = NonNullable<Status["holds"]>[number];

/** Each hold that others can't see is listed by itself. */
export function shownHolds(holds: readonly HoldInForce[]): ShownHold[] {
  return holds.flatMap(({ store, hold, onlyHere }) => {
    const here = separate(onlyHere?.hold);
    const rest = joined(separate(hold).filter((one) => !here.some((other) => isSameHold(one, other))));
    return [
      ...here.map((one) => ({ ...one, where: onlyHere!.where, isOnlyHere: true as const })),
      ...(rest ? [{ ...rest, where: store.where }] : []),
    ];
  });
}

const isSameHold = (one: Hold, other: Hold): boolean => one.by === other.by && one.since === other.since;

export function onlyHereText(hold: ShownHold): string {
  return `${holdText(hold)} only exists on this machine, so others can still start drills; to hold them too: ${advice("stop --hold", hold.reason)}`;
}
