import type { NotCompared, Difference, GrownStep } from "../../history/index.ts";
import type { FinalHealth, RunResult } from "../engine/contract.ts";

export interface GateDrill {
  /** Its key in the suite and the baseline. */
  readonly id: string;
  /** Its key before it was renamed. */
  readonly formerly?: string | undefined;
  readonly name: string;
  readonly title: string;
  /** From the drill and the suite. */
  readonly tags: readonly string[];
  readonly repeat: number;
  /** How much slower than the baseline is tolerated: 0.1 is 10%. */
  readonly slower: number;
  readonly after: readonly string[];
  readonly beside: readonly string[];
  /** One of the suite's environments; null for that of the command line. */
  readonly environment: string | null;
  /** How it is measured: {@link measureOf}. */
  readonly measure: string;
  /** Including the values of secret headers, as older baselines have it. Never recorded. */
  readonly formerMeasures?: readonly string[];
  /** For annotations. */
  readonly place: Place;
  /** Where each of its SLOs is, in order. */
  readonly slos: readonly Place[];
}

/** A line of a file, from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

export interface PlannedRun {
  readonly drill: GateDrill;
  /** From 1. */
  readonly round: number;
  /** Which retry of this round it is, from 1; absent for the first attempt. */
  readonly retry?: number | undefined;
}

export interface EndedRun extends PlannedRun, RunResult {}

export interface NotRun extends PlannedRun {
  readonly why: string;
}

/** A current recovery time next to the baseline's. All in milliseconds. */
export interface ComparedTime extends Difference {
  readonly drill: string;
  readonly slo: string;
  /** Which figure: `recovery`, `p99`. */
  readonly of: string;
  readonly nowMs: number;
  readonly beforeMs: number;
  /** Each run of the baseline; older records lack them. */
  readonly beforeValuesMs?: readonly number[];
  readonly nowRuns: number;
  readonly beforeRuns: number;
  readonly tolerated: number;
  readonly slower: boolean;
}

export interface GateResult {
  readonly schemaVersion: 1;
  /** The name of its folder. */
  readonly gate: string;
  readonly suite: string;
  /** The names of those that it ran in. */
  readonly environments?: readonly string[];
  readonly firedrillVersion: string;
  /** UTC. */
  readonly startedAt: string;
  readonly tookMs: number;
  readonly exitCode: number;
  readonly headline: string;
  /** What it left out, and why. */
  readonly notes: readonly string[];
  readonly runs: readonly EndedRun[];
  /** The runs that a retry replaced. They count for nothing. */
  readonly retried: readonly EndedRun[];
  readonly notRun: readonly NotRun[];
  /** Why the environment was unhealthy, if that stopped the gate. */
  readonly notWhole: readonly string[];
  readonly health: FinalHealth;
  /** Null when no baseline was named. */
  readonly comparison:
    | (Omit<Comparison, "missing"> & {
        readonly missing: readonly {
          readonly drill: string;
          readonly why: string;
          /** Set if it fails the gate. */
          readonly remedy?: string | undefined;
        }[];
      })
    | null;
}

export interface Comparison {
  readonly baseline: string;
  readonly times: readonly ComparedTime[];
  /** For a drill that became slower, the step of its recovery that grew most. */
  readonly grown: readonly (GrownStep & { readonly drill: string })[];
  readonly missing: readonly Uncompared[];
}

export interface Uncompared {
  readonly drill: string;
  readonly because:
    | NotCompared
    | { readonly code: "gone" }
    | { readonly code: "times-gone"; readonly times: readonly Pick<ComparedTime, "slo" | "of">[] };
  /** The baseline has something that is no longer checked, and nobody waived it. */
  readonly fails?: true;
  /** The key in the suite's `waive` that would make it pass; absent without a suite. */
  readonly waiverKey?: string;
  /** The reason that the suite gives. */
  readonly waived?: string;
}
