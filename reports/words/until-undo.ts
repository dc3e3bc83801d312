import type { RunFacts, SloFacts } from "../../runner/judging/index.ts";
import { traitsOf } from "./probes.ts";

function lastedUntil({ untilUndo }: SloFacts, fault: string): string {
  return `${untilUndo?.isPartial ? "some checks kept failing" : "the outage lasted"} until firedrill undid ${fault}`;
}

/** Why an SLO with the basis `until-undo` is inconclusive, and both remedies. */
export function whyNoFailover(slo: SloFacts): string {
  const fault = slo.untilUndo ? `fault “${slo.untilUndo.fault}”` : "the fault";
  return `${lastedUntil(slo, fault)}, so no failover was seen; give the fault a longer “for”, or add “outageUntilUndo: expected” to the SLO if the drill is about the return`;
}

/** For a headline: a clause if the outage behind one of these SLOs lasted until the undo, and its reason doesn't say so. */
export function untilUndoInWords(slos: readonly SloFacts[], run: RunFacts): string[] {
  const { faults } = run;
  const slo = slos.find(
    ({ untilUndo, basis, probe }) => untilUndo && basis.code !== "until-undo" && !traitsOf(probe, run).isSecurityCheck,
  );
  return slo ? [lastedUntil(slo, faults.length === 1 ? "the fault" : `fault “${slo.untilUndo!.fault}”`)] : [];
}
