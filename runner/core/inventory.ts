import type { Target } from "./shapes.ts";

/** The platform as its APIs report it at one moment. */
export interface Inventory {
  /** The ids of the managed and external targets that earlier faults hit. Faults list those themselves, and leave these out. */
  readonly managedHit?: readonly string[];
  readonly instances: readonly Instance[];
  readonly groups: readonly Group[];
  readonly volumes: readonly Volume[];
  /** Undefined if the environment has no etcd. */
  readonly etcd: EtcdState | undefined;
  /** Absent if nothing in the plan needs it, or the environment has no Kubernetes. */
  readonly kubernetes?: Cluster | undefined;
  /**
   * The machines that commands can run on through the environment's `reach`: those that it lists, with their names as
   * ids, and the instances above. Absent without `reach`.
   */
  readonly machines?: readonly Instance[];
  /** The ECS tasks that run on EC2 instances; absent if they weren't read. */
  readonly hostedTasks?: readonly { readonly host: string; readonly task: Target }[];
  /** If IAM denied reading the tasks: the ids of the instances that may have some. */
  readonly tasksHiddenOn?: readonly string[];
  /** The environment lists machines, and `machines` is absent for want of `reach`. For messages. */
  readonly lacksReach?: true;
  /** The environment's `aws.scope`, for messages. Absent without one. */
  readonly scope?: string;
  /** Of AWS, it has only what one drill concerns. */
  readonly isFocused?: true;
}

interface Scoped {
  /** It is outside `aws.scope`: the guard knows it, but no selection matches it. */
  readonly isOutOfScope?: true;
}

export interface Instance extends Scoped {
  readonly id: string;
  /** The `Name` tag; otherwise the name of its Auto Scaling Group, which its replacement shares; otherwise the id. */
  readonly name: string;
  readonly zone: string;
  /** `pending`, `running`, `shutting-down`, `terminated`, `stopping`, `stopped`. */
  readonly state: string;
  /** Why EC2 stopped it, unless somebody asked for that: `Client.InternalError: Client error on launch`. */
  readonly stopReason?: string;
  readonly address: string | undefined;
  readonly vpc?: string;
  /**
   * Its other addresses: those of all its interfaces, including IPv6, and its private DNS name. Absent if not reported.
   */
  readonly addresses?: readonly string[];
  /** Its secondary IPv4 addresses and its IPv4 and IPv6 prefixes, which on a Kubernetes node belong to pods. */
  readonly secondary?: readonly string[];
  /** `subnet-…`; absent if not reported. */
  readonly subnet?: string;
  /** The subnets of its other interfaces, if they differ. */
  readonly otherSubnets?: readonly string[];
  /** The ARN of its instance profile; absent if it has none, or it is not reported. */
  readonly profile?: string;
  /** When it was launched or last started, in whole seconds by AWS's clock; absent if not reported. */
  readonly launchedAtMs?: number;
  readonly isSpot?: true;
  /** Its root device is instance store, so it can't be stopped. */
  readonly hasEphemeralRoot?: true;
  /** Its type has local disks, which a stop erases. */
  readonly hasInstanceStore?: true;
  /** The service that operates it, if that is not its owner: `eks.amazonaws.com` for a node of EKS Auto Mode. */
  readonly managedBy?: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly roles: readonly string[];
  readonly group: string | undefined;
  readonly volumes: readonly InstanceVolume[];
}

interface InstanceVolume {
  readonly id: string;
  readonly device: string;
  readonly deleteOnTermination: boolean;
  /** The index of the EBS card that it is attached to, unless it is the first. */
  readonly card?: number;
  readonly isRoot?: true;
  /** It is not the root, but was created with the instance, from its image or launch template. */
  readonly isFromLaunch?: true;
}

export interface Group extends Scoped {
  readonly name: string;
  readonly arn?: string;
  readonly min: number;
  readonly max: number;
  readonly desired: number;
  readonly zones: readonly string[];
  /** The subnets that it launches into; absent if not reported. */
  readonly subnets?: readonly string[];
  readonly tags: Readonly<Record<string, string>>;
  readonly roles: readonly string[];
  readonly members: readonly GroupMember[];
  /** The ARNs of the target groups that it registers its machines with; absent if there are none. */
  readonly targetGroups?: readonly string[];
  /** If launches fail in a zone, it keeps trying there instead of using another. */
  readonly isBalancedOnly?: true;
  /** It fills its Capacity Reservations first, wherever they are, so its zones may stay uneven. */
  readonly prefersReservations?: true;
  readonly hasWarmPool?: true;
  /** The ARNs of the target groups whose health checks make it replace members. */
  readonly healthCheckedBy?: readonly string[];
  /** What else does, whose health checks firedrill doesn't read. */
  readonly otherHealthCheck?: "a Classic Load Balancer" | "VPC Lattice";
  /** The service that manages it, and alone may change it. */
  readonly managedBy?: string;
  /** Processes that are suspended, such as `Launch`. */
  readonly suspended: readonly string[];
  /** Its launch template as configured: the version may be `$Default` or `$Latest`. Undefined if it uses none. */
  readonly launchTemplate?: { readonly id: string; readonly version: string } | undefined;
  /** The id of the template in its mixed instances policy. Setting it as `launchTemplate` would drop that policy. */
  readonly mixedTemplate?: string;
}

export interface GroupMember {
  readonly instanceId: string;
  readonly zone: string;
  /** `Pending`, `InService`, `Terminating`, … */
  readonly lifecycle: string;
  readonly healthy: boolean;
  /** How many units of the group's desired capacity it counts for; defaults to one. */
  readonly weight?: number;
  /** It is protected from scale-in, so rebalancing doesn't remove it. */
  readonly isProtected?: true;
}

export interface Volume {
  readonly id: string;
  readonly name: string | undefined;
  readonly tags?: Readonly<Record<string, string>>;
  readonly zone: string;
  /** `creating`, `available`, `in-use`, … */
  readonly state: string;
  readonly kmsKey?: string;
  /** It may be attached to several instances, of which `attachment` is only one. */
  readonly isMultiAttach?: true;
  readonly attachment: { readonly instanceId: string; readonly state: string; readonly device: string } | undefined;
}

/** One etcd member: its entry in the member list, and its own status. */
export interface EtcdMember {
  /** Hexadecimal, as etcdctl prints it. */
  readonly id: string;
  readonly name: string;
  readonly learner: boolean;
  readonly clientUrls: readonly string[];
  readonly peerUrls?: readonly string[];
  /** The host of the endpoint at which it answered, as given in the environment file; absent if there was none. */
  readonly endpoint?: string;
  readonly endpointPort?: number;
  /** Undefined when it did not answer. */
  readonly status: EtcdStatus | undefined;
  readonly silence: string | undefined;
  /** The instance that hosts it, when one was found by its name or address. */
  readonly instanceId: string | undefined;
}

export interface EtcdStatus {
  /** The id of the member that it follows, hexadecimal; undefined while it knows no leader. */
  readonly leader: string | undefined;
  readonly term: number;
  readonly raftIndex: number;
  readonly dbSizeBytes: number;
  /** Reported from etcd 3.6 on; negative if there is no quota. */
  readonly quotaBytes?: number;
  readonly version: string;
  /** The cluster's alarms that this member knows of; absent if there are none. */
  readonly alarms?: readonly EtcdAlarm[];
}

/** Raised by a member, and active until someone disarms it. */
export interface EtcdAlarm {
  /** `NOSPACE`, `CORRUPT` */
  readonly name: string;
  readonly memberId: string;
}

interface EtcdStranger {
  readonly endpoint: string;
  readonly why: string;
  /** The id of the member that should answer there, if one has that address. */
  readonly inPlaceOf?: string | undefined;
}

export interface EtcdState {
  readonly clusterId: string;
  readonly members: readonly EtcdMember[];
  /** Endpoints from the environment file, as `host:port`, at which a non-member answers; absent if there are none. */
  readonly strangers?: readonly EtcdStranger[];
}

/** The subnets of all its interfaces. */
export function subnetsOf({ subnet, otherSubnets = [] }: Pick<Instance, "subnet" | "otherSubnets">): readonly string[] {
  return subnet === undefined ? otherSubnets : [subnet, ...otherSubnets.toSorted()];
}

/** An instance's volumes other than its root volume, sorted by device. */
export function dataVolumes({ volumes }: Pick<Instance, "volumes">): Instance["volumes"] {
  return volumes.filter(({ isRoot }) => !isRoot).sort((a, b) => (a.device < b.device ? -1 : 1));
}

/** A Kubernetes cluster as its API reports it at one moment, reduced to what drills need. */
export interface Cluster {
  /** The cluster's identity: the uid of namespace kube-system or, if `namespaced`, of the environment's first. */
  readonly uid: string;
  /** Only `namespaces` are visible. `nodes` is then empty, and the zones of pods are unknown. */
  readonly namespaced?: true;
  /** Set if pods and workloads were wanted from everywhere, but the credentials only allowed these namespaces. */
  readonly readableNamespaces?: readonly string[];
  readonly nodes: readonly Node[];
  readonly pods: readonly Pod[];
  readonly workloads: readonly Workload[];
  /** Of the kinds that own pods or workloads, and that these credentials can read. */
  readonly customResources?: readonly CustomResource[];
  readonly namespaces: readonly Namespace[];
}

export interface Node {
  readonly name: string;
  readonly uid: string;
  /** From `spec.providerID`: `i-…` on AWS; undefined elsewhere. */
  readonly instanceId: string | undefined;
  /** On the cluster's internal network; absent if not reported. */
  readonly address?: string;
  /** That of its kernel; absent if not reported. */
  readonly bootId?: string;
  /** The label topology.kubernetes.io/zone; `''` when there is none. */
  readonly zone: string;
  readonly ready: boolean;
  /** Cordoned. */
  readonly unschedulable: boolean;
  /** An autoscaler has decided to remove it. */
  readonly isMarkedForRemoval?: true;
  readonly labels: Labels;
  readonly annotations: Labels;
}

export type MeshKind = "linkerd" | "istio" | "istio-ambient";

/** The mesh that a pod is in. */
export interface PodMesh {
  readonly kind: MeshKind;
  /** The proxy's container or native sidecar; absent if the proxy runs on the node. */
  readonly proxy?: string;
  /** The namespace of its control plane, which Linkerd's pods name. */
  readonly namespace?: string;
  /** The revision of its control plane, which Istio's pods with sidecars name. */
  readonly revision?: string;
}

/** Who else owns a pod or a workload. */
export interface Ownership {
  /** Other names that select it, such as `kafka/events` for what that custom resource has created. */
  readonly owners?: readonly string[];
  /** The kinds of custom resource that own it directly: `argoproj.io/v1alpha1/Rollout`. */
  readonly customKinds?: readonly string[];
}

export interface CustomResource extends Pick<Workload, "namespace" | "uid" | "ref" | "labels" | "annotations"> {
  /** As kubectl takes it: `rollouts.argoproj.io`. */
  readonly resource: string;
}

export interface Pod extends Ownership {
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
  readonly terminating: boolean;
  /** It is terminating, but its kubelet is done with it, or isn't waited for. */
  readonly isStopped?: true;
  /** The mirror of a static pod, which only its node's kubelet can stop. */
  readonly mirror: boolean;
  /** For a mirror: the uid by which the kubelet knows the static pod. */
  readonly staticUid?: string;
  /** It can't stand in for another pod: it is static, or runs to completion like a Job's. */
  readonly apart?: true;
  readonly hostNetwork: boolean;
  readonly containers: readonly string[];
  /** Its native sidecars: init containers that keep running. Absent if it has none. */
  readonly sidecars?: readonly string[];
  /** Its default container; absent if that is the first. `applicationOf` covers both. */
  readonly application?: string;
  /** Absent if it is in no mesh. */
  readonly mesh?: PodMesh;
  readonly address: string | undefined;
  /** Its addresses in all IP families; absent if it only has one. */
  readonly addresses?: readonly string[];
  /** The termination grace period from its spec. */
  readonly graceSeconds?: number | undefined;
  /** Set if any of its containers has one, not counting a mesh's proxy. */
  readonly hasPreStop?: true;
  readonly hasReadinessProbe?: true;
  /** One for each container or sidecar that has a port; absent if none has. */
  readonly healthChecks?: readonly HealthCheck[];
}

/**
 * How to check whether a container answers: its readiness probe, or a connection to its first port. For a load balancer
 * target, its group's health check.
 */
export interface HealthCheck {
  /** Absent for a load balancer target. */
  readonly container?: string;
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

export interface Workload extends Ownership {
  /** `deployment`, `statefulset`, `daemonset`, `rollout`, or `replicaset` for those that anything else owns. */
  readonly kind: WorkloadKind;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** As pods refer to it: `deployment/web`. */
  readonly ref: string;
  readonly desired: number;
  readonly ready: number;
  /** Which version of its pods it is to run, and whether its controller is replacing them. */
  readonly release?: { readonly revision: string; readonly isRollingOut: boolean };
  readonly labels: Labels;
  readonly annotations: Labels;
}

export type WorkloadKind = "deployment" | "statefulset" | "daemonset" | "replicaset" | "rollout";

export interface Namespace {
  readonly name: string;
  readonly uid: string;
  readonly terminating: boolean;
  readonly labels: Labels;
}

export type Labels = Readonly<Record<string, string>>;

/**
 * The reason in `WatchedPod.waits` for a pod that has ended but can't be removed; the message lists its
 * finalizers.
 */
export const keptByFinalizer = "Finalizer";

/** Tag values to match, each with optional `*` wildcards. All must match. */
export type TagPatterns = Readonly<Record<string, string>>;
type Tags = Readonly<Record<string, string>>;

/** Whether the tags match all patterns. */
export function matchesPatterns(tags: Tags, patterns: TagPatterns): boolean {
  // A plan asks this of every pod many times, so it makes no arrays.
  for (const key in patterns) {
    const value = tags[key];
    if (value === undefined || !matchesPattern(value, patterns[key]!)) return false;
  }
  return true;
}

/**
 * Whether a text matches a pattern in which `*` stands for any text. Each part is searched for once, after the previous
 * one: as a regular expression, a pattern with many stars could take years.
 */
export function matchesPattern(value: string, pattern: string): boolean {
  if (!pattern.includes("*")) return value === pattern;
  const [first = "", ...parts] = pattern.split("*");
  const last = parts.pop()!;
  if (!value.startsWith(first)) return false;
  let from = first.length;
  for (const part of parts) {
    const at = value.indexOf(part, from);
    if (at === -1) return false;
    from = at + part.length;
  }
  return value.length - last.length >= from && value.endsWith(last);
}

/** The roles from the environment file that these tags match. */
export function rolesOf(tags: Tags, roles: Readonly<Record<string, TagPatterns>>): string[] {
  return Object.keys(roles).filter((role) => matchesPatterns(tags, roles[role]!));
}

/** What people call a machine: the first label of its name, such as `peer-3`. IP addresses are kept whole. */
export function shortName(name: string): string {
  if (/^[\d.]+$/.test(name)) return name;
  return /^[^.]+/.exec(name)?.[0] ?? name;
}

/** The tag and label in which Karpenter names the node pool of a machine. */
export const nodePoolKey = "karpenter.sh/nodepool";

/**
 * Keys of tags by which schedulers other than Auto Scaling mark the machines that they replace, the most telling first:
 * Karpenter also gives each machine a fleet of its own.
 */
const poolTags = [
  /node-?(pool|group)/i,
  /[/:].*(pool|provisioner|machine-?(set|deployment)|group[:-]?(id|name)$)/i,
  /[/:].*fleet/i,
];

/** What replaces a machine that is in no Auto Scaling Group, as `key=value`: `karpenter.sh/nodepool=default`. */
export function poolOf({ group, tags }: Pick<Instance, "group" | "tags">): string | undefined {
  if (group !== undefined) return undefined;
  const keys = Object.keys(tags).sort();
  const [key] = poolTags.flatMap((pattern) => keys.filter((one) => pattern.test(one)));
  if (key === undefined) return undefined;
  if (!(nodePoolKey in tags)) return `${key}=${tags[key]!}`;
  // Most clusters of an account have a pool named default.
  const cluster = clusterNameOf({ tags });
  return `${nodePoolKey}=${tags[nodePoolKey]}${cluster === undefined ? "" : ` of cluster ${cluster}`}`;
}

/** The tag that finds the machines of a pool named by {@link poolOf}, in any cluster. */
export function tagOfPool(pool: string): TagPatterns {
  const [key = "", ...value] = pool.replace(/ of cluster \S+$/, "").split("=");
  return { [key]: value.join("=") };
}

/** The Kubernetes cluster that a machine's tags name. */
export function clusterNameOf({ tags }: Pick<Instance, "tags">): string | undefined {
  const [owner] = Object.keys(tags).flatMap((key) => /^kubernetes\.io\/cluster\/(.+)/.exec(key)?.[1] ?? []);
  return tags["eks:eks-cluster-name"] ?? owner;
}
