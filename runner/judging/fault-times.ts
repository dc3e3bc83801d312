import { idInDrill, type Bar, type FaultRef, type PlannedFault, type Target } from "../core/index.ts";
import type { FaultHistory, History } from "./run-history.ts";

/**
 * When a fault began to take effect: during its first destructive call or, if none is recorded, between its intent and
 * the end of its injection.
 */
export function faultBar(fault: FaultHistory): Bar {
  const hits = [...fault.hits.values()];
  if (hits.length > 0) return hits.reduce((a, b) => (b.max < a.max ? b : a));
  return { min: fault.intentMs, max: fault.injectedMs ?? fault.failedMs ?? fault.intentMs };
}

export function hitBar(fault: FaultHistory, { id }: Pick<Target, "id">): Bar {
  return fault.hits.get(id) ?? faultBar(fault);
}

/** The fault with this id in the drill, or its steps if it has any. */
export function injectionsOf(id: string, faults: readonly FaultHistory[]): FaultHistory[] {
  return faults.filter((fault) => idInDrill(fault) === id);
}

/** The plan of a fault, or of the one that it is a step of. Under older rules, a step has none. */
export function planOf(fault: FaultRef, { plan, rules }: Pick<History, "plan" | "rules">): PlannedFault | undefined {
  return plan?.faults.find(({ id }) => id === (rules >= 5 ? idInDrill(fault) : fault.id));
}

/** Targets are selected again at the injection, when another member may lead. What the plan predicted is then void. */
export function hitAsPlanned(history: Pick<History, "plan" | "rules" | "faults">): boolean {
  return history.faults.every((fault) => {
    const planned = planOf(fault, history)?.targets;
    return !planned || fault.targets.every(({ name }) => planned.some((one) => one.name === name));
  });
}

/** When the search for a fault's recovery ends: its next step, or the next repeat of any, causes its own outages. */
export function recoveryEndMs(fault: FaultHistory, faults: readonly FaultHistory[], endMs: number): number {
  const steps = fault.isRepeat ? faults.filter(({ isRepeat }) => isRepeat) : injectionsOf(idInDrill(fault), faults);
  const next = steps.find(({ id, intentMs }) => id !== fault.id && intentMs > fault.intentMs);
  return next?.intentMs ?? endMs;
}

/** The time from one moment to a later one, where each is only known within an error bar. */
export function between(start: Bar, end: Bar): Bar {
  return { min: Math.max(0, end.min - start.max), max: Math.max(0, end.max - start.min) };
}
