import { actsOf } from "../../scenarios/acts.ts";
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type { PlannedFault } from "../core/index.ts";

type Drill = Pick<Scenario, "baseline" | "faults" | "respond" | "observe" | "recovery">;

/**
 * The longest that a drill may take from the start of its baseline to the end of its recovery, in milliseconds, with
 * every wait running to its timeout. Excludes the calls that break and undo, which usually take seconds.
 */
export function longestDrillMs(drill: Drill, faults: readonly PlannedFault[]): number {
  const { baseline, observe = 0, recovery } = drill;
  const specs = actsOf(drill);
  const plannedAs = new Map(faults.map((fault) => [fault.id, fault]));
  const injectedMs = (spec: FaultSpec): number => {
    const before = spec.after === undefined ? undefined : specs.find(({ id }) => id === spec.after);
    return (before ? injectedMs(before) : 0) + (spec.at ?? 0) + injectionMs(plannedAs.get(spec.id), recovery);
  };
  return (
    baseline.within + Math.max(observe, ...specs.map((spec) => injectedMs(spec) + (spec.for ?? 0))) + recovery.timeout
  );
}

/** The longest time from just before one fault is injected to the end of the recovery from it, in milliseconds. */
export function longestFaultMs(spec: Pick<FaultSpec, "for">, fault: PlannedFault, recovery: Drill["recovery"]): number {
  return injectionMs(fault, recovery) + (spec.for ?? 0) + recovery.timeout;
}

/** Between two targets of a rolling fault everything has to be healthy again. */
function injectionMs(fault: PlannedFault | undefined, recovery: Drill["recovery"]): number {
  if (!fault) return 0;
  return (fault.waitsMs ?? 0) + (fault.rolling ? Math.max(0, fault.targets.length - 1) * recovery.timeout : 0);
}
