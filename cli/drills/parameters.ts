/** Completes a drill's parameters from the cluster, so that a workload's name is enough. Only reads. */
import { howToSet } from "../../scenarios/given-by.ts";
import {
  ExpectedError,
  ignoreError,
  listed,
  parseRef,
  realClock,
  Refused,
  type Cluster,
  type WatchedSlice,
} from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { budgetSelects } from "../../runner/kubernetes-model/index.ts";
import { clusterLister, patiently } from "../../runner/planning/index.ts";
import {
  isForbidden,
  resources,
  unlessForbidden,
  type V1PodDisruptionBudget,
  type World,
} from "../../runner/platform/index.ts";
import { parameterFor, workloadKindOf, workloadTypes, type Declarations } from "../../scenarios/parameters.ts";
import {
  candidatesText,
  namedWorkloads,
  requireWorkload,
  runsOnEveryNode,
  type NamedWorkload,
} from "./workload-names.ts";
import { servicesOfWorkload } from "../../runner/kinds/index.ts";
import { withVerifiedWorld } from "../platform/inspect.ts";

export type Values = Readonly<Record<string, string>>;

/** What parameters can name. */
export interface Lookup {
  readonly environment: Environment;
  readonly workloads: readonly NamedWorkload[];
  readonly pods: Cluster["pods"];
  readonly namespaced: boolean;
  /** Undefined if they may not be read. */
  slices(namespace: string): Promise<readonly WatchedSlice[] | undefined>;
  budgets(namespace: string): Promise<readonly V1PodDisruptionBudget[] | undefined>;
}

export function lookupIn(world: World, cluster: Cluster | undefined): Lookup {
  const lister = clusterLister(world, realClock);
  return {
    environment: world.environment,
    workloads: cluster ? namedWorkloads(cluster) : [],
    pods: cluster?.pods ?? [],
    namespaced: cluster?.namespaced ?? false,
    slices: oncePerNamespace((namespace) => lister!.list({ collection: "endpointslices", namespace })),
    budgets: oncePerNamespace(async (namespace) =>
      (await world.kubernetes()).all(
        resources.poddisruptionbudgets,
        { namespace },
        (raw: V1PodDisruptionBudget) => raw,
      ),
    ),
  };
}

function oncePerNamespace<T>(read: (namespace: string) => Promise<T>): (namespace: string) => Promise<T | undefined> {
  const cache = new Map<string, Promise<T | undefined>>();
  return (namespace) => {
    const found = cache.get(namespace) ?? unlessForbidden(read(namespace));
    cache.set(namespace, found);
    return found;
  };
}

/** The parameter that names this, with the value that it was given and its default. */
function named(declared: Declarations, given: Values, ...what: Parameters<typeof parameterFor>[1][]) {
  const key = parameterFor(declared, ...what);
  if (key === undefined) return undefined;
  const { default: value, optional } = declared.get(key)!;
  return { key, given: given[key], default: value === undefined ? undefined : String(value), optional };
}

/** Whether a drill has no target until its user names one. In the lab, the loader's examples exist. */
export function lacksWorkload(declared: Declarations, given: Values, { enter }: Environment): boolean {
  const workload = named(declared, given, ...workloadTypes);
  return workload !== undefined && !workload.optional && !enter && (workload.given ?? workload.default) === undefined;
}

/**
 * The given values, with the workload's full name and all that follows from it.
 *
 * @throws ExpectedError with the candidates, if the workload is not named, not found or ambiguous
 */
export async function resolveParameters(
  declared: Declarations,
  given: Values,
  environment: Environment,
): Promise<Values> {
  if (!environment.kubernetes) return given;
  const [workload, namespace] = [named(declared, given, ...workloadTypes), named(declared, given, "namespace")];
  const text = workload?.given ?? workload?.default;
  if (!lacksWorkload(declared, given, environment) && (!text || text.includes("*")))
    return requireNamed(declared, given, environment);
  if (
    environment.enter &&
    (workload?.given ?? namespace?.given ?? named(declared, given, "service")?.given) === undefined
  )
    return given;
  const allowed = environment.kubernetes.namespaces?.length ? environment.kubernetes.namespaces : undefined;
  const isAllowed = (name = ""): boolean => allowed?.includes(name) ?? true;
  const mayBeDefault = isFullName(text) && (workload?.given === undefined || isAllowed(namespace?.default));
  // Reading one namespace is quicker, and may be all that these credentials can do.
  const first = namespace?.given ?? (mayBeDefault ? namespace?.default : undefined);
  return withVerifiedWorld(environment, (world) =>
    patiently(world, realClock, async (signal) => {
      const client = await world.kubernetes();
      if (first !== undefined) {
        const cluster = await ignoreError(isDenied, client.cluster({ signal, namespaces: [first] }));
        const isUsable = cluster?.namespaces.some(({ name, terminating }) => name === first && !terminating);
        // The plan fails on such a namespace too, and says what to do about it.
        if (namespace?.given === undefined ? !cluster && isAllowed(first) : !isUsable) return given;
        const lookup = lookupIn(world, cluster);
        if (namespace?.given !== undefined || lookup.workloads.some(({ ref }) => ref === text))
          return completeParameters(declared, given, lookup);
      }
      const cluster = await client.cluster({ signal, namespaces: allowed });
      return completeParameters(declared, given, lookupIn(world, cluster));
    }),
  );
}

const isDenied = (error: unknown): boolean => isForbidden(error) || error instanceof Refused;

function isFullName(text: string | undefined): boolean {
  const [kind = "", name, ...rest] = text?.split("/") ?? [];
  return name !== undefined && rest.length === 0 && workloadKindOf(kind) === kind;
}

/** Where nothing follows from a workload, the loader's examples must not stand in for what the user has to name. */
function requireNamed(declared: Declarations, given: Values, { enter, kubernetes }: Environment): Values {
  if (enter) return given;
  const [only, ...others] = kubernetes?.namespaces ?? [];
  const missing = [...declared].filter(
    ([key, one]) =>
      one.names && !one.optional && one.example === undefined && (given[key] ?? one.default) === undefined,
  );
  const filled = missing.map(([key, { names }]): [string, string] => {
    if (names === "namespace" && only !== undefined && others.length === 0) return [key, only];
    throw new ExpectedError(`parameter ${key} has no value; give one with ${howToSet(key)}`);
  });
  return { ...given, ...Object.fromEntries(filled) };
}

/** As {@link resolveParameters}, on a cluster that has been read, for a drill that names a workload. */
export async function completeParameters(declared: Declarations, given: Values, lookup: Lookup): Promise<Values> {
  const workload = findWorkload(declared, given, lookup);
  const namespace = parameterFor(declared, "namespace");
  return {
    ...given,
    ...(namespace && { [namespace]: workload.namespace }),
    [parameterFor(declared, ...workloadTypes)!]: workload.ref,
    ...(await routeTo(workload, declared, given, lookup)),
    ...(await minAvailableOf(workload, declared, given, lookup)),
  };
}

function findWorkload(declared: Declarations, given: Values, { workloads, environment }: Lookup): NamedWorkload {
  const [parameter, namespace] = [named(declared, given, ...workloadTypes)!, named(declared, given, "namespace")];
  const { key } = parameter;
  const wantsDaemon = declared.get(key)!.names === "daemonset";
  const places = namespace?.given === undefined ? environment.kubernetes?.namespaces : [namespace.given];
  const here = workloads.filter(
    (one) => (!places?.length || places.includes(one.namespace)) && (!wantsDaemon || runsOnEveryNode(one)),
  );
  const noun = wantsDaemon ? "DaemonSet" : "workload";
  const what = places?.length ? `${noun} in namespace${places.length > 1 ? "s" : ""} ${listed(places)}` : noun;
  const [text, place] = [parameter.given ?? parameter.default, namespace?.given ?? namespace?.default];
  // A full name in the default namespace is never ambiguous.
  const exact = (parameter.given === undefined ? workloads : here).find(
    (one) => one.ref === text && one.namespace === (place ?? (namespace ? undefined : one.namespace)),
  );
  if (exact) return exact;
  if (parameter.given !== undefined) return requireWorkload(key, parameter.given, here, what);
  const absent =
    text === undefined ? "" : `the drill's default, ${text}${place === undefined ? "" : ` in ${place}`}, isn't there: `;
  throw new ExpectedError(`${absent}name a ${what} with ${howToSet(key)}; ${candidatesText(here)}`);
}

/** The Service. A drill that also takes a URL gets one or the other. */
async function routeTo(
  workload: NamedWorkload,
  declared: Declarations,
  given: Values,
  lookup: Lookup,
): Promise<Values> {
  const [service, url, proxy] = (["service", "url", "proxy"] as const).map((what) => named(declared, given, what));
  if (!service) return {};
  const direct = proxy && proxy.given === undefined ? { [proxy.key]: "" } : {};
  // Without nodes there is no way to their proxies, and today's meshes have none.
  if (url?.given) return lookup.namespaced || workload.pods.some(({ mesh }) => mesh) ? direct : {};
  if (url?.default && url.given === undefined && !service.given && leadsHere(url.default, workload, declared, lookup))
    return {};

  const slices = service.given === undefined ? await lookup.slices(workload.namespace) : [];
  const own = slices
    ? servicesOfWorkload(workload.ref, {
        pods: lookup.pods.filter(({ namespace }) => namespace === workload.namespace),
        slices,
      })
    : [parseRef(workload.ref).name];
  const name = service.given ?? own.find((one) => one === service.default) ?? own[0] ?? "";
  if (name === "" && (url || !service.optional))
    throw new ExpectedError(
      `no Service selects the pods of ${workload.ref} in ${workload.namespace}; say where requests go with ${howToSet(service.key)}${url ? ` or ${howToSet(url.key)}` : ""}`,
    );
  if (!url) return { [service.key]: name };
  return { ...direct, [url.key]: "", [service.key]: name };
}

/** Whether this is the platform that a drill's default URL was written for. */
function leadsHere(
  url: string,
  { namespace }: NamedWorkload,
  declared: Declarations,
  { environment, workloads }: Lookup,
): boolean {
  if (environment.enter) return true;
  const host = URL.parse(url)?.hostname;
  return (
    namespace === named(declared, {}, "namespace")?.default &&
    workloads.some((one) => one.namespace === namespace && parseRef(one.ref).name === host)
  );
}

/** What its disruption budget keeps ready; one pod if it has none. */
async function minAvailableOf(
  { namespace, pods }: NamedWorkload,
  declared: Declarations,
  given: Values,
  lookup: Lookup,
): Promise<Values> {
  const parameter = named(declared, given, "min-available");
  if (!parameter || parameter.given !== undefined) return {};
  const budgets = await lookup.budgets(namespace);
  const guaranteed = (budgets ?? [])
    .filter(({ spec }) => pods.every(({ labels }) => budgetSelects(spec, labels)))
    // A budget may cover other pods too.
    .map(({ status }) => (status?.desiredHealthy ?? 0) - Math.max(0, (status?.expectedPods ?? 0) - pods.length));
  return { [parameter.key]: String(Math.max(1, ...guaranteed)) };
}
