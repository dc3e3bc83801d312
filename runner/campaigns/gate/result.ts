import type { JudgedRun } from "../../judging/index.ts";
import type { Difference, GrownStep } from "../statistics.ts";

/** A drill of a gate, with all that the suite says of it. */
export interface GateDrill {
  /** What suite and baseline call it. */
  readonly id: string;
  /** The drill's own name. */
  readonly name: string;
  readonly title: string;
  /** Those of the drill and those of the suite. */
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
  /** Where it is written down, for annotations. */
  readonly place: Place;
  /** Where each of its SLOs is, in order. */
  readonly slos: readonly Place[];
}

/** A line of a file, from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
}

/** One run of one drill. */
export interface PlannedRun {
  readonly drill: GateDrill;
  /** From 1. */
  readonly round: number;
}

/** A run that has ended. */
export interface EndedRun extends PlannedRun {
  /** What the run is called: its folder. */
  readonly run: string;
  readonly exitCode: number;
  /** UTC. */
  readonly startedAt: string;
  readonly tookMs: number;
  /** Null when it left no journal that could be judged: it was refused, or crashed during start-up. */
  readonly judged: JudgedRun | null;
  /** Its last output, if it has no verdict. */
  readonly lastWords: string;
  /** It was ended and undone, because the gate's time limit of this length ran out. */
  readonly cutShortAfterMs?: number;
}

/** A run that did not take place. */
export interface NotRun extends PlannedRun {
  readonly why: string;
}

/** A current recovery time next to the baseline's. All in milliseconds. */
export interface ComparedTime extends Difference {
  readonly drill: string;
  /** The SLO's name. */
  readonly slo: string;
  /** Which figure: `recovery`, `p99`. */
  readonly of: string;
  readonly nowMs: number;
  readonly beforeMs: number;
  readonly nowRuns: number;
  readonly beforeRuns: number;
  readonly tolerated: number;
  readonly slower: boolean;
}

/** All that a gate found, with its words. */
export interface GateResult {
  readonly schemaVersion: 1;
  /** What this gate is called: its folder. */
  readonly gate: string;
  readonly suite: string;
  readonly firedrillVersion: string;
  /** UTC. */
  readonly startedAt: string;
  readonly tookMs: number;
  readonly exitCode: number;
  /** One sentence. */
  readonly headline: string;
  readonly runs: readonly EndedRun[];
  readonly notRun: readonly NotRun[];
  /** What the environment lacked to be healthy, when that stopped the gate. */
  readonly notWhole: readonly string[];
  /** Null when no baseline was named. */
  readonly comparison:
    | (Omit<Comparison, "missing"> & { readonly missing: readonly { readonly drill: string; readonly why: string }[] })
    | null;
}

/** Why a drill can't be compared with its baseline. */
export type NotCompared =
  | { readonly code: "not-measured" | "not-in-baseline" | "other-measure" }
  /** `what`: the id that differs, such as `etcd cluster`; null if it is the environment's name. */
  | {
      readonly code: "other-platform";
      readonly what: string | null;
      readonly before: string | undefined;
      readonly now: string | undefined;
    };

export interface Comparison {
  /** Where the baseline came from. */
  readonly baseline: string;
  readonly times: readonly ComparedTime[];
  /** For a drill that became slower, the step of its recovery that grew most. */
  readonly grown: readonly (GrownStep & { readonly drill: string })[];
  /** What could not be compared, each with the reason. */
  readonly missing: readonly { readonly drill: string; readonly because: NotCompared }[];
}
