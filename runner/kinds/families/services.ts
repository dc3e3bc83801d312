/** What only faults on a service's load and dependencies are given. */
import type { DependencyUse, Surge } from "../../core/index.ts";

/** Changes the rates of a run's probes. Both resolve once its observers have followed. */
export interface SurgeControl {
  start(fault: string, surge: Surge, signal: AbortSignal): Promise<void>;
  end(fault: string, signal: AbortSignal): Promise<void>;
}

export interface ServicesContext {
  /** Only the run itself has it. */
  readonly surges?: SurgeControl | undefined;
  /** During undo: what a target did while its dependency was gone. */
  recordUse?(use: DependencyUse): void;
}
