import type { Scenario, Slo } from "../../scenarios/schema.ts";
import { definitionOf, downtimeLimitMs, toleranceOf } from "../../scenarios/slo-forms.ts";
import { entryOf, idInDrill, type FaultRef } from "./fault-step.ts";
import type { Plan } from "./plan.ts";

/** Whether an outage can break this form of SLO. */
export function limitsOutages(slo: Slo): boolean {
  return definitionOf(slo).tolerates !== undefined;
}

/** The longest outage that an SLO allows; undefined for the forms that name no such time. */
export function outageLimitMs(slo: Slo): number | undefined {
  return downtimeLimitMs(slo) ?? toleranceOf(slo).totalOutageMs;
}

/**
 * Whether an SLO claims that the platform copes while this fault is in force. Otherwise it is about the return after
 * the undo, and an outage may last until then.
 */
export function needsFailover(
  slo: Slo,
  ref: FaultRef,
  { limits }: Pick<Scenario, "limits">,
  plan: Pick<Plan, "faults" | "targetProbes"> | null,
): boolean {
  const fault = entryOf(ref, plan?.faults);
  const isAboutReturn =
    slo.outageUntilUndo === "expected" ||
    slo.during === "recovery" ||
    limits.quorumLoss === "expected" ||
    plan?.targetProbes?.includes(slo.probe) === true ||
    (fault?.hitsWholeService === true && slo.recoversWithin !== undefined);
  // Blocking a group's launches prolongs an outage, but fails no request by itself.
  const onlyBlocksLaunches = fault?.groups !== undefined && fault.targets.length === 0;
  const isAboutOtherFault =
    (slo.from !== undefined && slo.from !== idInDrill(ref)) || (onlyBlocksLaunches && slo.availability !== undefined);
  return limitsOutages(slo) && !isAboutReturn && !isAboutOtherFault && !fault?.undoOnlyCleansUp;
}
