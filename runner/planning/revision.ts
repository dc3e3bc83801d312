/** Tells whether a service is still the one that a run tested. firedrill's own faults don't change the answer. */
import {
  forEachConcurrently,
  hashOf,
  parseRef,
  serviceKey,
  servicesHit,
  withDeadline,
  type Clock,
  type Inventory,
  type Plan,
  type Revision,
  type ServiceRef,
} from "../core/index.ts";
import { matchesSelector } from "../kubernetes-model/index.ts";
import {
  resources,
  unlessForbidden,
  type Resource,
  type V1Deployment,
  type V1Pod,
  type V1PodDisruptionBudget,
  type World,
} from "../platform/index.ts";

const maxConcurrentReads = 8;
/** A plan grows stale while a run waits. */
const beforeRunMs = 5_000;

const short = (value: unknown): string => hashOf(value).slice(0, 12);

/** Of the services that a plan aims at. */
export function revisionsFor(
  world: World,
  { plan, inventory }: { readonly plan: Plan; readonly inventory: Inventory },
  clock: Clock,
) {
  const services = plan.faults.flatMap(({ targets }) => servicesHit(targets).map(({ service }) => service));
  return readRevisions(world, services, inventory, { clock, deadlineMs: beforeRunMs });
}

/** By `serviceKey`. Never throws: one that can't be read in time is left out, and so is unknown. */
export async function readRevisions(
  world: World,
  services: readonly ServiceRef[],
  inventory: Inventory,
  { clock, deadlineMs }: { readonly clock: Clock; readonly deadlineMs: number },
): Promise<Record<string, Revision>> {
  const revisions = new Map<string, Revision>();
  const read = async (
    { kind, name, namespace = "" }: ServiceRef,
    signal: AbortSignal,
  ): Promise<Revision | undefined> => {
    if (kind === "workload") return (await workloadRevision(world, namespace, name, signal))?.revision;
    if (kind === "group") return groupRevision(name, inventory);
    return kind === "etcd" ? etcdRevision(inventory) : undefined;
  };
  const readAll = (signal: AbortSignal) =>
    forEachConcurrently(
      [...new Map(services.map((one) => [serviceKey(one), one]))],
      maxConcurrentReads,
      async ([key, service]) => {
        signal.throwIfAborted();
        const [result] = await Promise.allSettled([read(service, signal)]);
        if (result.status === "fulfilled" && result.value) revisions.set(key, result.value);
      },
    );
  await Promise.allSettled([withDeadline(clock, deadlineMs, "revisions", readAll)]);
  return Object.fromEntries(revisions);
}

export interface RevisionChange {
  readonly state: "changed" | "unchanged" | "unknown";
  /** The parts that differ. */
  readonly parts: readonly string[];
  /** The parts that couldn't be read, then or now. */
  readonly unread: readonly string[];
}

/** The role that `firedrill permissions` prints may not read these, and a workload is compared without them then. */
const optionalParts = ["ConfigMaps", "disruption budgets"];

export function compareRevisions(before: Revision | undefined, now: Revision | undefined): RevisionChange {
  if (!before || !now) return { state: "unknown", parts: [], unread: [] };
  const all = Object.keys({ ...before, ...now });
  const unread = all.filter((part) => !before[part] || !now[part]);
  // An autoscaler adds replicas all day, and what held with fewer holds with more.
  const differs = (part: string): boolean =>
    part === "replicas" ? Number(now[part]) < Number(before[part]) : now[part] !== before[part];
  const parts = all.filter((part) => !unread.includes(part) && differs(part));
  if (parts.length > 0) return { state: "changed", parts, unread };
  return { state: unread.every((part) => optionalParts.includes(part)) ? "unchanged" : "unknown", parts, unread };
}

function groupRevision(name: string, { groups, instances }: Inventory): Revision | undefined {
  const group = groups.find((one) => one.name === name);
  if (!group) return undefined;
  const {
    launchTemplate,
    desired,
    min,
    max,
    zones,
    subnets = [],
    targetGroups = [],
    healthCheckedBy = [],
    suspended,
  } = group;
  // `$Latest` and `$Default` move without the group showing it, until it launches a machine.
  const isPinned = launchTemplate && !launchTemplate.version.startsWith("$");
  const launched = instances.flatMap(
    (one) => (one.group === name && one.state === "running" && Number(one.tags["aws:ec2launchtemplate:version"])) || [],
  );
  const lists = [zones, subnets, targetGroups, healthCheckedBy, suspended].map((list) => list.toSorted());
  return {
    "launch template": isPinned ? `${launchTemplate.id} ${launchTemplate.version}` : null,
    ...(!isPinned && { machines: launched.length > 0 ? String(Math.max(...launched)) : null }),
    settings: short([launchTemplate?.id, min, max, lists]),
    replicas: String(desired),
  };
}

function etcdRevision({ etcd }: Inventory): Revision | undefined {
  if (!etcd) return undefined;
  const versions = etcd.members.map(({ status }) => status?.version);
  return {
    version: versions.includes(undefined) ? null : [...new Set(versions as string[])].sort().join(),
    members: String(etcd.members.filter(({ learner }) => !learner).length),
  };
}

const resourceOf = new Map<string, Resource>([
  ["deployment", resources.deployments],
  ["statefulset", resources.statefulsets],
  ["daemonset", resources.daemonsets],
  ["rollout", resources.rollouts],
]);
const configMaps = { base: "/api/v1", name: "configmaps" };

/** `restartedAt` is its last rolling restart. That isn't part of the revision, because drills make them too. */
export async function workloadRevision(
  world: World,
  namespace: string,
  workload: string,
  signal?: AbortSignal,
): Promise<{ revision: Revision; restartedAt: string | undefined } | undefined> {
  const client = await world.kubernetes();
  const { kind, name } = parseRef(workload);
  const resource = resourceOf.get(kind);
  if (!resource) return undefined;
  // Every drill may list workloads, but not every one may get them.
  const [object] = await client.all(
    resource,
    { namespace, fieldSelector: `metadata.name=${name}` },
    (one: V1Deployment & { spec?: { restartAt?: string } }) => one,
    { signal },
  );
  if (!object?.spec?.template) return undefined;
  const { template, restartAt, replicas, ...spec } = object.spec;
  const { labels = {}, annotations = {} } = template.metadata ?? {};
  const {
    "kubectl.kubernetes.io/restartedAt": restartedAt,
    "firedrill.dev/restarted-by": _run,
    ...ownAnnotations
  } = annotations;
  const labelSelector = Object.entries(labels)
    .map((pair) => pair.join("="))
    .join(",");
  const ownBudget = (budget: V1PodDisruptionBudget) =>
    matchesSelector(budget.spec?.selector, labels) ? budget.spec : undefined;
  // A tag may have moved.
  const imagesOf = ({ status, metadata }: V1Pod) =>
    status?.phase === "Running" && !metadata?.deletionTimestamp
      ? status.containerStatuses?.flatMap(({ imageID }) => imageID || [])
      : undefined;
  const dataOf = async (configMap: string): Promise<unknown[]> => {
    const found: { metadata?: unknown; data?: unknown; binaryData?: unknown } | undefined = await client.find(
      { resource: configMaps, namespace, name: configMap },
      { signal },
    );
    return [found?.data, found?.binaryData];
  };
  const [budgets, images, configuration] = await Promise.all([
    unlessForbidden(client.all(resources.poddisruptionbudgets, { namespace }, ownBudget, { signal })),
    client.all(resources.pods, { namespace, labelSelector }, imagesOf, { signal }),
    unlessForbidden(Promise.all([...new Set(configMapsIn(template))].map(dataOf))),
  ]);
  const revision = {
    "pod template": short([labels, ownAnnotations, template.spec]),
    settings: short([object.metadata?.uid, spec]),
    ...(replicas !== undefined && { replicas: String(replicas) }),
    images: images.length > 0 ? short([...new Set(images.flat())].sort()) : null,
    "disruption budgets": budgets ? short(budgets) : null,
    ConfigMaps: configuration ? short(configuration) : null,
  };
  return { revision, restartedAt: restartAt ?? restartedAt };
}

/** Volumes, `envFrom` and `env` name them under `configMap`, `configMapRef` and `configMapKeyRef`. */
function configMapsIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    key.startsWith("configMap") ? ((inner as { name?: string }).name ?? []) : configMapsIn(inner),
  );
}
