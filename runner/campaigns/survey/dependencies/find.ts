/** What a service may depend on, from all sources. Only reads. */
import { messageOf, parseNamespacedName } from "../../../core/index.ts";
import { serviceSelects } from "../../../kubernetes-model/index.ts";
import {
  resources,
  whereToList,
  type KubernetesClient,
  type KubernetesObject,
  type Resource,
  type V1EndpointSlice,
  type V1Pod,
  type V1Service,
} from "../../../platform/index.ts";
import type { SurveyService, WorkloadService } from "../result.ts";
import { readConfiguration } from "./configuration.ts";
import { readConnections } from "./connections.ts";
import type { DependencyCandidate, DependencySource, Destination, UnreadSource } from "./dependency.ts";
import { Directory } from "./directory.ts";
import { parseList } from "./list.ts";
import { readMeshMetrics } from "./mesh-metrics.ts";
import type { Reading } from "./source.ts";

export type Found = Pick<DependencyCandidate, "name" | "to" | "foundIn">;

interface Sighting {
  readonly to: Destination;
  readonly source: DependencySource;
  readonly where: string;
}

const configMaps: Resource = { base: "/api/v1", name: "configmaps" };

/** Of the whole cluster, or of these namespaces if no more may be listed. */
export async function readDirectory(client: KubernetesClient, namespaces: readonly string[]): Promise<Directory> {
  const all = async <T extends KubernetesObject>(resource: Resource): Promise<T[]> => {
    const scopes = (await whereToList(resource, namespaces, client.connection)) ?? [undefined];
    return (await Promise.all(scopes.map((namespace) => client.all(resource, { namespace }, (one: T) => one)))).flat();
  };
  return new Directory(await all<V1Service>(resources.services), await all<V1EndpointSlice>(resources.endpointslices));
}

/** @param pods some of its running pods, in full */
export async function findDependencies(
  service: WorkloadService,
  pods: readonly V1Pod[],
  client: KubernetesClient,
  directory: Directory,
): Promise<{ found: Found[]; unread: UnreadSource[] }> {
  const { id, namespace } = service;
  const readConfigMap = async (name: string) => {
    type ConfigMap = KubernetesObject & { readonly data?: Record<string, string> };
    return (await client.find<ConfigMap>({ resource: configMaps, namespace, name }))?.data ?? {};
  };
  const sightings: Sighting[] = [];
  const unread = new Map<string, UnreadSource>();
  const ask = async (source: DependencySource, some: readonly V1Pod[], read: (pod: V1Pod) => Promise<Reading>) => {
    const failed = (error: unknown): Reading => ({ found: [], unread: [{ code: "failed", detail: messageOf(error) }] });
    if (some.length === 0) unread.set(source, { service: id, source, code: "no-pod" });
    for (const reading of await Promise.all(some.map((pod) => read(pod).catch(failed)))) {
      for (const one of reading.unread) unread.set(`${source} ${one.code}`, { service: id, source, ...one });
      for (const { where, ...address } of reading.found) {
        const to = directory.resolve(address, namespace);
        if (to && !pods.some((pod) => leadsTo(to, pod, directory))) sightings.push({ to, source, where });
      }
    }
  };
  await ask("configuration", pods.slice(0, 1), (pod) => readConfiguration(pod.spec!, readConfigMap));
  await ask("mesh", pods, (pod) => readMeshMetrics(client, pod, service));
  await ask("connections", pods, (pod) => readConnections(client, pod));
  return { found: withListed(service, sightings, directory), unread: [...unread.values()] };
}

export function leadsTo(
  { service = "", host }: Destination,
  { metadata, status }: V1Pod,
  { services }: Directory,
): boolean {
  if (host !== undefined) return host === status?.podIP;
  return (
    parseNamespacedName(service).namespace === metadata?.namespace &&
    serviceSelects(services.get(service)?.spec, metadata?.labels ?? {})
  );
}

/** Adds what the user has listed, drops what they ignore, and joins the sightings of one dependency. */
export function withListed(service: SurveyService, sightings: readonly Sighting[], directory?: Directory): Found[] {
  const namespace = service.kind === "workload" ? service.namespace : "";
  const listed = parseList(service.settings["dependencies"]).flatMap(({ to, isIgnored }) => {
    if (!to?.host || !directory) return to ? { to, isIgnored } : [];
    const { host, ...port } = to;
    // In a pod, a name without a dot can only be a Service.
    const bare = /[.:]/.test(host) ? undefined : `${namespace}/${host}`;
    const known = directory.resolve({ host, ...port }, namespace)?.service ?? bare;
    return { to: known ? { service: known, ...port } : to, isIgnored };
  });
  const covers = (a: Destination, b: Destination): boolean =>
    placeOf(a) === placeOf(b) && (a.port === undefined || b.port === undefined || a.port === b.port);
  const found: (Found & { foundIn: Found["foundIn"][number][] })[] = [];
  for (const { to, source, where } of [
    ...listed.map((one): Sighting => ({ to: one.to, source: "list", where: "dependencies" })),
    ...sightings,
  ]) {
    if (listed.some((one) => one.isIgnored && covers(one.to, to))) continue;
    const same = found.find((one) => covers(one.to, to));
    if (!same) found.push({ name: nameOf(to, namespace), to, foundIn: [{ source, where }] });
    else if (!same.foundIn.some((one) => one.source === source)) same.foundIn.push({ source, where });
  }
  return found.sort((a, b) => a.name.localeCompare(b.name));
}

function placeOf({ service, host, cidr }: Destination): string {
  return service ?? host ?? cidr!;
}

/** As the user would list it. */
function nameOf(to: Destination, ownNamespace: string): string {
  const { namespace, name } = to.service === undefined ? {} : parseNamespacedName(to.service);
  const host = to.host?.includes(":") ? `[${to.host}]` : placeOf(to);
  const place = name === undefined ? host : namespace === ownNamespace ? name : `${name}.${namespace}`;
  return to.port === undefined ? place : `${place}:${to.port}`;
}
