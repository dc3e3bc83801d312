import { ExpectedError, parseWorkloadId, type Labels, type PodMesh } from "../../core/index.ts";
import {
  meshesOf,
  meshesServing,
  meshFacts,
  podMetrics,
  requestFor,
  resources,
  type KubernetesConnection,
  type V1Pod,
} from "../../platform/index.ts";
import type { SeenMesh, SeenPod, Validity } from "../snapshot.ts";
import { validitiesIn } from "./validity.ts";

/** One pod of a workload, a ready one if there is any. */
export interface Sample {
  /** The workload: `bank/deployment/web`. */
  readonly id: string;
  readonly pod: SeenPod;
  readonly labels: Labels;
  readonly mesh: PodMesh | undefined;
}

interface MeshesInput {
  readonly connection: KubernetesConnection;
  readonly nowMs: number;
  readonly signal: AbortSignal | undefined;
  /** Resolves with undefined if the read fails, and records why. */
  attempt(read: () => Promise<Validity | undefined>): Promise<Validity | undefined>;
}

const dayMs = 86_400_000;
const configMaps = { base: "/api/v1", name: "configmaps" };

/** The meshes that pods are in, with their certificates. No Secret is read: the issuer's holds its key too. */
export async function readMeshes(samples: readonly Sample[], input: MeshesInput): Promise<SeenMesh[]> {
  const installed = meshesOf(samples.map((sample) => ({ ...sample, ...parseWorkloadId(sample.id) })));
  const members = Map.groupBy(
    samples.filter(({ mesh }) => mesh !== undefined),
    ({ mesh }) => JSON.stringify(mesh),
  );
  return Promise.all(
    [...members.values()].map(async (own): Promise<SeenMesh> => {
      const mesh = own[0]!.mesh!;
      const [found] = meshesServing(mesh, installed);
      const { identity, injector, nodeProxy } = found ?? {};
      const namespace = found?.namespace ?? mesh.namespace;
      const [anchor, issuer] = await Promise.all([
        input.attempt(() => anchorOf(mesh, own[0]!.pod, input)),
        input.attempt(() => issuerOf(mesh, identity?.pod, input)),
      ]);
      return {
        kind: mesh.kind,
        title: meshFacts[mesh.kind].title,
        workloads: own.map(({ id }) => id).sort(),
        ...(namespace !== undefined && { namespace }),
        ...(injector && { injector: injector.id }),
        ...(nodeProxy && { nodeProxy: nodeProxy.id }),
        ...(anchor && { anchor }),
        ...(issuer && { issuer }),
      };
    }),
  );
}

async function anchorOf(mesh: PodMesh, member: SeenPod, { connection, nowMs, signal }: MeshesInput): Promise<Validity> {
  const { configMap, key } = meshFacts[mesh.kind].trustRoots;
  // Istio copies it into every namespace.
  const namespace = mesh.namespace ?? member.namespace;
  const { data = {} } = await connection.request<{ data?: Labels }>(
    requestFor("get", { resource: configMaps, namespace, name: configMap }),
    { signal },
  );
  const all = validitiesIn(data[key] ?? "");
  // During a rotation there are two, and the older one may still be in use.
  const next = all.find(({ until }) => Date.parse(until) > nowMs) ?? all.at(-1);
  if (!next) throw new ExpectedError(`the ConfigMap ${namespace}/${configMap} has no certificate in ${key}`);
  return next;
}

/** @returns undefined if the trust anchor signs the proxies' certificates itself */
async function issuerOf(
  { kind }: PodMesh,
  identity: SeenPod | undefined,
  { connection, nowMs, signal }: MeshesInput,
): Promise<Validity | undefined> {
  const { title, issuerMetric: metric } = meshFacts[kind];
  if (!identity)
    throw new ExpectedError(`no pod of the control plane of ${title} is visible, so neither is its issuer`);
  const pod = { resource: resources.pods, namespace: identity.namespace, name: identity.name };
  const metrics = await podMetrics(connection, pod, metric, signal);
  const seconds = Number(new RegExp(`^${metric.name}(?:\\{.*\\})? (\\S+)`, "m").exec(metrics)?.[1]);
  if (metric.counts === "since-epoch") return seconds > 0 ? ending(seconds * 1_000, 365) : undefined;
  if (!Number.isFinite(seconds))
    throw new ExpectedError(`${pod.namespace}/${pod.name} has no metric ${metric.name}: its ${title} may be too old`);
  // The metric doesn't tell the lifetime: Linkerd's own issuers last a year, those in its guide to cert-manager 2 days.
  const { spec } = await connection.request<V1Pod>(requestFor("get", pod), { signal });
  const isRenewed = spec?.containers.some(({ args }) => args?.includes("-identity-scheme=kubernetes.io/tls"));
  return ending(nowMs + seconds * 1_000, isRenewed ? 2 : 365);
}

function ending(untilMs: number, lifetimeDays: number): Validity {
  return { from: new Date(untilMs - lifetimeDays * dayMs).toISOString(), until: new Date(untilMs).toISOString() };
}
