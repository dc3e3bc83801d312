import { idInDrill, type FaultRef } from "../../runner/core/fault-step.ts";
import type { FaultFacts, JudgedFault, JudgedRun, RunFacts } from "../../runner/judging/index.ts";
import type { Bar, Target } from "../../runner/core/index.ts";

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
  return (
    Boolean(undone?.notAsBefore?.length) ||
    run.targets.some((one) => one.fault === id && silenced.has(one.id) && one.back && one.back.max < undoMs)
  );
}

/** Whether an etcd member, or the holder of a Lease, was the leader when the fault hit it. */
export function wasLeader({ name }: Target, fault: FaultFacts, run: RunFacts): boolean {
  const { id, intentMs } = fault;
  const { waterfall, elections = [] } = run;
  return (
    // The selection is made again right before the injection.
    run.scenario.faults.some((spec) => spec.id === idInDrill(fault) && spec.select?.leader === true) ||
    run.leader.some(({ leader, fromMs, toMs }) => leader === name && fromMs <= intentMs && intentMs <= toMs) ||
    elections.some(({ fault, from }) => fault === id && from === name) ||
    waterfall.some(
      ({ fault, target, steps }) =>
        fault === id && target === name && steps.some(({ remark }) => remark?.code === "was-leader"),
    )
  );
}
