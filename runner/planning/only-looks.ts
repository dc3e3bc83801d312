import type { Scenario } from "../../scenarios/schema.ts";
import type { Kinds } from "../kinds/index.ts";

/** What a drill's probes do beyond reading, one phrase each: `probe pay sends POST requests`. */
export function changesByProbes({ probes }: Pick<Scenario, "probes">, kinds: Kinds): string[] {
  return Object.entries(probes).flatMap(([name, spec]) => {
    const change = kinds.probes[spec.kind]?.changes?.(spec);
    return change === undefined ? [] : [`probe ${name} ${change}`];
  });
}

/**
 * A drill that only measures needs no confirmation, and protection, hours and approvals don't apply to it. A load
 * counts as breaking.
 *
 * @param probeChanges from {@link changesByProbes}
 */
export function onlyLooks({ faults, load }: Scenario, probeChanges: readonly string[]): boolean {
  return faults.length === 0 && load === undefined && probeChanges.length === 0;
}
