import type {
  V1ContainerStatus,
  V1DaemonSet,
  V1Deployment,
  V1EndpointSlice,
  V1Lease,
  V1Node,
  V1ObjectMeta,
  V1Pod,
  V1PodTemplateSpec,
  V1ReplicaSet,
  V1StatefulSet,
  V2HorizontalPodAutoscaler,
} from "@kubernetes/client-node";
import {
  keptByFinalizer,
  type CollectionName,
  type PodTemplate,
  type WatchedLease,
  type WatchedNode,
  type WatchedObject,
  type WatchedObjects,
  type WatchedPod,
  type WatchedSlice,
  type WatchedWorkload,
} from "../../core/index.ts";
import {
  isServingEndpoint,
  replicaCountsOf,
  replicasWriterOf,
  scaledObjectStateOf,
  type ScaledObject,
} from "../../kubernetes-model/index.ts";
import { autoscalerStateOf } from "./autoscalers.ts";
import { containersOf, nodeOf, noticedMs, podOf } from "./objects.ts";
import { isOfDeployment, ownershipOf, podOwnershipOf, replicaSetIdentity } from "./owners.ts";

/** Reduces each collection's objects to the fields we need: there may be ten thousand, of several kilobytes each. */
export const shrinkers: { readonly [C in CollectionName]: (raw: never) => WatchedObjects[C] } = {
  pods: (raw) => watchedPod(raw),
  nodes: watchedNode,
  deployments: (raw: V1Deployment) => watchedWorkload("deployment", raw),
  replicasets: watchedReplicaSet,
  statefulsets: (raw: V1StatefulSet) => watchedWorkload("statefulset", raw),
  daemonsets: watchedDaemonSet,
  endpointslices: watchedSlice,
  horizontalpodautoscalers: (raw: V2HorizontalPodAutoscaler) => ({
    ...identityOf(raw.metadata),
    ...autoscalerStateOf(raw),
  }),
  scaledobjects: (raw: ScaledObject) => ({ ...identityOf(raw.metadata), ...scaledObjectStateOf(raw) }),
  leases: watchedLease,
};

function identityOf(metadata: V1ObjectMeta | undefined): WatchedObject {
  return {
    uid: metadata?.uid ?? "",
    name: metadata?.name ?? "",
    namespace: metadata?.namespace ?? "",
    version: metadata?.resourceVersion ?? "",
    labels: metadata?.labels ?? {},
  };
}

export function watchedPod(raw: V1Pod, pod = podOf(raw, () => "")): WatchedPod {
  const { node, phase, ready, terminating, apart, address, healthChecks, mesh } = pod;
  const names = containersOf(raw.spec).map(({ name }) => name);
  const sidecars = (raw.status?.initContainerStatuses ?? []).filter(({ name }) => names.includes(name));
  const containers = [...(raw.status?.containerStatuses ?? []), ...sidecars];
  const hasRun = containers.every(
    ({ state, restartCount }) => restartCount > 0 || state?.running !== undefined || state?.terminated !== undefined,
  );
  const waits = whyKept(raw) ?? (ready ? undefined : whyWaiting(raw));
  const restarts = containers.flatMap(({ name, restartCount }) =>
    restartCount > 0 ? [[name, restartCount] as const] : [],
  );
  return {
    ...identityOf(raw.metadata),
    node,
    ...podOwnershipOf(raw.metadata),
    phase,
    ready,
    terminating,
    started: containers.length > 0 && hasRun,
    address,
    containers: names,
    ...(mesh && { mesh }),
    ...(healthChecks && { healthChecks }),
    // A container that has exited is noticed at once.
    noticedMs: containers.every(({ state }) => state?.running) ? noticedMs(raw.spec) : 0,
    ...(apart && { apart }),
    ...(terminating && { stop: stopOf(raw, containers) }),
    ...(waits === undefined ? {} : { waits }),
    ...(restarts.length > 0 && { restarts: Object.fromEntries(restarts) }),
  };
}

const sigkill = 9;
/** The API's times have whole seconds, and come from two clocks. */
const clockToleranceMs = 3000;

function stopOf({ metadata, spec }: V1Pod, containers: readonly V1ContainerStatus[]): NonNullable<WatchedPod["stop"]> {
  const { deletionTimestamp = "", deletionGracePeriodSeconds: graceSeconds = 0 } = metadata ?? {};
  const deadlineMs = Date.parse(String(deletionTimestamp)) || 0;
  const exits = containers.flatMap(({ name: container, state }) => {
    if (!state?.terminated) return [];
    const { exitCode, reason, signal = exitCode > 128 ? exitCode - 128 : 0 } = state.terminated;
    const finishedAt = String(state.terminated.finishedAt ?? "");
    const wasEarly = Date.parse(finishedAt) < deadlineMs - clockToleranceMs;
    // The kubelet also reports 137 for a container that ran out of memory, or that it has lost.
    const wasKilled = signal === sigkill && reason === "Error" && !wasEarly;
    return [{ container, exitCode, finishedAt, ...(signal > 0 && { signal }), ...(wasKilled && { wasKilled }) }];
  });
  const requestedAt = new Date(deadlineMs - graceSeconds * 1000).toISOString();
  const isShortened = graceSeconds < (spec?.terminationGracePeriodSeconds ?? 0);
  return { requestedAt, graceSeconds, exits, ...(isShortened && { isShortened }) };
}

/** A grace period of 0 means that its kubelet is done with it, or isn't waited for: then only finalizers keep it. */
function whyKept({ metadata: { deletionGracePeriodSeconds, finalizers = [] } = {} }: V1Pod): WatchedPod["waits"] {
  return deletionGracePeriodSeconds === 0 && finalizers.length > 0
    ? { reason: keptByFinalizer, message: finalizers.join(",") }
    : undefined;
}

/** The reasons that every container waits for during start-up. */
const ordinary = new Set(["ContainerCreating", "PodInitializing"]);

function whyWaiting({ status }: V1Pod): WatchedPod["waits"] {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const held = containers
    .map(({ state }) => state?.waiting)
    .find((waiting) => waiting?.reason !== undefined && !ordinary.has(waiting.reason));
  const unmet = (wanted: string) =>
    status?.conditions?.find(({ type, status: value }) => type === wanted && value === "False");
  // It isn't initialized before its first init container runs either, but then something else is in the way.
  const isInitializing = status?.initContainerStatuses?.some(({ state, ready }) => state?.running && !ready);
  const { reason, message } =
    held ?? unmet("PodScheduled") ?? (isInitializing ? unmet("Initialized") : undefined) ?? {};
  return reason === undefined ? undefined : { reason, message };
}

function watchedNode(raw: V1Node): WatchedNode {
  const { zone, instanceId, ready, address, isMarkedForRemoval } = nodeOf(raw);
  return {
    ...identityOf(raw.metadata),
    zone,
    instanceId,
    ...(address === undefined ? {} : { address }),
    ready,
    terminating: raw.metadata?.deletionTimestamp !== undefined,
    ...(isMarkedForRemoval && { isMarkedForRemoval }),
  };
}

function watchedWorkload(kind: string, raw: V1Deployment | V1ReplicaSet | V1StatefulSet): WatchedWorkload {
  const { metadata, spec } = raw;
  const identity = identityOf(metadata);
  const scaledBy = replicasWriterOf(metadata)?.manager;
  return {
    ...identity,
    ref: `${kind}/${identity.name}`,
    ...ownershipOf(metadata, `${kind}/${identity.name}`),
    ...replicaCountsOf(kind, raw),
    template: templateOf(spec?.template),
    podLabels: spec?.template?.metadata?.labels ?? {},
    ...(scaledBy === undefined ? {} : { scaledBy }),
  };
}

function watchedReplicaSet(raw: V1ReplicaSet): WatchedWorkload {
  const ownerDesired = Number(raw.metadata?.annotations?.["rollout.argoproj.io/desired-replicas"]);
  return {
    ...watchedWorkload("replicaset", raw),
    ...replicaSetIdentity(raw),
    ofDeployment: isOfDeployment(raw),
    ...(Number.isInteger(ownerDesired) && { ownerDesired }),
  };
}

/** As in `linkerd.io/inject`, `kuma.io/sidecar-injection`, `dapr.io/enabled` and `istio.io/rev`. */
const injectionKey = /(inject(ion|-\w+)?|\/enabled|^istio\.io\/(rev|dataplane-mode))$/;

function templateOf({ metadata, spec }: V1PodTemplateSpec = {}): PodTemplate {
  const switches = [...Object.entries(metadata?.labels ?? {}), ...Object.entries(metadata?.annotations ?? {})].filter(
    ([key]) => injectionKey.test(key),
  );
  return {
    containers: containersOf(spec).map(({ name }) => name),
    injection: Object.fromEntries(switches.map(([key, value]) => [key, !/^(false|disabled|none)$/i.test(value)])),
  };
}

function watchedLease({ metadata, spec }: V1Lease): WatchedLease {
  return { ...identityOf(metadata), lastsMs: (spec?.leaseDurationSeconds ?? 0) * 1_000 };
}

function watchedDaemonSet({ metadata, spec, status }: V1DaemonSet): WatchedWorkload {
  const counts = replicaCountsOf("daemonset", { metadata, status });
  const identity = identityOf(metadata);
  return {
    ...identity,
    ref: `daemonset/${identity.name}`,
    ...ownershipOf(metadata, `daemonset/${identity.name}`),
    ...counts,
    // A node has one pod, old or new.
    all: counts.updated,
    template: templateOf(spec?.template),
    podLabels: spec?.template.metadata?.labels ?? {},
  };
}

function watchedSlice({ metadata, endpoints }: V1EndpointSlice): WatchedSlice {
  // A Service without addresses has null there.
  const all: V1EndpointSlice["endpoints"] | null | undefined = endpoints;
  return {
    ...identityOf(metadata),
    service: metadata?.labels?.["kubernetes.io/service-name"],
    endpoints: (all ?? []).map(({ addresses, conditions, hostname, nodeName, targetRef }) => ({
      address: addresses[0] ?? "",
      podUid: targetRef?.uid,
      node: nodeName,
      ...(hostname && { hostname }),
      ready: isServingEndpoint({ conditions }),
    })),
  };
}
