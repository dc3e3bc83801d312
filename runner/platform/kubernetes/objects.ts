import type {
  V1Container,
  V1DaemonSet,
  V1Deployment,
  V1Namespace,
  V1Node,
  V1ObjectMeta,
  V1Pod,
  V1PodSpec,
  V1Probe,
  V1ReplicaSet,
  V1StatefulSet,
} from "@kubernetes/client-node";
import {
  parseRef,
  type HealthCheck,
  type Labels,
  type Namespace,
  type Node,
  type Pod,
  type Workload,
  type WorkloadKind,
} from "../../core/index.ts";
import { isMarkedForRemoval, isReady, releaseOf, replicaCountsOf } from "../../kubernetes-model/index.ts";
import { defaultContainerOf, isProxyContainer, podMeshOf } from "./mesh.ts";
import { isOfDeployment, ownershipOf, podOwnershipOf, replicaSetIdentity } from "./owners.ts";

/**
 * What is kept of each object: a V1Pod is several kilobytes, and there may be ten thousand. They arrive as raw JSON,
 * with the library's field names; dates are strings.
 */
export function nodeOf({ metadata, spec, status }: V1Node): Node {
  const address = status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
  return {
    name: metadata?.name ?? "",
    uid: metadata?.uid ?? "",
    ...(address === undefined ? {} : { address }),
    ...(status?.nodeInfo?.bootID ? { bootId: status.nodeInfo.bootID } : {}),
    instanceId: /\/(i-[0-9a-z]+)$/.exec(spec?.providerID ?? "")?.[1],
    zone: metadata?.labels?.["topology.kubernetes.io/zone"] ?? "",
    ready: isReady({ status }),
    unschedulable: spec?.unschedulable ?? false,
    ...(isMarkedForRemoval({ metadata, spec }) && { isMarkedForRemoval: true }),
    labels: metadata?.labels ?? {},
    annotations: metadata?.annotations ?? {},
  };
}

/** @param zoneOfNode by the name of the node; `''` for one that isn't known */
export function podOf({ metadata, spec, status }: V1Pod, zoneOfNode: (node: string) => string): Pod {
  const node = spec?.nodeName || undefined;
  const addresses = (status?.podIPs ?? []).map(({ ip }) => ip);
  const staticUid = metadata?.annotations?.["kubernetes.io/config.mirror"];
  const mirror = staticUid !== undefined;
  const healthChecks = healthChecksOf(spec, metadata);
  const sidecars = sidecarsOf(spec).map(({ name }) => name);
  const application = defaultContainerOf({ metadata, spec });
  const mesh = podMeshOf({ metadata, spec });
  const own = containersOf(spec).filter(({ name }) => !isProxyContainer(name));
  const endsByItself = (spec?.restartPolicy ?? "Always") !== "Always";
  return {
    namespace: metadata?.namespace ?? "",
    name: metadata?.name ?? "",
    uid: metadata?.uid ?? "",
    labels: metadata?.labels ?? {},
    node,
    zone: node === undefined ? "" : zoneOfNode(node),
    ...podOwnershipOf(metadata),
    phase: status?.phase ?? "Unknown",
    ready: isReady({ status }),
    terminating: metadata?.deletionTimestamp !== undefined,
    ...(metadata?.deletionGracePeriodSeconds === 0 && { isStopped: true }),
    mirror,
    ...(mirror && { staticUid }),
    ...(mirror || endsByItself ? { apart: true } : {}),
    hostNetwork: spec?.hostNetwork ?? false,
    containers: (spec?.containers ?? []).map(({ name }) => name),
    ...(sidecars.length > 0 && { sidecars }),
    ...(application !== undefined && application !== spec?.containers[0]?.name && { application }),
    ...(mesh && { mesh }),
    address: status?.podIP || undefined,
    ...(addresses.length > 1 ? { addresses } : {}),
    graceSeconds: spec?.terminationGracePeriodSeconds,
    ...(own.some(({ lifecycle }) => lifecycle?.preStop) && { hasPreStop: true }),
    ...(own.some(({ readinessProbe }) => readinessProbe) && { hasReadinessProbe: true }),
    ...(healthChecks && { healthChecks }),
  };
}

export function deploymentOf(raw: V1Deployment): Workload {
  return workloadOf("deployment", raw);
}

export function statefulSetOf(raw: V1StatefulSet): Workload {
  return workloadOf("statefulset", raw);
}

/** Undefined if it is part of a Deployment. */
export function replicaSetOf(raw: V1ReplicaSet): Workload | undefined {
  if (isOfDeployment(raw)) return undefined;
  const { rolloutUid: uid, ...identity } = replicaSetIdentity(raw);
  return {
    ...workloadOf("replicaset", raw),
    ...identity,
    ...(uid !== undefined && { kind: "rollout", name: parseRef(identity.ref).name, uid, labels: {}, annotations: {} }),
  };
}

export function daemonSetOf(raw: V1DaemonSet): Workload {
  return workloadOf("daemonset", raw);
}

function workloadOf(kind: WorkloadKind, raw: V1Deployment | V1StatefulSet | V1ReplicaSet | V1DaemonSet): Workload {
  const { metadata } = raw;
  const { desired, ready } = replicaCountsOf(kind, raw);
  const name = metadata?.name ?? "";
  return {
    kind,
    namespace: metadata?.namespace ?? "",
    name,
    uid: metadata?.uid ?? "",
    ref: `${kind}/${name}`,
    ...(kind !== "replicaset" && ownershipOf(metadata, `${kind}/${name}`)),
    desired,
    ready,
    release: releaseOf(kind, raw),
    labels: metadata?.labels ?? {},
    annotations: annotationsOf(metadata),
  };
}

/** Without the one that repeats the whole object. */
export function annotationsOf(metadata: V1ObjectMeta | undefined): Labels {
  const { "kubectl.kubernetes.io/last-applied-configuration": _applied, ...rest } = metadata?.annotations ?? {};
  return rest;
}

export function namespaceOf({ metadata, status }: V1Namespace): Namespace {
  return {
    name: metadata?.name ?? "",
    uid: metadata?.uid ?? "",
    terminating: status?.phase === "Terminating",
    labels: metadata?.labels ?? {},
  };
}

const minTimeoutMs = 1_000;

/** There may be ten thousand pods but hardly more distinct checks than workloads, so equal ones are shared. */
const known = new Map<string, readonly HealthCheck[]>();

function sidecarsOf(spec: V1PodSpec | undefined): V1Container[] {
  return (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always");
}

/** The containers that run as long as the pod does. */
export function containersOf(spec: V1PodSpec | undefined): V1Container[] {
  return [...(spec?.containers ?? []), ...sidecarsOf(spec)];
}

/**
 * How each container can be checked: like its readiness probe, or else by connecting to its first port. In a mesh the
 * proxy accepts every connection, so only HTTP checks count.
 */
export function healthChecksOf(
  spec: V1PodSpec | undefined,
  metadata?: V1ObjectMeta,
): readonly HealthCheck[] | undefined {
  const isMeshed = podMeshOf({ metadata, spec }) !== undefined;
  const checks = containersOf(spec).flatMap((container) => {
    const check = readinessCheckOf(container) ?? portCheckOf(container);
    return check && (check.http || !isMeshed) ? [{ container: container.name, ...check }] : [];
  });
  if (checks.length === 0) return undefined;
  const key = JSON.stringify(checks);
  const same = known.get(key) ?? checks;
  known.set(key, same);
  return same;
}

function portCheckOf({ ports = [] }: V1Container): HealthCheck | undefined {
  const first = ports.find(({ protocol = "TCP" }) => protocol === "TCP");
  return first && { port: first.containerPort, timeoutMs: minTimeoutMs };
}

function readinessCheckOf({ readinessProbe, ports = [] }: V1Container): HealthCheck | undefined {
  const { httpGet, tcpSocket, grpc, timeoutSeconds = 1 } = readinessProbe ?? {};
  const asked = httpGet?.port ?? tcpSocket?.port ?? grpc?.port;
  if (asked === undefined) return undefined;
  const port = ports.find(({ name }) => name === asked)?.containerPort ?? Number(asked);
  if (!Number.isInteger(port)) return undefined;
  const timeoutMs = Math.max(minTimeoutMs, timeoutSeconds * 1_000);
  if (!httpGet) return { port, timeoutMs };
  const host = httpGet.httpHeaders?.find(({ name }) => name.toLowerCase() === "host")?.value;
  return {
    port,
    http: { isTls: httpGet.scheme === "HTTPS", path: httpGet.path || "/", ...(host === undefined ? {} : { host }) },
    timeoutMs,
  };
}

/**
 * How long a pod may fail its readiness check before its kubelet says that it isn't ready, in milliseconds; 0 without
 * one.
 */
export function noticedMs(spec: V1PodSpec | undefined): number {
  return Math.max(
    0,
    ...containersOf(spec).flatMap(({ readinessProbe }) => (readinessProbe ? [timeOf(readinessProbe)] : [])),
  );
}

function timeOf({ failureThreshold = 3, periodSeconds = 10, timeoutSeconds = 1 }: V1Probe): number {
  return (failureThreshold * periodSeconds + timeoutSeconds) * 1_000;
}
