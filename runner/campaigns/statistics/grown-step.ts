import { shiftOf } from "./shift.ts";

/** What a step of the recovery took by itself, run by run. */
export interface StepTimes {
  readonly fault: string;
  readonly step: string;
  readonly ms: readonly number[];
}

/** The step behind a recovery that became slower. */
export interface GrownStep {
  readonly fault: string;
  readonly step: string;
  readonly byMs: number;
}

/** Which step grew most; null when none did. It explains a slowdown that was found, and claims none itself. */
export function grownStep(now: readonly StepTimes[], before: readonly StepTimes[]): GrownStep | null {
  const grown = now.flatMap(({ fault, step, ms }): GrownStep[] => {
    const was = before.find((one) => one.fault === fault && one.step === step);
    // That the objectives are met is the sum of all, not a step of its own.
    if (!was || step === "SLO met" || ms.length === 0 || was.ms.length === 0) return [];
    const { by: byMs } = shiftOf(ms, was.ms);
    return byMs > 0 ? [{ fault, step, byMs }] : [];
  });
  return grown.toSorted((a, b) => b.byMs - a.byMs)[0] ?? null;
}
