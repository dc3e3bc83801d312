import type {
  V1DaemonSet,
  V1Deployment,
  V1Endpoint,
  V1ObjectMeta,
  V1ReplicaSet,
  V1StatefulSet,
} from "@kubernetes/client-node";

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly lastTransitionTime?: Date | string;
}

interface PodOrNode {
  readonly status?: { readonly conditions?: readonly Condition[] } | undefined;
}

export function readyConditionOf({ status }: PodOrNode): Condition | undefined {
  return status?.conditions?.find(({ type }) => type === "Ready");
}

/** A terminating pod may still be ready. */
export function isReady(object: PodOrNode): boolean {
  return readyConditionOf(object)?.status === "True";
}

/** Whether a pod counts for its ReplicaSet, its disruption budget and its Services. */
export function isHealthyPod(pod: PodOrNode & { readonly metadata?: V1ObjectMeta }): boolean {
  return pod.metadata?.deletionTimestamp === undefined && isReady(pod);
}

/**
 * Whether an address of a Service counts as available. With `publishNotReadyAddresses` it is always `ready`, and only
 * the other two conditions tell. One that is missing or null is unknown, which Kubernetes takes for good.
 */
export function isServingEndpoint({ conditions }: Pick<V1Endpoint, "conditions">): boolean {
  return conditions?.ready !== false && conditions?.serving !== false && conditions?.terminating !== true;
}

/** A pod in such a phase never runs again, and holds nothing on its node. */
export function isTerminalPhase(phase: string | undefined): boolean {
  return phase === "Succeeded" || phase === "Failed";
}

/** Whether a pod runs, or is still going to. */
export function isActivePod({
  phase,
  terminating,
}: {
  readonly phase: string;
  readonly terminating: boolean;
}): boolean {
  return !terminating && !isTerminalPhase(phase);
}

export interface ReplicaCounts {
  readonly desired: number;
  /** With the present template. */
  readonly updated: number;
  /** Old and new. */
  readonly all: number;
  readonly ready: number;
  /** Ready for `minReadySeconds`. */
  readonly available: number;
  /** Its controller has seen the present spec; otherwise the counts are about an earlier one. */
  readonly observed: boolean;
}

/** What a workload's controller reports. The API leaves out most counts that are 0. @param kind `deployment` */
export function replicaCountsOf(
  kind: string,
  object: V1Deployment | V1StatefulSet | V1ReplicaSet | V1DaemonSet = {},
): ReplicaCounts {
  // An Argo Rollout has it as a string.
  const observed = Number(object.status?.observedGeneration ?? 0) >= (object.metadata?.generation ?? 0);
  if (kind === "daemonset") {
    const { status } = object as V1DaemonSet;
    return {
      desired: status?.desiredNumberScheduled ?? 0,
      updated: status?.updatedNumberScheduled ?? 0,
      all: status?.currentNumberScheduled ?? 0,
      ready: status?.numberReady ?? 0,
      available: status?.numberAvailable ?? 0,
      observed,
    };
  }
  const { spec, status } = object as V1Deployment;
  return {
    desired: spec?.replicas ?? 1,
    // A ReplicaSet has only one version.
    updated: (kind === "replicaset" ? status?.replicas : status?.updatedReplicas) ?? 0,
    all: status?.replicas ?? 0,
    ready: status?.readyReplicas ?? 0,
    available: status?.availableReplicas ?? 0,
    observed,
  };
}
