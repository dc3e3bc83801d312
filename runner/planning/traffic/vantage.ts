import type { Scenario } from "../../../scenarios/schema.ts";
import type { Plan, PlannedFault } from "../../core/index.ts";
import type { Standing } from "../../kinds/index.ts";
import { withZones } from "../plan.ts";

/**
 * Probes that run on something the faults hit, and so also measure their own outage. Only a warning, since a drill may
 * intend it.
 */
export function vantageWarnings(
  { probes }: Pick<Scenario, "probes">,
  { faults, zones }: Pick<Plan, "faults" | "zones">,
): string[] {
  const targets = faults.flatMap((fault) => fault.targets);
  return Object.entries(probes).flatMap(([name, spec]) => {
    const { from, via } = spec as Standing;
    const { select } = withZones(spec, zones);
    const zone =
      typeof from === "object" && "zone" in from
        ? from.zone
        : via === "node-local" && typeof select?.zone === "string"
          ? select.zone
          : undefined;
    const nodes = [
      ...(typeof from === "object" && "node" in from ? [from.node] : []),
      ...(via === "node-local" ? (select?.names ?? []) : []),
    ];
    const hit = targets.find(
      (target) =>
        (zone !== undefined && target.zone === zone) || nodes.includes(nodeOf(target)) || nodes.includes(target.id),
    );
    if (!hit) return [];
    const where = zone !== undefined && hit.zone === zone ? `in zone ${zone}` : `on node ${nodeOf(hit)}`;
    return [
      `probe ${name} runs ${where}, where ${hit.name} is to be hit: it will also measure what happens to itself; run it outside, or ignore this if intended`,
    ];
  });
}

function nodeOf({ kind, node, name }: PlannedFault["targets"][number]): string {
  return node ?? (kind === "node" ? name : "");
}
