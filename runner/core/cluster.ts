/** A Kubernetes cluster as its API reports it at one moment, reduced to what drills need. */
export interface Cluster {
  /** The uid of namespace kube-system: the cluster's identity. */
  readonly uid: string;
  readonly nodes: readonly Node[];
  readonly pods: readonly Pod[];
  readonly workloads: readonly Workload[];
  readonly namespaces: readonly Namespace[];
}

export interface Node {
  readonly name: string;
  readonly uid: string;
  /** From `spec.providerID`: `i-…` on AWS; undefined elsewhere. */
  readonly instanceId: string | undefined;
  /** On the cluster's internal network; absent if not reported. */
  readonly address?: string;
  /** The label topology.kubernetes.io/zone; `''` when there is none. */
  readonly zone: string;
  readonly ready: boolean;
  /** Cordoned. */
  readonly unschedulable: boolean;
  readonly labels: Labels;
  readonly annotations: Labels;
}

export interface Pod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly labels: Labels;
  /** Undefined until it is scheduled. */
  readonly node: string | undefined;
  /** Its node's zone; `''` if there is none. */
  readonly zone: string;
  /** Its controller: `deployment/web`, `daemonset/agent`, `statefulset/db`; undefined for a bare pod. */
  readonly workload: string | undefined;
  /** `Pending`, `Running`, `Succeeded`, `Failed`, `Unknown`. */
  readonly phase: string;
  readonly ready: boolean;
  /** It is being deleted. */
  readonly terminating: boolean;
  /** The mirror of a static pod, which only its node's kubelet can stop. */
  readonly mirror: boolean;
  /** It can't stand in for another pod: it is static, or runs to completion like a Job's. */
  readonly apart?: true;
  readonly hostNetwork: boolean;
  readonly containers: readonly string[];
  readonly address: string | undefined;
  /** Its addresses in all IP families; absent if it only has one. */
  readonly addresses?: readonly string[];
  /** The termination grace period from its spec. */
  readonly graceSeconds?: number | undefined;
  /** Absent if it declares no port. */
  readonly question?: PodQuestion;
}

/**
 * How to check whether a pod answers: its readiness check, or a connection to its first port. For a load balancer
 * target, its group's health check.
 */
export interface PodQuestion {
  readonly port: number;
  /** If absent, a connection is enough. */
  readonly http?: {
    readonly isTls: boolean;
    readonly path: string;
    /** The Host header. */ readonly host?: string;
    /** The codes of a good answer, such as `200,301-302`; defaults to all below 400. */ readonly codes?: string;
  };
  readonly timeoutMs: number;
}

/** How pods are asked: at their own addresses, or through the API server. */
export type WayToPods = "direct" | "proxy";

export interface Workload {
  /** `deployment`, `statefulset`, `daemonset`, `replicaset` (one that no Deployment owns). */
  readonly kind: WorkloadKind;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** As pods refer to it: `deployment/web`. */
  readonly ref: string;
  readonly desired: number;
  readonly ready: number;
  readonly labels: Labels;
  readonly annotations: Labels;
}

export type WorkloadKind = "deployment" | "statefulset" | "daemonset" | "replicaset";

export interface Namespace {
  readonly name: string;
  readonly uid: string;
  readonly terminating: boolean;
  readonly labels: Labels;
}

export type Labels = Readonly<Record<string, string>>;
