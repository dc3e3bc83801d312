import { listedInProse } from "../../runner/core/counts.ts";
import type { Concern } from "../../runner/forecast/index.ts";

/** Why each drill of a gate runs for a change, or doesn't. Drills with the same reason share a line. */
export function concernNotes(ids: readonly string[], concerns: readonly (Concern | undefined)[]): string[] {
  return [...Map.groupBy(ids, (_, index) => reasonText(concerns[index]))].map(
    ([reason, same]) => `${listedInProse(same, Infinity)}: ${reason}`,
  );
}

function reasonText(concern: Concern | undefined): string {
  if (!concern) return "not concerned by the change";
  switch (concern.reason) {
    case "targets":
      return `selected because ${concern.address} changes`;
    case "linked":
      return `selected because ${concern.address} changes, and is linked to ${concern.linked}`;
    case "may-reach":
      return `selected because ${concern.address} changes, and may be involved`;
    case "unbounded":
      return `selected because ${concern.address} changes, which may affect anything`;
    case "undrilled":
      return `selected because ${concern.address} changes, and no drill is known to target it`;
    case "unknown-targets":
      return "selected because the targets can't be told in advance";
    default:
      return "selected because the input shows no difference, as if it was made after the apply";
  }
}
