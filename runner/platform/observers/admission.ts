/** What a namespace demands of an observer's pod, and whether it would admit one. */
import { Refused, type PodMesh } from "../../core/index.ts";
import type { ObserversSettings } from "../../environment/index.ts";
import { amountOf } from "../../kubernetes-model/index.ts";
import {
  groupOf,
  KubernetesFailure,
  mayWe,
  meshFacts,
  podMeshOf,
  requestFor,
  resources,
  type KubernetesClient,
  type KubernetesObject,
  type Resource,
  type V1NetworkPolicy,
  type V1Pod,
} from "../kubernetes/index.ts";
import { whyNoClusterDns } from "./cluster-dns.ts";
import { defaultRequests, observersJob } from "./job.ts";
import { blockedRequests, type Destination } from "./policies.ts";

type Amounts = Record<string, string>;
type Resources = NonNullable<ObserversSettings["resources"]>;

interface LimitRange extends KubernetesObject {
  readonly spec?: {
    readonly limits?: readonly { min?: Amounts; max?: Amounts; default?: Amounts; maxLimitRequestRatio?: Amounts }[];
  };
}
interface Quota extends KubernetesObject {
  readonly spec?: { readonly hard?: Amounts };
}

export interface Placement {
  readonly namespace: string;
  readonly mesh?: PodMesh | undefined;
}

export interface Admission {
  /** False if it asked for no proxy, or wouldn't get one. */
  readonly isMeshed: boolean;
  /** What seems to be in its way: a NetworkPolicy, which may not be enforced, or the lack of a cluster DNS. */
  readonly obstacle: string | undefined;
}

const resourceQuotas = { base: "/api/v1", name: "resourcequotas" };

/** Only set where the namespace would otherwise refuse the pod, or choose limits itself. */
const defaultLimits = { cpu: "500m", memory: "256Mi" };

/** Requests and limits that satisfy these LimitRanges and ResourceQuotas. */
export function resourcesWithin(ranges: readonly LimitRange[], quotas: readonly Quota[]): Resources {
  const rules = ranges.flatMap(({ spec }) => spec?.limits ?? []);
  const [requests, limits]: [Amounts, Amounts] = [{}, {}];
  const ascending = (amounts: string[]): string[] => amounts.sort((a, b) => amountOf(a) - amountOf(b));
  for (const name of ["cpu", "memory"] as const) {
    const all = (key: keyof (typeof rules)[number]): string[] => rules.flatMap((rule) => rule[key]?.[name] ?? []);
    const clamp = (...floors: string[]): string =>
      ascending([ascending([...floors, ...all("min")]).at(-1)!, ...all("max")])[0]!;
    const hasRatio = all("maxLimitRequestRatio").length > 0;
    const hasQuota = quotas.some(({ spec }) => spec?.hard?.[`limits.${name}`] !== undefined);
    if (hasQuota || hasRatio || all("max").length + all("default").length > 0)
      limits[name] = clamp(defaultLimits[name], ...all("default"));
    requests[name] = hasRatio ? limits[name]! : clamp(defaultRequests[name]);
  }
  return { requests, ...(Object.keys(limits).length > 0 && { limits }) };
}

/** The settings with resources that fit the namespace, unless they have their own. */
export async function withResources(
  settings: ObserversSettings,
  client: KubernetesClient,
  namespace: string,
): Promise<ObserversSettings> {
  if (settings.resources) return settings;
  const [ranges, quotas] = await Promise.all([
    listIfAllowed<LimitRange>(client, { base: "/api/v1", name: "limitranges" }, namespace),
    listIfAllowed<Quota>(client, resourceQuotas, namespace),
  ]);
  return { ...settings, resources: resourcesWithin(ranges, quotas) };
}

/** Pods in Linkerd use it if their namespace has it, so that a policy can admit them alone. */
export const ownServiceAccount = "firedrill-observer";

export interface PodAccount {
  readonly namespace: string;
  readonly name: string;
  /** Creating {@link ownServiceAccount} wouldn't be enough to have it used. */
  readonly needsSetting: boolean;
}

function configuredAccount(settings: ObserversSettings, namespace: string): string | undefined {
  return (settings.namespace ?? namespace) === namespace ? settings.serviceAccount : undefined;
}

/** The service account by which Linkerd knows firedrill's pods. */
export async function podAccountIn(
  namespace: string,
  settings: ObserversSettings,
  client: KubernetesClient,
): Promise<PodAccount> {
  const name = configuredAccount(settings, namespace);
  if (name !== undefined) return { namespace, name, needsSetting: true };
  const resource = { base: "/api/v1", name: "serviceaccounts" };
  const mayGet = await mayWe({ apiGroup: "", resource: resource.name, verb: "get", namespace }, client.connection);
  const exists = mayGet
    ? await client.find({ resource, namespace, name: ownServiceAccount })
    : settings.serviceAccount === ownServiceAccount;
  return { namespace, name: exists ? ownServiceAccount : "default", needsSetting: !mayGet };
}

/** The settings with the resources and the service account for a pod in this place. */
export async function podSettings(
  { namespace, mesh }: Placement,
  settings: ObserversSettings,
  client: KubernetesClient,
): Promise<ObserversSettings> {
  const serviceAccount =
    mesh?.kind === "linkerd"
      ? (await podAccountIn(namespace, settings, client)).name
      : configuredAccount(settings, namespace);
  return { ...(await withResources(settings, client, namespace)), serviceAccount };
}

/** True also without the right to find out. */
export async function mayHave(client: KubernetesClient, kind: Resource, namespace: string): Promise<boolean> {
  if (!(await mayList(client, kind, namespace))) return true;
  return (await client.all(kind, { namespace }, () => true)).length > 0;
}

export const mayHaveQuota = (client: KubernetesClient, namespace: string): Promise<boolean> =>
  mayHave(client, resourceQuotas, namespace);

/**
 * @param pooled the campaign's observer pods in that namespace
 * @throws Refused if the namespace wouldn't admit an observer
 */
export async function checkAdmission(
  placement: Placement,
  to: Destination,
  settings: ObserversSettings,
  client: KubernetesClient,
  pooled: readonly V1Pod[] = [],
): Promise<Admission> {
  const { namespace, mesh } = placement;
  const [pod, ...policies] = await Promise.all([
    pooled.find((one) => podMeshOf(one)?.kind === mesh?.kind) ?? dryRun(placement, settings, client, pooled.length > 0),
    ...[...new Set([namespace, to.namespace])].map((one) =>
      listIfAllowed<V1NetworkPolicy>(client, resources.networkpolicies, one),
    ),
  ]);
  // A mesh without sidecars only takes a pod in as it starts. Each observer is checked again then.
  const isMeshed = mesh !== undefined && (!pod || !mesh.proxy || podMeshOf(pod)?.kind === mesh.kind);
  const tunnelPort = isMeshed ? meshFacts[mesh.kind].tunnelPort : undefined;
  return {
    isMeshed,
    obstacle: blockedRequests(policies.flat(), namespace, to, tunnelPort) ?? (await whyNoClusterDns(client)),
  };
}

/**
 * The pod as quotas, policies and injectors would leave it; undefined if only starting it can tell.
 * @param makesRoom the run will first remove other observers, which count towards the quota now
 */
async function dryRun(
  { namespace, mesh }: Placement,
  settings: ObserversSettings,
  client: KubernetesClient,
  makesRoom: boolean,
) {
  const { connection } = client;
  if (!(await mayWe({ apiGroup: "", resource: "pods", verb: "create", namespace }, connection))) return undefined;
  const group = { in: "pods", names: ["pod"], probes: [], ...(mesh && { mesh }) } as const;
  const delivery = { run: "plan", environment: "", lastsMs: 0 };
  const job = observersJob(group, delivery, await podSettings({ namespace, mesh }, settings, client), 0);
  const { metadata, spec } = job.spec.template;
  const body = { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name: "firedrill-observer" }, spec };
  const request = requestFor("create", { resource: resources.pods, namespace });
  return connection.request<V1Pod>({ ...request, body, query: { dryRun: "All" } }).catch((error: unknown) => {
    if (!(error instanceof KubernetesFailure) || ![400, 403, 404, 422].includes(error.status)) throw error;
    const why = /is (?:forbidden|invalid): (.*)/s.exec(error.message)?.[1] ?? error.message;
    if (makesRoom && why.startsWith("exceeded quota")) return undefined;
    throw new Refused([
      `namespace ${namespace} admits no observer (${why}); make room, or change observers.resources or observers.namespace in the environment file`,
    ]);
  });
}

export function mayList({ connection }: KubernetesClient, resource: Resource, namespace: string): Promise<boolean> {
  return mayWe({ apiGroup: groupOf(resource), resource: resource.name, verb: "list", namespace }, connection);
}

async function listIfAllowed<T extends KubernetesObject>(client: KubernetesClient, kind: Resource, namespace: string) {
  return (await mayList(client, kind, namespace)) ? client.all(kind, { namespace }, (one: T) => one) : [];
}
