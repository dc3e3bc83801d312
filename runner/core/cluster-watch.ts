import type { HealthCheck, Ownership, PodMesh } from "./inventory.ts";
import type { ScalingObstacle } from "./scaling.ts";

export type CollectionName =
  | "pods"
  | "nodes"
  | "deployments"
  | "replicasets"
  | "statefulsets"
  | "daemonsets"
  | "endpointslices"
  | "horizontalpodautoscalers"
  | "scaledobjects"
  | "leases";

export interface WatchScope<C extends CollectionName = CollectionName> {
  readonly collection: C;
  /** All namespaces when left out. */
  readonly namespace?: string | undefined;
  /** In the API's syntax: `app=web,tier!=db`. */
  readonly labelSelector?: string | undefined;
}

export interface WatchedObject {
  readonly uid: string;
  readonly name: string;
  /** `''` for cluster-scoped objects. */
  readonly namespace: string;
  /** Its resourceVersion. */
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface WatchedPod extends WatchedObject, Ownership {
  /** Absent if it is in no mesh. */
  readonly mesh?: PodMesh;
  /** Undefined until it is scheduled. */
  readonly node: string | undefined;
  /** Its controller: `deployment/web`, `daemonset/agent`; undefined for a bare pod. */
  readonly workload: string | undefined;
  /** `Pending`, `Running`, `Succeeded`, `Failed`, `Unknown`. */
  readonly phase: string;
  /** Each of its containers has run. */
  readonly started: boolean;
  readonly ready: boolean;
  readonly terminating: boolean;
  /** It can't stand in for another pod: it is static, or runs to completion like a Job's. */
  readonly apart?: true;
  /**
   * Why it isn't running, as Kubernetes reports it, such as `ImagePullBackOff`. Absent if nothing
   * blocks it.
   */
  readonly waits?: { readonly reason: string; readonly message: string | undefined };
  readonly address: string | undefined;
  /** The names of its containers, including native sidecars. */
  readonly containers: readonly string[];
  /** One for each of them that has a port; absent if none has. */
  readonly healthChecks?: readonly HealthCheck[];
  /** How long its readiness check may have been failing before Kubernetes marked it unready. */
  readonly noticedMs: number;
  /** Absent unless it is terminating. `requestedAt` is in UTC, in whole seconds of the cluster's clock. */
  readonly stop?: {
    readonly requestedAt: string;
    readonly graceSeconds: number;
    /** It was given less time than its spec asks for, so a kill says nothing about how it shuts down. */
    readonly isShortened?: true;
    readonly exits: readonly ContainerExit[];
  };
  /** How often each container has restarted, by name; absent if none has. */
  readonly restarts?: Readonly<Record<string, number>>;
}

/** How a container of a terminating pod ended. */
export interface ContainerExit {
  readonly container: string;
  readonly exitCode: number;
  /** Most runtimes only report it in the exit code, as 128 plus its number. */
  readonly signal?: number;
  /** UTC, in whole seconds of its node's clock. */
  readonly finishedAt: string;
  /** By SIGKILL, at the end of its grace period. */
  readonly wasKilled?: true;
}

export interface WatchedNode extends WatchedObject {
  readonly zone: string;
  /** `i-…` on AWS. */
  readonly instanceId: string | undefined;
  /** Its InternalIP, if it has one. */
  readonly address?: string;
  /** False for `Unknown`, too. */
  readonly ready: boolean;
  readonly terminating: boolean;
  /** An autoscaler has decided to remove it. */
  readonly isMarkedForRemoval?: true;
}

/** A Deployment, ReplicaSet, StatefulSet or DaemonSet. */
export interface WatchedWorkload extends WatchedObject, Ownership {
  /** `deployment/web` */
  readonly ref: string;
  readonly desired: number;
  /** Pods of its newest version. */
  readonly updated: number;
  /** Pods of any version that are not terminating. */
  readonly all: number;
  readonly ready: number;
  readonly available: number;
  /** The field manager that set its replicas: `kubectl-client-side-apply`. Absent if the API doesn't say. */
  readonly scaledBy?: string;
  /** Its controller has observed the latest generation, so the numbers are current. */
  readonly observed: boolean;
  /** The labels of the pods that it creates. */
  readonly podLabels: Readonly<Record<string, string>>;
  readonly template: PodTemplate;
  /** For a ReplicaSet: a Deployment controls it. */
  readonly ofDeployment?: boolean;
  /** For a ReplicaSet of an Argo Rollout: that Rollout's uid, and the replicas that it wants in all. */
  readonly rolloutUid?: string;
  readonly ownerDesired?: number;
}

/** What decides which containers a workload's pods get. */
export interface PodTemplate {
  /** Without those that a webhook injects. */
  readonly containers: readonly string[];
  /** The labels and annotations that switch such an injection, and whether each is on. */
  readonly injection: Readonly<Record<string, boolean>>;
}

/** Some of the addresses of a Service. */
export interface WatchedSlice extends WatchedObject {
  readonly service: string | undefined;
  readonly endpoints: readonly Endpoint[];
}

export interface Endpoint {
  readonly address: string;
  readonly podUid: string | undefined;
  readonly node: string | undefined;
  /** The pod's own name in DNS, below that of its Service. */
  readonly hostname?: string;
  /** It is ready and serving, and not terminating. */
  readonly ready: boolean;
}

/** A HorizontalPodAutoscaler. */
export interface AutoscalerState {
  /** What its user edits: `hpa/web`, or KEDA's `scaledobject/web`. */
  readonly ref: string;
  /** `deployment/web` */
  readonly workload: string;
  readonly min: number;
  readonly max: number;
  readonly desired: number;
  /** The workload's size when it last looked. */
  readonly replicas?: number;
  /** What it raised that to, if it did. */
  readonly scalingTo?: number;
  /** The share by which a metric may exceed its target without any scaling. */
  readonly tolerance: number;
  readonly metrics: readonly AutoscalerMetric[];
  /** It is inactive, or wants more than its maximum. */
  readonly obstacle?: ScalingObstacle;
  /** The reason and message of the condition by which its `behavior` delays a scale-up. */
  readonly heldBack?: string;
  /** The names of the metrics that it can't read, if it can still scale up on others. */
  readonly unreadMetrics?: readonly string[];
}

/** KEDA's ScaledObject. */
export interface ScaledObjectState extends Pick<AutoscalerState, "ref" | "workload"> {
  /** In one direction, or in both. */
  readonly isPaused: boolean;
  readonly isFallingBack: boolean;
}

export interface AutoscalerMetric {
  readonly name: string;
  /** It is the pods' `cpu` or `memory`, or that of one `container`. */
  readonly isResource?: true;
  readonly container?: string;
  /** Of the pods' requests. */
  readonly unit?: "%";
  /** Absent if the autoscaler couldn't read it. */
  readonly value?: number;
  readonly target: number;
}

export interface WatchedObjects {
  readonly pods: WatchedPod;
  readonly nodes: WatchedNode;
  readonly deployments: WatchedWorkload;
  readonly replicasets: WatchedWorkload;
  readonly statefulsets: WatchedWorkload;
  readonly daemonsets: WatchedWorkload;
  readonly endpointslices: WatchedSlice;
  readonly horizontalpodautoscalers: WatchedObject & AutoscalerState;
  readonly scaledobjects: WatchedObject & ScaledObjectState;
  /** Each renewal is a new version. */
  readonly leases: WatchedLease;
}

/** A heartbeat, such as that of a node's kubelet. */
export interface WatchedLease extends WatchedObject {
  /** How long it is valid after a renewal. */
  readonly lastsMs: number;
}

/** Something appeared, changed or went away. Times are clock times, in milliseconds. */
export interface Change<T> {
  /** Undefined when it is new. */
  readonly before: T | undefined;
  /** Undefined when it has gone. */
  readonly after: T | undefined;
  /** The last moment at which it is known not to have happened yet. */
  readonly notYetMs: number;
  readonly seenMs: number;
  /**
   * It came from a watch that was known to have no gaps. Otherwise it was found after a gap, possibly with other
   * changes.
   */
  readonly live: boolean;
}

/** A collection that is kept up to date, and shared by all users of the same scope. */
export interface WatchedCollection<T extends WatchedObject> {
  /** By uid. */
  readonly items: ReadonlyMap<string, T>;
  /** Why `items` may be out of date; undefined while they are known to be current. */
  doubt(): string | undefined;
  /**
   * Resolves as soon as `items` are known to be current.
   *
   * @throws the signal's reason if it aborts first
   */
  settled(signal: AbortSignal): Promise<void>;
  /** Calls `listener` for each change, after it is applied to `items`. Returns a function that unsubscribes. */
  onChange(listener: (change: Change<T>) => void): () => void;
}

/** When something happened, and whether it was reported live, as in {@link Change}. */
export interface Moment extends Pick<Change<unknown>, "notYetMs" | "seenMs" | "live"> {
  /** From when it was certainly true, if that is known to be before it was seen. */
  readonly sureMs?: number;
}

/** What a watched stream needs from each source that its answer depends on. */
export interface Followed extends Pick<WatchedCollection<WatchedObject>, "doubt" | "settled"> {
  onChange(listener: (moment: Moment) => void): () => void;
}

/**
 * The nodes' last heartbeats, from their leases: what Kubernetes reports about a node and its pods is only that fresh.
 * Times are clock times.
 */
export interface Heartbeats extends Followed {
  /** @returns undefined for a node that has no lease */
  of(
    node: string,
  ): { readonly heardMs: number; /** Its next heartbeat is overdue. */ readonly isLate: boolean } | undefined;
  /** @param listener `isTurn`: a heartbeat has become overdue, or no longer is */
  onChange(listener: (moment: Moment & { readonly isTurn: boolean }) => void): () => void;
}

/** A pod's latest direct answer. */
export interface PodAnswer {
  /** When it was asked, on the clock. */
  readonly askedMs: number;
  /** Undefined until it has been asked, and while it can't be. */
  readonly answers: boolean | undefined;
  /** This machine, the API server or its tunnel fails to pass requests on. */
  readonly isOutOfReach?: true;
  /**
   * Real clients would have fared the same. A bare connection doesn't prove that: the kernel accepts one even for a
   * frozen process. Nor do a few timeouts, which a busy machine on the way causes as well.
   */
  readonly isProof: boolean;
  /** It may have been asked from its own node, which can get through when others can't. */
  readonly isNear: boolean;
  /** The checks that it passed. They say nothing about its other containers. */
  readonly passed?: readonly HealthCheck[];
  /** By container: it last restarted after this time. Absent if none has. */
  readonly restartedMs?: Readonly<Record<string, number>>;
}

/** A load balancer target that can be asked like a pod. */
export interface AskedTarget {
  /** Identifies the target within its group. */
  readonly uid: string;
  readonly name: string;
  /** The display name of its group. */
  readonly workload: string;
  /** The id of its machine, if known. */
  readonly machine: string | undefined;
  readonly address: string;
  readonly healthChecks: readonly HealthCheck[];
}

/** The pods and targets that are asked directly, each at most once a second, shared by all probes of a run. */
export interface PodAnswers extends Followed {
  /** Starts asking the pods that a probe selects and that the drill may take down. */
  ask(probe: string, pods: WatchedCollection<WatchedPod>, isMeant: (pod: WatchedPod) => boolean): void;
  /** The same for load balancer targets; replaces the probe's previous list. */
  askTargets(probe: string, targets: readonly AskedTarget[]): void;
  /** @returns undefined if it is not being asked, in which case the report from Kubernetes or AWS has to do */
  of(uid: string): PodAnswer | undefined;
  onChange(listener: (moment: Moment & { readonly uid: string }) => void): () => void;
}

/** A warning event, or a condition that reports a failure. */
export interface ClusterWarning {
  /** `replicaset/web-5d8` */
  readonly object: string;
  /** The uid of a pod, or a workload as its pods refer to it: `deployment/web`. */
  readonly about: string;
  readonly reason: string;
  readonly message: string;
  /** How long ago it last occurred, by the cluster's clocks; 0 for a condition. */
  readonly ageMs: number;
}

/** Leaves out what can't be read. `lacksPods` also asks why pods aren't being created. */
export type ReadWarnings = (
  scope: { readonly namespace: string; readonly lacksPods: boolean },
  signal: AbortSignal,
) => Promise<readonly ClusterWarning[]>;

/** All watches of a run on the Kubernetes API. */
export interface ClusterWatch {
  /**
   * Lists and watches the scope, reusing an existing watch if there is one.
   *
   * @throws ExpectedError when the API refuses it, or can't be reached
   */
  open<C extends CollectionName>(scope: WatchScope<C>): Promise<WatchedCollection<WatchedObjects[C]>>;
  /**
   * Lists it once.
   *
   * @throws ExpectedError as `open` does
   */
  list<C extends CollectionName>(scope: WatchScope<C>): Promise<readonly WatchedObjects[C][]>;
  close(): Promise<void>;
}
