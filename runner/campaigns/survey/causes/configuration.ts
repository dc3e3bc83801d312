/** Reads the objects that a workload's causes and fixes follow from. */
import { formatRef, parseRef, type Node } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { labelSelectorOf } from "../../../kinds/index.ts";
import { budgetSelects, isReady } from "../../../kubernetes-model/index.ts";
import {
  containerOn,
  ownerOf,
  resources,
  servicePortsOf,
  unlessForbidden,
  unlessGone,
  versionOf,
  type KubernetesClient,
  type KubernetesObject,
  type Resource,
  type ServicePort,
  type V1Container,
  type V1Deployment,
  type V1PersistentVolume,
  type V1PersistentVolumeClaim,
  type V1Pod,
  type V1PodDisruptionBudget,
  type V1PodSpec,
  type V1Probe,
  type V1Service,
  type V1StatefulSet,
  type World,
} from "../../../platform/index.ts";
import type { FailedCell } from "./cause.ts";

interface WorkloadObject extends KubernetesObject {
  readonly spec?: NonNullable<V1Deployment["spec"]> &
    Pick<NonNullable<V1StatefulSet["spec"]>, "updateStrategy" | "volumeClaimTemplates">;
}

interface Autoscaler extends KubernetesObject {
  readonly spec: {
    readonly scaleTargetRef: { readonly kind: string; readonly name: string };
    readonly maxReplicas: number;
  };
}

export interface PodEvent extends KubernetesObject {
  readonly involvedObject: { readonly name?: string; readonly fieldPath?: string };
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly firstTimestamp?: string;
  readonly lastTimestamp?: string;
}

/** What answers the cell's requests. */
export interface Server {
  readonly container: V1Container;
  readonly port: number;
  readonly path: string;
  /** It isn't known to speak HTTP or gRPC. */
  readonly isPlainTcp?: boolean;
  /** Its Service keeps each client with one pod. */
  readonly isSticky?: boolean;
  /** A probe's handler that makes the same request; absent unless a healthy pod is known to pass it. */
  readonly request?: Pick<V1Probe, "httpGet"> | undefined;
  /** The same for a usual path of a health check. It is only looked for if no readiness probe makes a request. */
  readonly health?: Pick<V1Probe, "httpGet"> | undefined;
}

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly name: string;
  /** It handles the signal, or blocks it in order to wait for it. */
  readonly takesSigterm: boolean;
}

/** What runs in a container. */
export interface Processes {
  readonly all: readonly Process[];
  /** Whether the image has the program `sleep`. */
  readonly hasSleep: boolean;
}

/** Lists that these credentials may not read are empty. */
export interface Configuration {
  readonly environment: Environment;
  readonly namespace: string;
  /** `deployment/checkout` */
  readonly ref: string;
  /** Undefined for a custom workload, which no standard command can change. */
  readonly object: WorkloadObject | undefined;
  readonly template: V1PodSpec;
  readonly replicas: number;
  readonly pods: readonly V1Pod[];
  readonly server: Server | undefined;
  readonly nodes: readonly Pick<Node, "name" | "zone" | "labels">[];
  readonly budgets: readonly V1PodDisruptionBudget[];
  readonly autoscaler: Autoscaler | undefined;
  readonly events: readonly PodEvent[];
  /** Those of its pods' claims; undefined for one that can't be read. */
  readonly volumes: readonly (V1PersistentVolume | undefined)[];
  /** 34 for Kubernetes 1.34; 0 if unknown. */
  readonly minorVersion: number;
  /** What runs in some of its containers, by their names. */
  readonly processes?: ReadonlyMap<string, Processes>;
}

const builtIn = [resources.deployments, resources.statefulsets, resources.daemonsets];

/** Undefined if the workload is gone. */
export async function readConfiguration(world: World, cell: FailedCell): Promise<Configuration | undefined> {
  const { namespace, workload: ref, run } = cell;
  const client = await world.kubernetes();
  const list = async <T extends KubernetesObject>(resource: Resource, isWanted: (one: T) => boolean, scope = {}) =>
    (await unlessGone(
      unlessForbidden(client.all(resource, { namespace, ...scope }, (one: T) => (isWanted(one) ? one : undefined))),
    )) ?? [];

  const workload = parseRef(ref);
  const resource = builtIn.find(({ name }) => name === `${workload.kind}s`);
  const object =
    resource && (await unlessForbidden(client.find<WorkloadObject>({ resource, namespace, name: workload.name })));
  const pods = await list<V1Pod>(
    { ...resources.pods, unread: [] },
    ({ metadata }) => ownerOf(metadata) === ref && !metadata?.deletionTimestamp,
    { labelSelector: labelSelectorOf(object?.spec?.selector.matchLabels) },
  );
  const { spec: template, metadata: { labels = {} } = {} } = object?.spec?.template ?? pods[0] ?? {};
  if (!template) return undefined;

  const [server, nodes = [], budgets, [autoscaler], events, volumes, version] = await Promise.all([
    readServer(world, cell, template, pods),
    unlessForbidden(client.all(resources.nodes, {}, placeOf)),
    list<V1PodDisruptionBudget>(resources.poddisruptionbudgets, ({ spec }) => budgetSelects(spec, labels)),
    list<Autoscaler>(resources.horizontalpodautoscalers, ({ spec: { scaleTargetRef: to } }) => formatRef(to) === ref),
    run
      ? list<PodEvent>(
          resources.events,
          ({ involvedObject: { name = "" } }) => name.startsWith(workload.name.slice(0, 50)),
          { fieldSelector: "involvedObject.kind=Pod" },
        )
      : [],
    readVolumes(client, namespace, pods),
    unlessForbidden(versionOf(client.connection)),
  ]);
  return {
    environment: world.environment,
    namespace,
    ref,
    object,
    template,
    replicas: object?.spec?.replicas ?? pods.length,
    pods,
    server,
    nodes,
    budgets,
    autoscaler,
    events,
    volumes,
    minorVersion: Number(/^v1\.(\d+)/.exec(version ?? "")?.[1] ?? 0),
  };
}

export const zoneLabel = "topology.kubernetes.io/zone";

function placeOf({ metadata: { name = "", labels = {} } = {} }: KubernetesObject): Configuration["nodes"][number] {
  return { name, labels, zone: labels[zoneLabel] ?? "" };
}

function readVolumes(client: KubernetesClient, namespace: string, pods: readonly V1Pod[]) {
  const claims = pods
    .flatMap(({ spec }) => spec?.volumes ?? [])
    .flatMap((one) => one.persistentVolumeClaim?.claimName ?? []);
  const read = async (name: string) => {
    const claim = await client.find<V1PersistentVolumeClaim>({
      resource: resources.persistentvolumeclaims,
      namespace,
      name,
    });
    const volume = claim?.spec?.volumeName;
    return volume
      ? client.find<V1PersistentVolume>({ resource: resources.persistentvolumes, name: volume })
      : undefined;
  };
  return Promise.all([...new Set(claims)].map((name) => unlessForbidden(read(name))));
}

const usualHealthPaths = ["/readyz", "/healthz", "/health", "/actuator/health", "/ping"];

async function readServer(
  world: World,
  cell: FailedCell,
  template: V1PodSpec,
  pods: readonly V1Pod[],
): Promise<Server | undefined> {
  const { namespace, service: name } = cell;
  if (name === undefined) return undefined;
  const client = await world.kubernetes();
  const service = await unlessForbidden(client.find<V1Service>({ resource: resources.services, namespace, name }));
  // Such a Service ignores readiness and termination, so no probe or hook would help.
  if (!service || service.spec?.publishNotReadyAddresses) return undefined;
  const port = servicePortsOf(service, { spec: template }).find(
    (one) => cell.port === undefined || one.port === Number(cell.port) || one.name === cell.port,
  );
  const container = port && containerOn(port.targetPort, template);
  if (!container) return undefined;
  const path = cell.path ?? port.readiness?.path ?? "/";
  const ask = (asked: string) => passingRequest(world, namespace, pods, port, asked);
  const request = cell.run && (await ask(path));
  const isPlainTcp = cell.protocol === "tcp" && !request;
  const { readinessProbe: probe } = container;
  let health: Server["health"];
  if (cell.run && !isPlainTcp && (!probe || probe.tcpSocket))
    for (const usual of usualHealthPaths) health ??= await ask(usual);
  return {
    container,
    port: port.targetPort,
    path,
    isPlainTcp,
    isSticky: service.spec?.sessionAffinity === "ClientIP",
    request,
    health,
  };
}

/** A cell may accept a 404, or log in; a kubelet does neither, and such a probe would keep every new pod unready. */
async function passingRequest(
  world: World,
  namespace: string,
  pods: readonly V1Pod[],
  { targetPort: port, protocol }: ServicePort,
  path: string,
): Promise<Server["request"]> {
  if (protocol === "grpc" || protocol === "tcp") return undefined;
  const client = await world.pods();
  const way = (await client.hasProxy(namespace)) ? "proxy" : "direct";
  const isTls = protocol === "https";
  const healthChecks = [{ port, timeoutMs: 2000, http: { path, isTls } }];
  const answers = await Promise.all(
    pods
      .filter(isReady)
      .slice(0, 3)
      .map(({ metadata, status }) =>
        client.ask({ namespace, name: metadata!.name!, address: status!.podIP!, healthChecks }, way),
      ),
  );
  return answers.includes("answers") ? { httpGet: { path, port, ...(isTls && { scheme: "HTTPS" }) } } : undefined;
}
