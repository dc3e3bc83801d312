/** Without their issuer, a mesh's certificates expire, and the mesh may then not recover by itself. */
import { formatDuration } from "../../scenarios/duration.ts";
import {
  isKill,
  listed,
  type Cluster,
  type Inventory,
  type PlannedFault,
  type Pod,
  type Tolerance,
} from "../core/index.ts";
import { matchPods } from "../kinds/index.ts";
import {
  issuesCertificates,
  istioCertificates,
  linkerdCertificates,
  meshesOf,
  meshFacts,
  podsWithSettings,
  unlessForbidden,
  type CertificateLife,
  type CertificateReading,
  type Mesh,
  type V1Pod,
  type World,
} from "../platform/index.ts";
import { allHarmed, goesDown, harmOf } from "./harm.ts";

/** Allowed for the issuer's pod to start after the undo. */
const issuerStartsMs = 60_000;

/**
 * Gives a tolerance to the faults that take away all ready pods of a mesh's certificate issuer, alone or together, and
 * a warning if the certificates' lifetime can't be read. Kills have no duration, and are left alone.
 * Renewals are assumed to have worked so far. A drill that doesn't use the Kubernetes API gets no such check.
 */
export async function withIssuerTolerances(
  planned: readonly PlannedFault[],
  inventory: Inventory,
  world: World,
): Promise<readonly PlannedFault[]> {
  const cluster = inventory.kubernetes;
  let faults = planned;
  // The istiod of an ambient mesh is listed for sidecars too.
  for (const mesh of meshesOf(cluster?.workloads ?? []).filter(({ identity, nodeProxy }) => identity && !nodeProxy)) {
    const { namespace, ref } = mesh.identity!;
    const pods = matchPods(cluster!, { namespace, owner: ref }).filter(({ ready }) => ready);
    const hitting = faults.filter((fault) => !isKill(fault) && countTaken(pods, [fault], inventory) > 0);
    if (hitting.length === 0 || countTaken(pods, hitting, inventory) < pods.length) continue;
    const readings = await readCertificates(mesh, pods, cluster!, world);
    faults = faults.map((fault) => (hitting.includes(fault) ? withReadings(fault, mesh, readings) : fault));
  }
  return faults;
}

/** How many of a workload's pods these faults hit: directly, through the workload, or with their machines. */
function countTaken(pods: readonly Pod[], faults: readonly PlannedFault[], inventory: Inventory): number {
  const targets = faults.flatMap((fault) => allHarmed(harmOf(fault, inventory)).filter(goesDown));
  const ids = new Set(targets.map(({ id }) => id));
  const [{ namespace, workload } = {}] = pods;
  const ofWorkload = targets.filter((one) => one.namespace === namespace && one.workload === workload);
  return pods.filter(({ uid }) => ids.has(uid)).length + ofWorkload.reduce((sum, { takes = 0 }) => sum + takes, 0);
}

async function readCertificates(
  mesh: Mesh,
  issuerPods: readonly Pod[],
  cluster: Cluster,
  world: World,
): Promise<readonly CertificateReading[]> {
  const client = await world.kubernetes();
  const keepIssuer = (pod: V1Pod) => (issuerPods.some(({ uid }) => uid === pod.metadata?.uid) ? pod : undefined);
  const issuers = await client.all(podsWithSettings, { namespace: mesh.namespace }, keepIssuer);
  if (issuers.length === 0) return [{ unknown: "the issuer's pods are being replaced" }];
  if (mesh.kind === "linkerd") return issuers.map(linkerdCertificates);
  if (!issuers.some(issuesCertificates)) return [];

  const readIn = (namespace?: string) =>
    client.all(podsWithSettings, { namespace }, (pod: V1Pod) => istioCertificates(pod, mesh));
  const everywhere = cluster.namespaced ? undefined : await unlessForbidden(readIn());
  if (everywhere) return everywhere;
  const namespaces = [...new Set(cluster.pods.map(({ namespace }) => namespace))].sort();
  return [
    ...(await Promise.all(namespaces.map((namespace) => readIn(namespace)))).flat(),
    { unknown: `these credentials can't list pods in all namespaces, so only ${listed(namespaces, 3)} could be read` },
  ];
}

function withReadings(fault: PlannedFault, mesh: Mesh, readings: readonly CertificateReading[]): PlannedFault {
  const { title } = meshFacts[mesh.kind];
  const issuer = `${mesh.identity!.ref} in ${mesh.namespace}`;
  const [tolerance] = readings
    .flatMap((reading) => ("unknown" in reading ? [] : toleranceOf(reading, title, issuer)))
    .concat(fault.tolerance ?? [])
    .sort((a, b) => a.maxMs - a.resumesMs - (b.maxMs - b.resumesMs));
  const unknown = readings.find((reading) => "unknown" in reading)?.unknown;
  const warning = `fault ${fault.id} hits ${issuer}, which issues ${title}'s certificates, and their lifetime could not be read in full: ${unknown}; check that none expires during the fault, as the mesh may not recover from that by itself`;
  return {
    ...fault,
    ...(tolerance && { tolerance }),
    ...(unknown !== undefined && { warnings: [...(fault.warnings ?? []), warning] }),
  };
}

/** The fault may begin just as a proxy is about to renew its certificate. */
function toleranceOf(life: CertificateLife, title: string, issuer: string): Tolerance {
  const { lifetimeMs, leftShare, retryMs, setting } = life;
  return {
    maxMs: Math.round(lifetimeMs * leftShare),
    resumesMs: issuerStartsMs + retryMs,
    why: `${issuer} issues ${title}'s certificates, which last ${formatDuration(lifetimeMs)} and are renewed with ${Math.round(100 * leftShare)}% of that left`,
    setting: { name: setting, valueMs: lifetimeMs },
  };
}
