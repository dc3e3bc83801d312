import { idInDrill, type FaultRef } from "../../runner/core/fault-step.ts";
import type { FaultFacts, JudgedFault, JudgedRun, RunFacts } from "../../runner/judging/index.ts";
import type { Bar } from "../../runner/core/index.ts";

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

/** The latest fault that had begun by then; undefined if that may be either of two. */
export function lastFaultBefore({ min, max }: Bar, { faults }: RunFacts): FaultFacts | undefined {
  const begun = faults.filter(({ injectedMs, intentMs }) => injectedMs !== null && intentMs <= max);
  const [last, previous] = begun.toSorted((a, b) => b.intentMs - a.intentMs);
  // A request that a fault makes fail may have been sent just before it.
  return previous && last!.intentMs - previous.intentMs < Math.max(simultaneousMs, max - min) ? undefined : last;
}

const simultaneousMs = 500;

/** The command that completed the record of a run that died, if any. */
export function cleanedUpBy({ notes }: RunFacts): string | undefined {
  return notes.flatMap(({ fact }) => (fact.code === "cleaned-up" ? fact.by : []))[0];
}

/** Whether a target was gone, changed, or answering again before the undo, since a time that nobody saw. */
export function mayHaveEnded({ id, targets, undone, injectedMs, lastedMs = 0 }: FaultFacts, run: RunFacts): boolean {
  const silenced = new Set(targets.flatMap((target) => (target.silenced ? target.id : [])));
  const undoMs = (injectedMs ?? 0) + lastedMs;
  // A response may have replaced a target that hung, and nobody asks the target before the undo.
  const wasAnswered = run.responses?.given.some((one) => one.to === id && (one.injectedMs ?? Infinity) < undoMs);
  return (
    Boolean(undone?.notAsBefore?.length) ||
    (silenced.size > 0 && wasAnswered === true) ||
    run.targets.some((one) => one.fault === id && silenced.has(one.id) && one.back && one.back.max < undoMs)
  );
}

/** Whether targets stayed unreachable after the undo. */
export function isStillCutOff({ slos }: RunFacts): boolean {
  return slos.some(({ causedBy }) => causedBy?.code === "still-cut-off");
}

/** The name that the environment has for the command line of a fault or response; undefined if it runs none. */
export function commandName(fault: FaultRef, run: RunFacts): string | undefined {
  const { faults, respond = [] } = run.scenario;
  const name = [...faults, ...respond].find(({ id }) => id === idInDrill(fault))?.["run"];
  return plannedAct(fault, run)?.runs !== undefined && typeof name === "string" ? name : undefined;
}
