/** What a survey knows about the dependencies of its services. Facts only: `reports/words/` makes the sentences. */

/** As `to` of the fault `dependency-failure`: exactly one of `service`, `host` and `cidr`. */
export interface Destination {
  /** `namespace/name`. */
  readonly service?: string;
  readonly host?: string;
  readonly cidr?: string;
  /** Without it, every port. */
  readonly port?: number;
}

export type DependencySource = "list" | "configuration" | "mesh" | "connections";

/** Something that a service may depend on. */
export interface DependencyCandidate {
  /** The id of the surveyed service that calls it. */
  readonly service: string;
  /** `payments`, `db.storage`, `api.example.com:443` or `10.0.0.0/24`. */
  readonly name: string;
  readonly to: Destination;
  /** The id of the surveyed service behind it, if there is one. */
  readonly provider?: string;
  /** `where` names a variable, a ConfigMap's key or a pod. It never holds a value. */
  readonly foundIn: readonly { readonly source: DependencySource; readonly where: string }[];
  /** The id of the cell that takes it away. */
  readonly cell: string;
  /** The cell that restarts a pod without it, and how long that pod may take to get ready. */
  readonly start?: { readonly cell: string; readonly allowanceMs: number };
  /** Why there is no such cell, if the service could have one. */
  readonly noStart?: "no-readiness-probe" | "one-replica";
}

/** A source that couldn't be read, so that a service may have more dependencies than were found. */
export interface UnreadSource {
  readonly service: string;
  readonly source: DependencySource;
  readonly code:
    | "failed"
    | "secret"
    | "no-pod"
    | "no-program"
    | "no-metrics"
    | "host-network"
    | "not-allowed"
    | "not-kubernetes";
  /** The platform's own words, or the names of what was left unread. */
  readonly detail?: string;
}

export interface Dependency extends DependencyCandidate {
  /**
   * hard: requests failed without it. soft: they used it, and succeeded without it. not-exercised: nothing shows that
   * they used it. unknown: its cell didn't run, or proved nothing.
   */
  readonly strength: "hard" | "soft" | "not-exercised" | "unknown";
  /** The path that was requested, if one was set; otherwise it was the readiness probe's. */
  readonly path?: string;
  /** While it was away. */
  readonly requests?: { readonly sent: number; readonly failed: number };
  /** The longest that a caller waited while it was away. */
  readonly waitedMs?: number;
  /** Callers gave up after `waitedMs`, and would have waited longer. */
  readonly timedOut?: true;
  /** Whether the service served again once the dependency was back. */
  readonly recovered: "by-itself" | "after-restart" | "no" | "unknown";
  /** The pods in which a container restarted during the run. */
  readonly restarted: readonly string[];
  /** Whether a new pod became ready without it. */
  readonly startsWithout: "yes" | "no" | "unknown";
  /** With `yes`: it started with what it had written to its emptyDir volumes, which a new pod wouldn't have. */
  readonly keptVolumes?: true;
  /** It served again, but nothing shows whether that took a restart, as on machines. */
  readonly servedAgain?: true;
  /** One for each of `strength` and `startsWithout` that is unknown. */
  readonly whyUnknown?: { readonly strength?: UnknownReason; readonly startsWithout?: UnknownReason };
}

export type UnknownReason =
  /** See the cell's `skipped`. */
  | "not-run"
  /** The run doesn't prove that the dependency was away all the time: see the cell's `headline`. */
  | "not-away"
  /** With the requests that weren't observed, the share that succeeded may be on either side of 99%. */
  | "unobserved-requests"
  | "too-short"
  | "use-unknown"
  /** No start is tried. */
  | "no-readiness-probe"
  | "one-replica"
  | "not-tried"
  /** It got ready, but its init containers or sidecars didn't start again. */
  | "other-containers"
  /** It didn't get ready, but nothing shows that the dependency was why. */
  | "other-cause"
  | "too-little-time";

export interface DependencySearch {
  readonly candidates: readonly DependencyCandidate[];
  readonly unread: readonly UnreadSource[];
}

/** The share of requests that succeed without a soft dependency. */
export const softAvailability = 0.99;
