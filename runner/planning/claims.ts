// A resource carries the ownership tags of one fault at a time, so a second fault would be refused in mid-drill.
import type { Scenario } from "../../scenarios/schema.ts";
import { isKill, overlapsOf, shortName, slotsOf, type Plan, type PlannedFault, type Refusal } from "../core/index.ts";
import { claimedBy, type Kinds } from "../kinds/index.ts";

export function claimsOf({ kind, undo }: PlannedFault, kinds: Kinds): readonly string[] {
  return claimedBy(kinds.faults[kind], undo);
}

/** The name of something that both faults claim; undefined if there is nothing. */
export function sharedClaim(one: PlannedFault, other: PlannedFault, kinds: Kinds): string | undefined {
  const theirs = new Set(claimsOf(other, kinds));
  const shared = claimsOf(one, kinds).find((id) => theirs.has(id));
  return shared && (one.targets.find(({ id }) => id === shared)?.name ?? shortName(shared));
}

export function claimRefusals(scenario: Scenario, plan: Plan, kinds: Kinds): Refusal[] {
  // The slot of a kill has no end.
  const slots = slotsOf(scenario, plan).filter(({ fault }) => !isKill(fault));
  return slots.flatMap((slot, index) =>
    overlapsOf(slot, slots.slice(0, index)).flatMap(({ other }) => {
      const shared = sharedClaim(slot.fault, other.fault, kinds);
      if (shared === undefined) return [];
      const message = `fault ${other.spec.id} changes ${shared} at the same time; let one begin after the other has ended, or select something else`;
      return { code: "other", subject: { kind: "fault", id: slot.spec.id }, message };
    }),
  );
}
