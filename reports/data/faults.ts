import type { FaultFacts, JudgedFault, JudgedRun, RunFacts } from "../../runner/judging/index.ts";

/** The faults and the responses. */
export function actsOf({ faults, responses }: RunFacts): FaultFacts[] {
  return [...faults, ...(responses?.given ?? [])];
}

export function openFaults(run: JudgedRun): readonly JudgedFault[] {
  return [...run.faults, ...(run.responses?.given ?? [])].filter((fault) => fault.open);
}

/** False for a kill, or a command without an undo, although firedrill may clean up after them. */
export function wasReversed({ id, undone }: FaultFacts, { plan }: RunFacts): boolean {
  const planned = plan?.faults.find((fault) => fault.id === id.split("/")[0]);
  return undone !== null && !planned?.maySurvive && !planned?.undoOnlyCleansUp;
}

/** The command that completed the record of a run that died, if any. */
export function cleanedUpBy({ notes }: RunFacts): string | undefined {
  return notes.flatMap(({ fact }) => (fact.code === "cleaned-up" ? fact.by : []))[0];
}
