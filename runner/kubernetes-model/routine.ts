/**
 * What the platform does anyway, which is neither an outage nor a recovery: autoscalers remove nodes and resize
 * workloads, teams roll out releases, and the API server's tunnel to the pods comes and goes. Probes, faults, target
 * records, the judge and the health checks of campaigns all ask here.
 */
import type {
  V1DaemonSet,
  V1Deployment,
  V1Node,
  V1ObjectMeta,
  V1ReplicaSet,
  V1StatefulSet,
  V2HorizontalPodAutoscaler,
} from "@kubernetes/client-node";
import { formatRef, type ScaledObjectState } from "../core/index.ts";
import { replicaCountsOf } from "./readiness.ts";

/** Those of Cluster Autoscaler, and of Karpenter since and before its version 1. A mere candidate has another one. */
const removalTaints = ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"];

/** Whether an autoscaler has decided to remove a node. Karpenter also taints one that others delete, but only then. */
export function isMarkedForRemoval({ metadata, spec }: V1Node): boolean {
  return !metadata?.deletionTimestamp && (spec?.taints ?? []).some(({ key }) => removalTaints.includes(key));
}

interface FollowedNode {
  readonly uid: string;
  readonly terminating: boolean;
  readonly isMarkedForRemoval?: true;
}

/**
 * The uids of the nodes that an autoscaler is removing or has removed, although they worked. Autoscalers also remove
 * dead nodes, which doesn't make up for their loss.
 *
 * @param before the previous result
 * @param nodes those that exist now
 */
export function scaledInNodes<T extends FollowedNode>(
  before: ReadonlySet<string>,
  nodes: Iterable<T>,
  works: (node: T) => boolean,
): ReadonlySet<string> {
  const removed = new Set(before);
  for (const node of nodes) {
    if (node.isMarkedForRemoval && works(node)) removed.add(node.uid);
    // The autoscaler has changed its mind.
    else if (!node.isMarkedForRemoval && !node.terminating) removed.delete(node.uid);
  }
  return removed;
}

interface Replicas {
  readonly desired: number;
  readonly ready: number;
}

/** What a workload is held to while others resize it. */
export interface ReplicaLevel extends Replicas {
  /** Fewer ready pods are an outage. New replicas only count once they have been ready. */
  readonly required: number;
  /** It has lost a ready pod or been given new replicas, and no pod has become ready since. */
  readonly isStalled: boolean;
  /** It was scaled down in this state, and no pod has become ready since: nothing shows that one could. */
  readonly scaledAway?: { readonly required: number; readonly ready: number } | undefined;
}

export function firstLevel({ desired, ready }: Replicas): ReplicaLevel {
  return { desired, ready, required: desired, isStalled: ready < desired };
}

/** Takes each report of a workload's controller, in order. The same one may be given again. */
export function nextLevel(last: ReplicaLevel, { desired, ready }: Replicas): ReplicaLevel {
  const required = Math.min(desired, Math.max(last.required, ready));
  if (ready > last.ready) return { desired, ready, required, isStalled: false };
  // A workload that is woken from zero has to get one pod ready.
  const owed = Math.max(last.required, Math.min(1, last.desired));
  const isScaledAway = last.isStalled && last.ready < owed && desired < owed;
  return {
    ...{ desired, ready, required },
    isStalled: last.isStalled || ready < last.ready || desired > last.desired,
    scaledAway: last.scaledAway ?? (isScaledAway ? { required: owed, ready: last.ready } : undefined),
  };
}

/**
 * How many members a workload or a group needs to be back: as many as served before, or as it wants now if that is
 * fewer. One that is gone or wants none has not shown that it recovers.
 *
 * @param desired undefined if it is gone
 * @param mayVanish whether it may have been meant to go
 */
export function requiredAfterResize(
  was: { readonly serving: number; readonly desired?: number | undefined },
  desired: number | undefined,
  mayVanish: boolean,
): { readonly required: number; readonly resized?: { readonly from: number; readonly to: number } } {
  if (was.desired === undefined) return { required: was.serving };
  const before = Math.min(was.serving, was.desired);
  const to = desired ?? 0;
  if (to >= before || (to === 0 && !mayVanish)) return { required: before };
  return { required: to, resized: { from: was.desired, to } };
}

/** Which version of its pods a workload is to run. */
export interface Release {
  /** Changes with each rollout, but not with the number of replicas. */
  readonly revision: string;
  /** Its controller is replacing pods. A rollout that is paused, partitioned or past its deadline may stay for good. */
  readonly isRollingOut: boolean;
}

/** @param kind `deployment` */
export function releaseOf(kind: string, object: V1Deployment | V1ReplicaSet | V1StatefulSet | V1DaemonSet): Release {
  const { annotations = {}, uid = "" } = object.metadata ?? {};
  const { all, updated } = replicaCountsOf(kind, object);
  if (kind === "statefulset") {
    const { spec, status } = object as V1StatefulSet;
    const { type, rollingUpdate } = spec?.updateStrategy ?? {};
    const isHeld = type === "OnDelete" || Boolean(rollingUpdate?.partition);
    return {
      revision: status?.updateRevision ?? "",
      isRollingOut: !isHeld && status?.currentRevision !== status?.updateRevision,
    };
  }
  if (kind === "daemonset")
    return {
      // The API server still raises it with each change of the template.
      revision: annotations["deprecated.daemonset.template.generation"] ?? "",
      isRollingOut: (object as V1DaemonSet).spec?.updateStrategy?.type !== "OnDelete" && all > updated,
    };
  // Controllers such as Argo Rollouts make a ReplicaSet for each release.
  if (kind === "replicaset")
    return { revision: replicaCountsOf(kind, object).desired > 0 ? uid : "", isRollingOut: false };
  const { spec, status } = object as V1Deployment;
  const isStuck = status?.conditions?.some((one) => one.type === "Progressing" && one.status === "False");
  return {
    revision: annotations["deployment.kubernetes.io/revision"] ?? "",
    isRollingOut: !spec?.paused && !isStuck && all > updated,
  };
}

interface ReleasedWorkload extends Replicas {
  readonly uid: string;
  readonly release?: Release | undefined;
}

/**
 * What explains the pods that a workload lacks now, apart from a failure.
 *
 * @param first the same workload when it was first seen; undefined if it didn't exist
 */
export function routineChangeOf(
  first: ReleasedWorkload | undefined,
  now: ReleasedWorkload,
): "scale-up" | "rollout" | undefined {
  if (first?.uid !== now.uid) return "rollout";
  if (now.desired > first.desired && now.ready >= Math.min(first.ready, first.desired)) return "scale-up";
  const isRollingOut = first.release?.isRollingOut || now.release?.isRollingOut;
  return isRollingOut || first.release?.revision !== now.release?.revision ? "rollout" : undefined;
}

/** Who last set the number of replicas, and through which subresource. Lists omit this; watches don't. */
export function replicasWriterOf(
  metadata: V1ObjectMeta | undefined,
): { readonly manager?: string; readonly subresource?: string } | undefined {
  const setters = (metadata?.managedFields ?? []).filter(
    ({ fieldsV1 }) => "f:replicas" in ((fieldsV1 as { "f:spec"?: object } | undefined)?.["f:spec"] ?? {}),
  );
  return setters.sort((a, b) => (String(a.time) < String(b.time) ? 1 : -1))[0];
}

/** The field managers under which an object's controller has written its status. */
export function statusWritersOf(metadata: V1ObjectMeta | undefined): string[] {
  return (metadata?.managedFields ?? []).flatMap(({ manager, subresource }) =>
    subresource === "status" && manager ? [manager] : [],
  );
}

/** What a workload's HorizontalPodAutoscaler shows of a change of its size. */
export interface AutoscalerEvidence {
  /** From {@link statusWritersOf}. The controller scales under the same name: `k3s`, or `vpa-recommender` on GKE. */
  readonly writers?: readonly string[];
  /** Its status asks for the new size. It also adopts a size that others set, so this only counts without `writers`. */
  readonly asksForIt: boolean;
}

/** Whether an autoscaler set a workload's size. KEDA scales up from zero by itself. */
export function isScaledByAutoscaler(manager: string | undefined, evidence?: AutoscalerEvidence): boolean {
  const { writers = [], asksForIt = false } = evidence ?? {};
  if (manager === undefined) return asksForIt;
  if (manager.startsWith("kubectl")) return false;
  const names = ["kube-controller-manager", "keda", "keda-operator", ...writers];
  return names.includes(manager) || (writers.length === 0 && asksForIt);
}

/**
 * The positions of the metrics that a HorizontalPodAutoscaler can't read, if it reads others. It then reports that it
 * is inactive while those ask for fewer pods, but still scales up on them. An unread metric keeps an empty entry.
 */
export function unreadAmongMetrics({ spec, status }: Partial<V2HorizontalPodAutoscaler>): number[] {
  const { metrics = [] } = spec ?? {};
  const isFailing = status?.conditions?.some(
    (one) => one.type === "ScalingActive" && one.status === "False" && /^FailedGet\w+Metric$/.test(one.reason ?? ""),
  );
  const unread = [...metrics.keys()].filter((index) => !status?.currentMetrics?.[index]?.type);
  return isFailing && unread.length < metrics.length ? unread : [];
}

/** The parts of KEDA's ScaledObject that we read. */
export interface ScaledObject {
  readonly metadata?: V1ObjectMeta;
  readonly spec?: { readonly scaleTargetRef?: { readonly kind?: string; readonly name: string } };
  readonly status?: { readonly conditions?: readonly { readonly type: string; readonly status: string }[] };
}

/** What KEDA's HorizontalPodAutoscaler doesn't show: a pause deletes it, and a fallback feeds it a made-up metric. */
export function scaledObjectStateOf({ metadata, spec, status }: ScaledObject): ScaledObjectState {
  const is = (type: string): boolean =>
    (status?.conditions ?? []).some((one) => one.type === type && one.status === "True");
  const { kind = "Deployment", name = "" } = spec?.scaleTargetRef ?? {};
  return {
    ref: `scaledobject/${metadata?.name ?? ""}`,
    workload: formatRef({ kind, name }),
    isPaused: is("Paused"),
    isFallingBack: is("Fallback"),
  };
}

/**
 * Whom an API server's failure to proxy a request is about. `unreachable`: the pod refused the connection, or no packet
 * came back. `not-http`: it accepted, and gave no HTTP response. `tunnel`: nothing is known about the pod.
 *
 * The status is 503 for all of them, and konnectivity has no object in the API, so only the message can tell. Tunnels
 * differ in their words, so this recognises Go's errors about the pod, and blames it for nothing else.
 *
 * @returns undefined if it is another failure
 */
export function proxyFailureOf(message: string, podAddress: string): "unreachable" | "not-http" | "tunnel" | undefined {
  const cause = /error trying to reach service: (.*)/.exec(message)?.[1];
  if (cause === undefined) return undefined;
  const [, operation, peer] = /\b(dial|read|write) tcp (?:\S+->)?\[?([\da-f.:]+?)\]?:\d+: /.exec(cause) ?? [];
  if (peer === podAddress) return operation === "dial" ? "unreachable" : "not-http";
  return /^((unexpected )?EOF\b|(net\/)?http2?: |(remote error: )?tls: |malformed )/.test(cause)
    ? "not-http"
    : "tunnel";
}
