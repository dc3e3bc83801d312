/** Kubernetes: calls, lists and watches, all over one connection. */
import type { ClusterWatch } from "../../core/index.ts";
import type { ListingConnection } from "./pod-lists.ts";
import type * as kubeconfig from "./kubeconfig.ts";
import type * as plugin from "./plugin.ts";
import type * as list from "./list.ts";
import type { WatchesInput } from "./watches.ts";

export {
  chaosKinds,
  chaosResource,
  chaosVersion,
  groupOf,
  mayWe,
  requestFor,
  resources,
  versionOf,
  whereToList,
  whoAreWe,
  type ChaosKind,
  type ObjectRef,
  type Resource,
} from "./api.ts";
export type { CpuAmounts, KubernetesClient, KubernetesObject, ListingOptions, PodRef } from "./client.ts";
export { PodLists } from "./pod-lists.ts";
export type { ServerAddress } from "./transport.ts";
export type { LoadedKubeconfig } from "./config.ts";
export type { KubernetesConnection, KubernetesOptions, KubernetesRequest } from "./connection.ts";
export {
  hasTwoBudgets,
  inFewWords,
  isConflict,
  isForbidden,
  unlessForbidden,
  isGone,
  isNotStarted,
  isPassing,
  KubernetesFailure,
  pauseAfter,
  unlessGone,
} from "./failure.ts";
export { autoscalerStateOf, stuckAutoscalerWords, whyCannotScale } from "./autoscalers.ts";
export * from "./scalers.ts";
export * from "./karpenter.ts";
export * from "./mesh.ts";
export * from "./mesh-certificates.ts";
export { podMetrics } from "./pod-metrics.ts";
export { listPodRequests, listPodUsage, totalAmount, type Amounts } from "./pod-usage.ts";
export { callsBetween, outboundSeries } from "./proxy-calls.ts";
export { hasTrafficMetrics, MetricsForbidden, ProxyMetrics, seriesIn, type Series } from "./proxy-metrics.ts";
export { containerOn, isAuxiliaryName, servicePortsOf, type ServicePort } from "./service-ports.ts";
export * from "./webhooks.ts";
export * from "./routes.ts";
export { readIngressRoutes, type IngressRoute } from "./ingress.ts";
export { shrinkers } from "./watched.ts";
export { deleteJob, jobProgress } from "./jobs.ts";
export { answersFunction } from "./far-end.ts";
export { containersOf, healthChecksOf } from "./objects.ts";
export { worstSaid, type PodSays } from "./pod-probing.ts";
/** The API's own types, for code that changes single objects or needs more of them than drills do. */
export type {
  V1Container,
  V1DaemonSet,
  V1Deployment,
  V1EndpointSlice,
  V1HorizontalPodAutoscaler,
  V1Job,
  V1Namespace,
  V1NetworkPolicy,
  V1Node,
  V1NodeSelector,
  V1PersistentVolume,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodDisruptionBudget,
  V1PodSpec,
  V1Probe,
  V1ReplicaSet,
  V1Service,
  V1StatefulSet,
  V1ValidatingWebhookConfiguration,
} from "@kubernetes/client-node";

// Loaded on first use: most commands need none of it.
export const readKubeconfig: typeof kubeconfig.readKubeconfig = async (...args) =>
  (await import("./kubeconfig.ts")).readKubeconfig(...args);
export type KubeconfigEntry = kubeconfig.Entry;
export const filesOf = async (paths: string) => (await import("./kubeconfig.ts")).filesOf(paths);
export const loginProgram: typeof plugin.loginProgram = async (...args) =>
  (await import("./plugin.ts")).loginProgram(...args);
export const sentTokenFile: typeof plugin.sentTokenFile = async (...args) =>
  (await import("./plugin.ts")).sentTokenFile(...args);
export const clientOn = async (connection: ListingConnection) => (await import("./client.ts")).clientOn(connection);
export const listAll: typeof list.listAll = async (...args) => (await import("./list.ts")).listAll(...args);

/** Loads the library for commands in containers now, so that the first command doesn't stall running probes. */
export async function preloadExec(): Promise<void> {
  await import("./library.ts");
}

export function watchCluster(input: WatchesInput): ClusterWatch {
  let loaded: Promise<ClusterWatch> | undefined;
  const watches = () => (loaded ??= import("./watches.ts").then((found) => found.watchCluster(input)));
  return {
    open: async (scope) => (await watches()).open(scope),
    list: async (scope) => (await watches()).list(scope),
    close: async () => (await loaded)?.close(),
  };
}
export { beyondNamespaces, namespacesInWords, seesCluster } from "./namespaced.ts";
export { readableNamespaces } from "./readable-namespaces.ts";
export { isOfDeployment, listWorkloads, ownerOf, ownershipOf, replicaSetRef, withWorkloadOwners } from "./owners.ts";
export { outboundSockets, readSocketTables, type Socket } from "./sockets.ts";
export { leadersAmong, leaseOf, podHolding, type Leader, type Lease } from "./leases.ts";
export { warningReader } from "./warnings.ts";
