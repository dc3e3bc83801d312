import { toleranceOf } from "../../../scenarios/slo-forms.ts";
import type { Outage, SloFacts } from "../judged-run.ts";
import { measuredIn, type History, type ProbeHistory, type StreamHistory } from "../run-history.ts";
import { isCertain, notMeasured } from "./finding.ts";

/**
 * Other people don't wait for firedrill's baseline, so an outage in it may be the one that the run was started for. It
 * isn't measured, and so an SLO that it could have broken doesn't hold.
 */
export function adjustForEarlyOutage(facts: SloFacts, history: History, probe: ProbeHistory | undefined): SloFacts {
  if (history.rules < 4 || facts.verdict !== "held" || measuredIn(history)?.of !== "others") return facts;
  const { failedShare, outageMs: limitMs = 0 } = toleranceOf(facts.slo);
  // A share counts failed checks, so answers that were only late wouldn't have broken it during the measurement either.
  const ignoresLate = history.rules >= 5 && failedShare !== undefined;
  const couldBreak = ({ length, late }: Outage): boolean => length.max > limitMs && !(late && ignoresLate);
  for (const stream of probe?.streams ?? []) {
    const outage = stream.outages.find((one) => isEarly(one, stream) && couldBreak(one));
    if (!outage) continue;
    const { times: _times, ...rest } = facts;
    return { ...rest, ...notMeasured({ code: "outage-before", stream: stream.name, why: outage.why }) };
  }
  return facts;
}

/** A service that has not been up yet may still be starting, which is what a baseline waits for. */
function isEarly(outage: Outage, { observations }: StreamHistory): boolean {
  if (!isCertain(outage) || outage.start.max >= 0) return false;
  const before = observations.range(-Infinity, outage.start.max);
  for (let index = 0; index < before.size; index++) if (before.valueAt(index) === "good") return true;
  return false;
}
