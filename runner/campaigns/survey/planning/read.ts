/** Reads the inventory that drills are planned on, and what stands in front of its workloads. Lists everything once. */
import { suggest } from "../../../../scenarios/nearest.ts";
import {
  ExpectedError,
  formatWorkloadId,
  messageOf,
  Refused,
  type AutoscalerState,
  type Clock,
  type WatchedSlice,
} from "../../../core/index.ts";
import { seenNodeOf, type SeenNode } from "../../../kubernetes-model/index.ts";
import { discover, patiently } from "../../../planning/index.ts";
import {
  autoscalerStateOf,
  isForbidden,
  ownerOf,
  readIngressRoutes,
  resources,
  shrinkers,
  unlessForbidden,
  unlessGone,
  type IngressRoute,
  type KubernetesObject,
  type Resource,
  type V1Deployment,
  type V1Pod,
  type V1PodDisruptionBudget,
  type V1Service,
  type World,
} from "../../../platform/index.ts";
import type { SurveyPlan } from "../result.ts";
import { exemptionsAmong } from "./exemptions.ts";
import type { View } from "./row.ts";

type Metadata = KubernetesObject["metadata"];

export interface Platform extends View, Pick<SurveyPlan, "namespaces" | "unread" | "unreadRoutes"> {
  /** Deployments, StatefulSets and DaemonSets in full, by uid. */
  readonly objects: ReadonlyMap<string, V1Deployment>;
  /** A running pod of each workload, by `shop/deployment/web`. */
  readonly samples: ReadonlyMap<string, V1Pod>;
  /** The pods that have something like an `exempt`, by uid. */
  readonly exempting: ReadonlyMap<string, Metadata>;
  /** By name. */
  readonly namespaceMarks: ReadonlyMap<string, Metadata>;
  /** By `shop/web`. */
  readonly services: ReadonlyMap<string, V1Service>;
  /** By the Service that they lead to. */
  readonly routes: ReadonlyMap<string, readonly IngressRoute[]>;
  /** Empty if they may not be listed. */
  readonly nodes: readonly SeenNode[];
  readonly slices: readonly WatchedSlice[];
  readonly budgets: readonly V1PodDisruptionBudget[];
  /** By `shop/deployment/web`; undefined if they may not be listed. */
  readonly autoscalers?: ReadonlyMap<string, AutoscalerState>;
}

const withTemplates: readonly Resource[] = [resources.deployments, resources.statefulsets, resources.daemonsets];

/**
 * @param named if there are any, nothing but these namespaces is read
 * @throws ExpectedError if one doesn't exist; Refused if the environment doesn't allow it
 */
export async function readSurveyed(
  world: World,
  named: readonly string[],
  clock: Clock,
  stop: AbortSignal | undefined,
): Promise<Platform> {
  const { environment } = world;
  requireAllowed(named, world);
  const wanted = named.length > 0 ? named : environment.kubernetes?.namespaces;
  const objects = new Map<string, V1Deployment>();
  const samples = new Map<string, V1Pod>();
  const exempting = new Map<string, Metadata>();
  const namespaceMarks = new Map<string, Metadata>();
  const nodes = new Map<string, SeenNode>();
  const inspect = (resource: Resource, object: KubernetesObject): void => {
    const { metadata = {}, status } = object as V1Pod;
    const { uid = "", name = "", labels, annotations } = metadata;
    if (resource === resources.pods && [labels, annotations].some((marks) => exemptionsAmong(marks).length > 0))
      exempting.set(uid, metadata);
    if (resource === resources.namespaces) namespaceMarks.set(name, metadata);
    else if (resource === resources.nodes) nodes.set(name, seenNodeOf(object));
    else if (withTemplates.includes(resource)) objects.set(uid, object);
    else if (resource === resources.pods && status?.phase === "Running" && !metadata.deletionTimestamp)
      samples.set(`${metadata.namespace}/${ownerOf(metadata)}`, object);
  };
  const list = async <T>(resource: Resource, keep = (raw: never): T => raw): Promise<T[]> => {
    if (!environment.kubernetes) return [];
    const client = await world.kubernetes();
    const scopes = wanted?.map((namespace) => ({ namespace })) ?? [{}];
    const all = (signal: AbortSignal) => Promise.all(scopes.map((one) => client.all(resource, one, keep, { signal })));
    return (await patiently(world, clock, all, { stop })).flat();
  };
  const unread: SurveyPlan["unread"][number][] = [];
  const onlyCluster = { ...world, environment: { ...environment, aws: undefined, etcd: undefined, reach: undefined } };
  const [{ inventory }, services, slices, budgets, { routes, denied }, autoscalers] = await Promise.all([
    discover(named.length > 0 ? onlyCluster : world, clock, { kubernetes: true, namespaces: wanted, inspect }, stop),
    list<V1Service>(resources.services),
    list(resources.endpointslices, shrinkers.endpointslices),
    list<V1PodDisruptionBudget>(resources.poddisruptionbudgets).catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      unread.push({ part: "budgets", detail: messageOf(error) });
      return [];
    }),
    environment.kubernetes
      ? patiently(world, clock, async (signal) => readIngressRoutes(await world.kubernetes(), wanted, signal), { stop })
      : { routes: [], denied: [] },
    unlessGone(unlessForbidden(list(resources.horizontalpodautoscalers, autoscalerEntry))),
  ]);
  const known = inventory.kubernetes?.namespaces.map(({ name }) => name) ?? [];
  const missing = named.find((name) => !known.includes(name));
  if (missing !== undefined)
    throw new ExpectedError(`there is no namespace ${missing}; ${suggest(missing, known, "namespaces")}`);
  return {
    environment,
    inventory,
    namespaces: wanted ?? known.filter((name) => !name.startsWith("kube-")),
    unread,
    objects,
    samples,
    exempting,
    namespaceMarks,
    services: new Map(services.map((one) => [`${one.metadata?.namespace}/${one.metadata?.name}`, one])),
    routes: Map.groupBy(routes, ({ service }) => service),
    ...(denied.length > 0 && { unreadRoutes: denied }),
    nodes: [...nodes.values()],
    slices,
    budgets,
    ...(autoscalers && { autoscalers: new Map(autoscalers) }),
  };
}

function autoscalerEntry(raw: Parameters<typeof autoscalerStateOf>[0]): [string, AutoscalerState] {
  const state = autoscalerStateOf(raw);
  return [formatWorkloadId(raw.metadata?.namespace, state.workload), state];
}

function requireAllowed(named: readonly string[], { environment: { name, kubernetes } }: World): void {
  if (named.length > 0 && !kubernetes)
    throw new ExpectedError(`environment ${name} has no Kubernetes; leave out --namespace`);
  const allowed = kubernetes?.namespaces ?? named;
  const outside = named.find((one) => !allowed.includes(one));
  if (outside !== undefined)
    throw new Refused([
      `namespace ${outside} is not in kubernetes.namespaces of environment ${name}; ${suggest(outside, allowed, "namespaces")}`,
    ]);
}
