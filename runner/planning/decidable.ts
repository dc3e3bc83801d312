/** The SLOs that their probes could never decide, or never confirm. */
import { formatDuration } from "../../scenarios/duration.ts";
import { runsOnce } from "../../scenarios/once.ts";
import type { Scenario, Slo } from "../../scenarios/schema.ts";
import { breaksNothing } from "../core/index.ts";
import type { Kinds } from "../kinds/index.ts";

/** @param whyNot why the SLO's probe can't decide it, with the remedy */
export function undecidableRefusals(slos: readonly Slo[], whyNot: (slo: Slo) => string | undefined): string[] {
  return slos.flatMap((slo) => {
    const why = whyNot(slo);
    return why === undefined ? [] : `SLO "${slo.name}" could never be decided, as probe ${slo.probe} ${why}`;
  });
}

/** As far as the probes' settings show. A run asks its open probes again before the first fault. */
export function undecidableAsWritten(scenario: Scenario, kinds: Kinds): string[] {
  const undecidable = undecidableRefusals(scenario.slos, (slo) => {
    const spec = scenario.probes[slo.probe];
    return spec && kinds.probes[spec.kind]?.cannotDecide?.(spec, slo);
  });
  return [...undecidable, ...(breaksNothing(scenario) ? [] : tooCoarse(scenario, kinds))];
}

/** A measurement injects nothing, and its command has to run anyway, so it is only warned. */
export function coarseWarnings(scenario: Scenario, kinds: Kinds): string[] {
  return breaksNothing(scenario) ? tooCoarse(scenario, kinds) : [];
}

/** An outage of up to two intervals can hide between checks. */
function tooCoarse({ slos, probes }: Scenario, kinds: Kinds): string[] {
  return slos.flatMap(({ name, probe, longestOutage }) => {
    const spec = probes[probe];
    const kind = spec && kinds.probes[spec.kind];
    // A probe with a rate sends several requests in each interval.
    if (longestOutage === undefined || !kind || runsOnce(spec) || "rate" in spec || spec["readBack"]) return [];
    const everyMs = spec.every ?? kind.defaults.everyMs;
    return 2 * everyMs > longestOutage
      ? `SLO "${name}" could never hold: probe ${probe} checks every ${formatDuration(everyMs)}, so it could miss an outage of ${formatDuration(longestOutage)}; lower its "every" to half of that, or raise longestOutage to ${formatDuration(2 * everyMs)}`
      : [];
  });
}
