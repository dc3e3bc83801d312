/** A drill as it runs: asking the probes, injecting the faults, waiting for recovery, and writing it all down. */
export { runDrill, type DrillInput, type Host } from "./run-drill.ts";
