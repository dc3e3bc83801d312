import { formatRef, formatWorkloadId, type Labels } from "../../core/index.ts";
import {
  amountOf,
  budgetOf,
  isHealthyPod,
  isTerminalPhase,
  podNeedsOf,
  seenNodeOf,
  termsOf,
} from "../../kubernetes-model/index.ts";
import {
  autoscalerStateOf,
  isOfDeployment,
  listAll,
  ownerOf,
  podMeshOf,
  resources,
  unlessForbidden,
  unlessGone,
  whereToList,
  whyCannotScale,
  type KubernetesConnection,
  type Resource,
  type V1EndpointSlice,
  type V1HorizontalPodAutoscaler,
  type V1Node,
  type V1PersistentVolume,
  type V1PersistentVolumeClaim,
  type V1Pod,
} from "../../platform/index.ts";
import type { SeenAutoscaler } from "../declared.ts";
import type { Part, SeenNode, SeenPod, SeenWorkload, Snapshot } from "../snapshot.ts";
import { linkReader } from "./links.ts";
import { readMeshes, type Sample } from "./meshes.ts";
import { listedServiceOf, servicesOf } from "./services.ts";
import { readAdmission, webhooksFor } from "./webhooks.ts";
import { acrossReleases, workloadOf, type RawWorkload } from "./workload.ts";

/** Reads one part, retrying if that may help. On failure, records why and returns the fallback. */
export type Attempt = <T>(part: Part, read: () => Promise<T>, otherwise: T, tries?: number) => Promise<T>;

export type ClusterParts = Pick<
  Snapshot,
  | "nodes"
  | "needs"
  | "pods"
  | "workloads"
  | "services"
  | "budgets"
  | "volumes"
  | "webhooks"
  | "meshes"
  | "namespaces"
  | "admission"
  | "links"
  | "podLabels"
  | "autoscalers"
  | "stuckAutoscalers"
>;

/** Only the fields that the scheduler uses are read: the others make up most of a pod. */
const pods: Resource = {
  ...resources.pods,
  unread: [
    "env",
    "envFrom",
    "args",
    "command",
    "ports",
    "volumeMounts",
    "securityContext",
    "lifecycle",
    "readinessProbe",
    "livenessProbe",
    "startupProbe",
    "containerStatuses",
    "sources",
    "items",
  ],
};

const workloadKinds = ["deployment", "statefulset", "daemonset", "replicaset"] as const;

/** A busy API server may take this long per page; a forecast can wait longer than a drill. */
const pageDeadlineMs = 30_000;

interface ClusterInput {
  readonly connection: KubernetesConnection;
  readonly allowed: readonly string[] | undefined;
  readonly attempt: Attempt;
  /** Filled with pods by address; undefined if that isn't needed. */
  readonly podAt: Map<string, SeenPod> | undefined;
  readonly nowMs: number;
  readonly signal?: AbortSignal | undefined;
}

export async function readCluster({
  connection,
  allowed,
  attempt,
  podAt,
  nowMs,
  signal,
}: ClusterInput): Promise<ClusterParts> {
  const namespaces = allowed?.length
    ? await attempt("pods", () => whereToList(resources.pods, allowed, connection, { signal }), allowed)
    : undefined;
  const scopes = namespaces?.map((namespace) => ({ namespace })) ?? [{}];
  const listIn = async <Raw, T>(scope: { namespace?: string }, resource: Resource, keep: (raw: Raw) => T | undefined) =>
    (await listAll<Raw, T>(connection, resource, scope, keep, { signal, deadlineMs: pageDeadlineMs })).items;
  const inScopes = async <Raw, T>(resource: Resource, keep: (raw: Raw) => T | undefined): Promise<T[]> =>
    (await Promise.all(scopes.map((scope) => listIn(scope, resource, keep)))).flat();
  const { list, finish: finishLinks } = linkReader(inScopes);
  const ofCluster = <Raw, T>(resource: Resource, keep: (raw: Raw) => T | undefined) => listIn({}, resource, keep);

  const workloadsOf = (kind: (typeof workloadKinds)[number]): Promise<SeenWorkload[]> =>
    list(resources[`${kind}s`], (raw: RawWorkload) =>
      kind === "replicaset" && isOfDeployment(raw) ? undefined : workloadOf(kind, raw),
    );

  const seen = podReader(podAt);
  const [nodes, found, workloads, services, slices, budgets, volumes] = await Promise.all([
    attempt("nodes", async () => [...(await ofCluster<V1Node, SeenNode>(resources.nodes, seenNodeOf))], []),
    attempt("pods", () => list<V1Pod, SeenPod>(pods, seen.read), []),
    attempt("workloads", async () => (await Promise.all(workloadKinds.map(workloadsOf))).flat(), []),
    attempt("services", () => list(resources.services, listedServiceOf), []),
    attempt("services", () => list<V1EndpointSlice, V1EndpointSlice>(resources.endpointslices, (raw) => raw), []),
    attempt("budgets", () => list(resources.poddisruptionbudgets, budgetOf), []),
    attempt(
      "volumes",
      async () =>
        volumesOf(
          await list<V1PersistentVolumeClaim, V1PersistentVolumeClaim>(resources.persistentvolumeclaims, (raw) => raw),
          await ofCluster<V1PersistentVolume, V1PersistentVolume>(resources.persistentvolumes, (raw) => raw),
        ),
      [],
    ),
  ]);
  const samples = found.length > 0 ? [...seen.samples.values()] : [];
  const [admission, autoscalers, meshes] = await Promise.all([
    samples.length > 0 ? attempt("webhooks", () => readAdmission(ofCluster), undefined) : undefined,
    // A role may well lack the right.
    workloads.length > 0
      ? attempt(
          "autoscalers",
          () => unlessGone(unlessForbidden(list(resources.horizontalpodautoscalers, liveAutoscalerOf))),
          undefined,
        )
      : [],
    readMeshes(samples, {
      connection,
      nowMs,
      signal,
      attempt: (read) => attempt("mesh certificates", read, undefined, 1),
    }),
  ]);
  return {
    nodes,
    needs: seen.needs,
    pods: found,
    workloads: acrossReleases(workloads),
    services: servicesOf(services, slices, found),
    budgets,
    volumes,
    ...(workloads.length > 0 && { links: await finishLinks() }),
    podLabels: seen.labels,
    webhooks: admission ? webhooksFor(admission, samples) : [],
    ...(admission && { admission }),
    ...(autoscalers && {
      autoscalers: autoscalers.map(({ seen: one }) => one),
      stuckAutoscalers: autoscalers.flatMap(({ stuck }) => stuck ?? []),
    }),
    meshes,
    ...(namespaces === undefined ? {} : { namespaces: [...namespaces] }),
  };
}

/** Returns a value's index in the list, to which it is added unless an equal one was. */
function interning<T>(list: T[]): (value: T) => number {
  const known = new Map<string, number>();
  return (value) => {
    const key = JSON.stringify(value);
    const index = known.get(key) ?? list.push(value) - 1;
    known.set(key, index);
    return index;
  };
}

/** Keeps only what a forecast needs from each pod. Thousands have the same needs, which are stored once. */
function podReader(podAt: Map<string, SeenPod> | undefined) {
  const needs: Snapshot["needs"] = [];
  const samples = new Map<string, Sample>();
  const labels: Labels[] = [];
  const [indexOfNeeds, indexOfLabels] = [interning(needs), interning(labels)];
  return {
    needs,
    labels,
    samples,
    read(raw: V1Pod): SeenPod | undefined {
      const { metadata, spec, status } = raw;
      // A mirror pod belongs to its node.
      const isMirror = metadata?.annotations?.["kubernetes.io/config.mirror"] !== undefined;
      if (isTerminalPhase(status?.phase)) return undefined;
      const claims = (spec?.volumes ?? []).flatMap(
        ({ name, persistentVolumeClaim, ephemeral }) =>
          persistentVolumeClaim?.claimName ?? (ephemeral ? `${metadata?.name}-${name}` : []),
      );
      const workload = isMirror ? "node/static" : ownerOf(metadata);
      const pod: SeenPod = {
        namespace: metadata?.namespace ?? "",
        name: metadata?.name ?? "",
        ...(spec?.nodeName ? { node: spec.nodeName } : {}),
        ...(workload === undefined ? {} : { workload }),
        ready: isHealthyPod(raw),
        needs: indexOfNeeds(podNeedsOf(raw)),
        labels: indexOfLabels(metadata?.labels ?? {}),
        ...(claims.length === 0 ? {} : { claims }),
      };
      const id = formatWorkloadId(pod.namespace, workload);
      if (workload !== undefined && !isMirror && !samples.get(id)?.pod.ready)
        samples.set(id, { id, pod, labels: metadata?.labels ?? {}, mesh: podMeshOf(raw) });
      // A pod on the host network has its node's address.
      if (podAt && !spec?.hostNetwork) for (const { ip } of status?.podIPs ?? []) podAt.set(ip, pod);
      return pod;
    },
  };
}

export function autoscalerOf({
  metadata,
  spec,
}: Pick<Partial<V1HorizontalPodAutoscaler>, "metadata" | "spec">): SeenAutoscaler {
  const { scaleTargetRef: target, minReplicas: min = 1, maxReplicas: max } = spec!;
  const { namespace = "", name = "" } = metadata ?? {};
  return { namespace, name, workload: formatRef(target), min, max };
}

function liveAutoscalerOf(raw: Parameters<typeof autoscalerStateOf>[0]) {
  const [seen, state] = [autoscalerOf(raw), autoscalerStateOf(raw)];
  const obstacle = whyCannotScale(state);
  return { seen, stuck: obstacle && { ...seen, ref: state.ref, obstacle } };
}

/** Older volumes only have their zone as a label. */
const zoneLabels = ["topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"];

export function volumesOf(
  claims: readonly V1PersistentVolumeClaim[],
  volumes: readonly V1PersistentVolume[],
): Snapshot["volumes"] {
  const byName = new Map(volumes.map((volume) => [volume.metadata?.name, volume]));
  return claims.map(({ metadata, spec }) => {
    const volume = byName.get(spec?.volumeName);
    const sizeBytes = amountOf(spec?.resources?.requests?.["storage"]);
    const terms = termsOf(volume?.spec?.nodeAffinity?.required) ?? termsOfLabels(volume?.metadata?.labels ?? {});
    return {
      namespace: metadata?.namespace ?? "",
      claim: metadata?.name ?? "",
      ...(sizeBytes > 0 && { sizeBytes }),
      ...(spec?.accessModes?.every((mode) => mode.startsWith("ReadWriteOnce")) && { exclusive: true }),
      ...(terms === undefined ? {} : { nodeTerms: terms }),
    };
  });
}

function termsOfLabels(labels: Labels): Snapshot["volumes"][number]["nodeTerms"] {
  const zone = zoneLabels.map((key) => labels[key]).find((value) => value !== undefined);
  return zone === undefined
    ? undefined
    : [{ labels: [{ key: zoneLabels[0]!, operator: "In", values: zone.split("__") }], fields: [] }];
}
