import type { ScalingObstacle } from "../../../core/index.ts";
import type { JudgedRun } from "../../../judging/index.ts";

/** A cell of a Kubernetes workload that isn't green. */
export interface FailedCell {
  readonly namespace: string;
  /** `deployment/checkout` */
  readonly workload: string;
  /** The name of its Service, and the port and path that were set for the requests, if any. */
  readonly service?: string | undefined;
  readonly port?: string | number | undefined;
  readonly path?: string | undefined;
  /** `tcp` if it only got connections. */
  readonly protocol?: "http" | "grpc" | "tcp" | undefined;
  /** The column's id, such as `rollout`. */
  readonly failure: string;
  /** For a cell that took a dependency away, its name. */
  readonly dependency?: string | undefined;
  /** Absent if it didn't run because the forecast, a budget or the guard ruled it out. */
  readonly run?: JudgedRun | undefined;
}

/** How a container ended in `pods` pods. */
export interface Shutdown {
  readonly container: string;
  readonly pods: number;
  readonly exitCode?: number;
  /** The grace period, if it was killed at the end of that. */
  readonly killedAfterSeconds?: number;
  /** The name of the application's process, such as `nginx`, if it is known. */
  readonly program?: string;
  /** It is behind a Service, and has no preStop hook. */
  readonly lacksPreStop?: true;
}

/** Requests failed for `forMs` while a frozen pod counted as ready. */
interface Hang {
  readonly container: string;
  readonly forMs: number;
  /** It speaks neither HTTP nor gRPC, so the requests were those to the entry URLs. */
  readonly isPlainTcp?: true;
}

/** Why a second or a moved pod may do harm. `unknown`: it serves no HTTP, so it may be anything. */
export type StateSign = "operator" | "datastore" | "volume" | "statefulset" | "singleton" | "unknown";

/** What in a workload's configuration broke a cell, with the figures that show it. */
export type Diagnosis =
  /** Requests began to fail within `withinMs` after `pods` pods were told to stop. */
  | {
      readonly code: "no-prestop";
      readonly container: string;
      /** The container that serves the requests, if that is another one. */
      readonly neededBy?: string;
      /** It has a hook, but the kubelet couldn't run it. */
      readonly hookFailed?: true;
      /** It has a hook, which only sleeps for this long. */
      readonly sleepSeconds?: number;
      readonly pods: number;
      readonly withinMs: number;
    }
  | ({
      readonly code: "exits-with-requests";
      /** `failures`: requests were cut off. `exit-code`: it died of the signal. `no-wait`: clients hold connections. */
      readonly seen: "failures" | "exit-code" | "no-wait";
    } & Shutdown)
  | ({
      readonly code: "no-sigterm";
      /** The program that gets the signal, and neither acts on it nor passes it on. */
      readonly stopsAt: string;
      /** It started the application. Otherwise it is the application, which as PID 1 needs a handler. */
      readonly isWrapper: boolean;
    } & Shutdown)
  | ({
      readonly code: "killed-after-grace";
      /** Its preStop hook sleeps for this long, which leaves it no time. */
      readonly sleepSeconds?: number;
    } & Shutdown)
  /** Requests failed for up to `forMs` after `pods` new pods had passed a probe that only connects. */
  | { readonly code: "slow-start-tcp-probe"; readonly container: string; readonly pods: number; readonly forMs: number }
  /** Requests failed for up to `forMs` after `pods` new pods became ready. */
  | {
      readonly code: "ready-before-listening";
      readonly container: string;
      /** `other`: it has a readiness probe, but not one that makes the request which failed. */
      readonly probe: "none" | "other";
      readonly pods: number;
      readonly forMs: number;
    }
  /** Requests failed while only `pods` pods were left. */
  | {
      readonly code: "overloaded";
      readonly pods: number;
      /** The median of successful requests, if it rose. */
      readonly latency?: { readonly beforeMs: number; readonly duringMs: number };
      /** Requests timed out at one of those very pods. */
      readonly timedOut?: true;
    }
  | {
      readonly code: "scaling-stopped";
      readonly obstacle: ScalingObstacle;
      readonly autoscaler: string;
      readonly max: number;
      readonly peakReady: number;
    }
  | { readonly code: "one-replica"; readonly autoscaler?: string }
  | {
      readonly code: "one-zone";
      readonly zone: string;
      readonly replicas: number;
      readonly pinnedBy?: "nodeSelector" | "nodeName" | "affinity" | "volumes";
    }
  /** By its settings, the probe takes up to `detectsMs` to notice a pod that hangs. */
  | ({ readonly code: "slow-readiness"; readonly detectsMs: number } & Hang)
  | ({
      readonly code: "no-readiness";
      /** `tcp`: it only connects, which the kernel allows even if the process hangs. `other`: it kept passing. */
      readonly probe: "none" | "tcp" | "other";
    } & Hang)
  /** `setting` is as in its spec: `minAvailable: 2`. */
  | { readonly code: "budget-blocks"; readonly budget: string; readonly setting: string; readonly replicas: number }
  | {
      readonly code: "liveness-needs-dependency";
      readonly container: string;
      readonly dependency: string;
      readonly restarts: number;
    }
  /** The scheduler finds no node for the extra `pod` of a rollout, and no old one may stop first. */
  | { readonly code: "rollout-stuck"; readonly pod: string; readonly why: string }
  /** A rollout stops all pods before a new one is ready. `setting`: `type: Recreate`, or `maxUnavailable: 100%`. */
  | { readonly code: "rollout-stops-all"; readonly setting: string };

export interface Fix {
  /** Shell commands, to be run in this order. Empty if no command is sure to fix it. */
  readonly commands: readonly string[];
  /** The same changes as YAML for the manifest of each `object`, such as `deployment/checkout`. */
  readonly manifest?: readonly { readonly object: string; readonly yaml: string }[];
  /**
   * `sleep-program`: the image must have one. `pod-restart`: the workload doesn't replace its pods by itself.
   * `independent-path`: the new probe requests a path that may call a dependency.
   */
  readonly needs?: readonly ("sleep-program" | "pod-restart" | "independent-path")[];
  /** The cell has another cause. The commands fix both, and there are none if they can't. */
  readonly isJoint?: true;
  /** There is no command, because the workload may hold state. */
  readonly state?: StateSign;
  /** What manages the changed object, and will put the old setting back. */
  readonly overwrittenBy?: { readonly kind: "helm" | "argocd" | "flux" | "operator"; readonly name: string };
}

/** `suspected`: the evidence fits it, but gives it no clear majority. */
export type Cause = Diagnosis & { readonly suspected?: true; readonly fix: Fix };
