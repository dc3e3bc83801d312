import { formatDuration } from "../../scenarios/duration.ts";
import type { Scenario, Slo } from "../../scenarios/schema.ts";
import type { Expectation, Inventory, Plan } from "../core/index.ts";
import type { Foresight, Kinds, Prospect } from "../kinds/index.ts";
import { withZones } from "./plan.ts";

/** Shorter outages are too brief for a plan to predict. */
const momentMs = 1_000;

/** What follows from a plan for the drill's SLOs, as far as its probes can tell. Pure. */
export function foresee(
  scenario: Scenario,
  kinds: Kinds,
  { plan, inventory }: { readonly plan: Plan; readonly inventory: Inventory },
): Expectation[] {
  // Several faults may hit the same target.
  const hit = [
    ...new Map(
      plan.faults.flatMap(({ targets }) => targets).map((target) => [`${target.kind} ${target.id}`, target]),
    ).values(),
  ];
  const killed = plan.faults.flatMap(({ undo, targets }) =>
    undo === null ? targets.filter(({ survives }) => survives !== true) : [],
  );
  const foresight: Foresight = { inventory, hit, killed, quorum: plan.quorum };
  return scenario.slos.flatMap((slo) => {
    const spec = scenario.probes[slo.probe];
    const prospect = spec && kinds.probes[spec.kind]?.foresee?.({ ...spec, ...withZones(spec, plan.zones) }, foresight);
    return prospect
      ? expectationOf(slo, {
          ...prospect,
          says: `${prospect.says}${prospect.down === "no" ? "" : lasting(scenario, killed.length > 0)}`,
        })
      : [];
  });
}

/** The duration, if the drill determines it: a killed target stays down until the platform replaces it. */
function lasting({ faults }: Scenario, isKilled: boolean): string {
  const longestMs = Math.max(...faults.map((fault) => fault.for ?? Infinity));
  return isKilled || longestMs === Infinity ? "" : `, for ${formatDuration(longestMs)}`;
}

function expectationOf(slo: Slo, { down, says }: Prospect): Expectation[] {
  const { name, always, longestOutage, recoversWithin, availability } = slo;
  const timed = longestOutage !== undefined ? "longest outage" : recoversWithin !== undefined ? "recovery" : undefined;
  if (timed === undefined && !always && availability === undefined) return [];
  const base = { slo: name, runs: 0 };
  if (down === "no")
    return [
      { ...base, verdict: "held", ...(timed ? { times: [{ of: timed, minMs: 0, maxMs: momentMs }] } : {}), says },
    ];
  return [{ ...base, ...(down === "yes" && always ? { verdict: "broken" as const } : {}), says }];
}
