/** Runs a drill: asks the probes, injects the faults, waits for recovery, and records it all. */
export { preflightFault } from "./preflight.ts";
export { runDrill, type DrillInput, type Host } from "./run-drill.ts";
export type { Afterwards, Beyond } from "./run.ts";
export { tryProbes, type ProbeTrial, type TrialAnswer } from "./try-probes.ts";
