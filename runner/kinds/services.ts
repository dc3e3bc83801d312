/** Finds the Kubernetes Service that a drill names, or that belongs to a workload. Only reads. */
import { suggest } from "../../scenarios/nearest.ts";
import { serviceHost, type ServiceRef } from "../../scenarios/service.ts";
import { quoted } from "../../scenarios/shell.ts";
import {
  ExpectedError,
  isOwnedBy,
  listed,
  NothingSelected,
  ownerRefsOf,
  parseRef,
  type ClusterWatch,
  type Labels,
  type PodMesh,
  type Target,
  type WatchedPod,
  type WatchedSlice,
} from "../core/index.ts";
import {
  isAuxiliaryName,
  listWorkloads,
  isProxyContainer,
  podMeshOf,
  resources,
  servicePortsOf,
  withWorkloadOwners,
  type KubernetesClient,
  type PodAddress,
  type ServicePort,
  type V1Pod,
  type V1Service,
} from "../platform/index.ts";
import { pinningOf, waysInto, type WayIn } from "./ways-in.ts";

/** One port of a Service, and what is behind it now. */
export interface FoundService extends Omit<ServicePort, "name"> {
  readonly namespace: string;
  readonly name: string;
  readonly host: string;
  /** Where clients connect: the pods' port if it is headless. */
  readonly port: number;
  /** What the cluster's DNS answers for it. */
  readonly addresses: readonly string[];
  /** Those of its pods, which may listen on others too. */
  readonly declaredPorts: readonly number[];
  /** Its ready pods; only those of the workload, if it was found by one and leads to any of them. */
  readonly pods: readonly PodAddress[];
  readonly isHeadless: boolean;
  readonly isReady: boolean;
  /** The setting that keeps each client with some of its pods. */
  readonly pinnedBy: string | undefined;
  readonly ways: readonly WayIn[];
  readonly mesh: PodMesh | undefined;
  readonly podLabels: Labels | undefined;
  readonly selector: Labels | undefined;
  /** One of its pods, in full. */
  readonly pod: V1Pod | undefined;
  /** All that serve gRPC to clients. */
  readonly grpcPorts: readonly number[];
  /** The workload's other Services, and this one's other ports, unless the choice was given. */
  readonly alternatives: readonly string[];
}

/** A namespace's pods, and which Services lead to them. */
export interface Backends<P = WatchedPod> {
  readonly namespace: string;
  readonly pods: readonly P[];
  readonly slices: readonly WatchedSlice[];
}

type Backend = Pick<WatchedPod, "uid" | "name" | "labels" | "workload" | "owners" | "ready" | "terminating">;

export async function readBackends(cluster: Pick<ClusterWatch, "list">, namespace: string): Promise<Backends> {
  const [pods, slices, workloads] = await Promise.all([
    cluster.list({ collection: "pods", namespace }),
    cluster.list({ collection: "endpointslices", namespace }),
    listWorkloads(cluster, namespace),
  ]);
  return { namespace, pods: withWorkloadOwners(pods, workloads), slices };
}

function endpointsOf(service: string, { slices }: Pick<Backends, "slices">) {
  return slices.flatMap((slice) => (slice.service === service ? slice.endpoints : []));
}

export function podsBehind<P extends { readonly uid: string }>(
  service: string,
  backends: Omit<Backends<P>, "namespace">,
): P[] {
  const uids = new Set(endpointsOf(service, backends).map(({ podUid }) => podUid));
  return backends.pods.filter(({ uid }) => uids.has(uid));
}

/**
 * The names of the Services that lead to a workload's pods, best first: one for clients, with most of its pods, few
 * others, an address of its own, and the workload's name.
 */
export function servicesOfWorkload(
  workload: string,
  backends: Omit<Backends<Pick<WatchedPod, "uid" | "workload" | "owners">>, "namespace">,
): string[] {
  const byService = Map.groupBy(backends.slices, ({ service = "" }) => service);
  const ranked = [...byService].flatMap(([name, [slice]]) => {
    const pods = podsBehind(name, backends);
    const own = pods.filter((pod) => isOwnedBy(pod, workload));
    if (own.length === 0) return [];
    const isNamesake = ownerRefsOf(own[0]!).some((ref) => parseRef(ref).name === name);
    const isHeadless = "service.kubernetes.io/headless" in slice!.labels;
    const rank = [!isNamesake && isAuxiliaryName(name), -own.length, pods.length, isHeadless, !isNamesake].map(Number);
    return [{ name, rank }];
  });
  return ranked
    .sort((a, b) => a.rank.map((one, at) => one - b.rank[at]!).find(Boolean) ?? (a.name < b.name ? -1 : 1))
    .map(({ name }) => name);
}

/** @throws NothingSelected if the workload has none */
export function requireServicesOf(workload: string, backends: Backends<Backend>): string[] {
  const names = servicesOfWorkload(workload, backends);
  if (names.length > 0) return names;
  const namesake = backends.slices.find(({ service }) => service === parseRef(workload).name)?.service;
  const hasPods = backends.pods.some((pod) => isOwnedBy(pod, workload) && !pod.terminating);
  const hint = !hasPods
    ? ": it has none; if it is scaled to zero, scale it up first"
    : namesake === undefined
      ? ""
      : `; check the selector of Service ${namesake}`;
  throw new NothingSelected(
    `no Service in namespace ${quoted(backends.namespace)} selects the pods of ${workload}${hint}`,
  );
}

/** A phrase to follow `probe <name>`, if the faults hit pods of the namespace but none behind these Services. */
export function unrelatedServices(services: readonly string[], hit: readonly Target[], backends: Backends): string[] {
  // A fault on the requests to a workload leaves its pods alone, and is about its callers.
  const onPods = hit.filter(({ survives, takes }) => !survives || takes !== 0);
  const targets = onPods.filter(
    ({ namespace, workload }) => namespace === backends.namespace && workload !== undefined,
  );
  const workloads = [...new Set(targets.map(({ workload }) => workload!))];
  const related = workloads.flatMap((workload) => servicesOfWorkload(workload, backends));
  if (workloads.length === 0 || services.some((service) => related.includes(service))) return [];
  const instead = related.length > 0 ? ` (${related[0]} does)` : "";
  return [`watches Service ${listed(services)}, which doesn't select the pods of ${listed(workloads)}${instead}`];
}

/** A phrase to follow `probe <name>`, if the faults hit containers behind a Service, but not the one that answers. */
export function missedContainer(
  { name, container }: FoundService,
  hit: readonly Target[],
  backends: Backends,
): string[] {
  const pods = new Set(podsBehind(name, backends).map((pod) => pod.name));
  const containers = hit
    .filter((target) => target.namespace === backends.namespace && pods.has(target.name))
    .map((target) => target.container);
  const isMissed = containers.every((one) => one !== undefined && one !== container && !isProxyContainer(one));
  return container !== undefined && containers.length > 0 && isMissed
    ? [`asks container ${container}, which is not hit`]
    : [];
}

/**
 * @param prefers chooses among several ports, unless `ref` names one
 * @throws ExpectedError if there is no such Service or port
 */
export async function findService(
  ref: ServiceRef,
  backends: Backends<Backend>,
  client: Pick<KubernetesClient, "find">,
  prefers: (port: ServicePort) => boolean = () => true,
): Promise<FoundService> {
  const { namespace } = ref;
  const [name = "", ...others] = ref.name === undefined ? requireServicesOf(ref.workload!, backends) : [ref.name];
  const service = await client.find<V1Service>({ resource: resources.services, namespace, name });
  if (!service?.spec) {
    const known = [...new Set(backends.slices.flatMap((slice) => slice.service ?? []))];
    throw new NothingSelected(`namespace ${namespace} has no Service ${name}; ${suggest(name, known, "Services")}`);
  }
  const { type, externalName, clusterIP = "", clusterIPs = [clusterIP] } = service.spec;
  // It would lead requests past traffic.hosts.
  if (type === "ExternalName")
    throw new ExpectedError(`Service ${name} is only another name for ${externalName}; give that address instead`);

  const pods = podsBehind(name, backends);
  const sample = pods.find(({ ready, terminating }) => ready && !terminating) ?? pods[0];
  const pod = sample && (await client.find<V1Pod>({ resource: resources.pods, namespace, name: sample.name }));
  const ports = servicePortsOf(service, pod);
  const chosen =
    ref.port === undefined
      ? (ports.find((one) => !one.isAuxiliary && prefers(one)) ?? ports[0])
      : ports.find((one) => one.port === ref.port || one.name === ref.port);
  if (!chosen) {
    const known = ports.map((one) => `${one.port}${one.name ? ` (${one.name})` : ""}`);
    throw new NothingSelected(
      `Service ${name} has no TCP port${known.length > 0 ? ` ${ref.port}; it has ${known.join(", ")}` : ""}`,
    );
  }
  const endpoints = endpointsOf(name, backends);
  const isHeadless = clusterIP === "None";
  const own = pods.filter((one) => ref.workload !== undefined && isOwnedBy(one, ref.workload));
  const addressOf = (uid: string): string | undefined => {
    const addresses = endpoints.flatMap(({ podUid, ready, address }) => (ready && podUid === uid ? address : []));
    // With two families, a pod has an endpoint in each.
    return addresses.find((one) => one.includes(":") === clusterIP.includes(":")) ?? addresses[0];
  };
  const served = pods.flatMap(({ uid, name: podName, workload, terminating }) => {
    const endpoint = endpoints.find(({ podUid, ready }) => ready && podUid === uid);
    return endpoint && !terminating ? { ...endpoint, pod: podName, workload } : [];
  });
  const otherPorts = ref.port === undefined ? ports.filter((one) => one !== chosen) : [];
  return {
    ...chosen,
    namespace,
    name,
    host: serviceHost({ namespace, name }),
    port: isHeadless ? chosen.targetPort : chosen.port,
    addresses: isHeadless ? endpoints.map(({ address }) => address) : clusterIPs,
    pods: (own.length > 0 ? own : pods).flatMap((one) => {
      const address = one.ready && !one.terminating ? addressOf(one.uid) : undefined;
      return address === undefined ? [] : { name: one.name, address, port: chosen.targetPort };
    }),
    isHeadless,
    isReady: endpoints.some(({ ready }) => ready),
    pinnedBy: pinningOf(service)[0]?.setting,
    ways: waysInto(service, chosen, served, pod),
    mesh: pod && podMeshOf(pod),
    declaredPorts: (pod?.spec?.containers ?? [])
      .filter((one) => !isProxyContainer(one.name))
      .flatMap((one) => one.ports?.map(({ containerPort }) => containerPort) ?? []),
    podLabels: sample?.labels,
    selector: service.spec.selector,
    pod,
    grpcPorts: ports
      .filter((one) => !one.isAuxiliary && [one.protocol, one.name].includes("grpc"))
      .map(({ port }) => port),
    alternatives: [...otherPorts.map(({ port }) => `${name}:${port}`), ...others],
  };
}
