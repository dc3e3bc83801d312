import { idInDrill, type FaultRef } from "../../runner/core/fault-step.ts";
import type { FaultFacts, JudgedFault, JudgedRun, RunFacts } from "../../runner/judging/index.ts";

/** The faults and the responses. */
export function actsOf({ faults, responses }: RunFacts): FaultFacts[] {
  return [...faults, ...(responses?.given ?? [])];
}

export function openFaults(run: JudgedRun): readonly JudgedFault[] {
  return [...run.faults, ...(run.responses?.given ?? [])].filter((fault) => fault.open);
}

/** The plan of a fault, of one of its steps, or of a response. */
export function plannedAct(fault: FaultRef, { plan }: Pick<RunFacts, "plan">) {
  return [...(plan?.faults ?? []), ...(plan?.responses ?? [])].find(({ id }) => id === idInDrill(fault));
}

/** False for a kill, or a command without an undo, although firedrill may clean up after them. */
export function wasReversed(fault: FaultFacts, run: RunFacts): boolean {
  const planned = plannedAct(fault, run);
  return fault.undone !== null && !planned?.maySurvive && !planned?.undoOnlyCleansUp;
}

/** The command that completed the record of a run that died, if any. */
export function cleanedUpBy({ notes }: RunFacts): string | undefined {
  return notes.flatMap(({ fact }) => (fact.code === "cleaned-up" ? fact.by : []))[0];
}
