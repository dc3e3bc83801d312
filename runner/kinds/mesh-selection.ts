/** `select.mesh`: from the pods of a workload to the part of their mesh that a fault hits. */
import type { FaultSpec } from "../../scenarios/schema.ts";
import { ExpectedError, listed, NothingSelected, type Cluster, type Pod, type Workload } from "../core/index.ts";
import { meshesOf, meshesServing, meshFacts, type Mesh } from "../platform/index.ts";
import type { PlanContext } from "./fault-context.ts";
import { clusterOf, isOwnPod, matchPods, pickPods, requireOnCluster, workloadKey } from "./pod-selection.ts";

type Spec = Pick<FaultSpec, "id" | "kind" | "select" | "overlaps">;

export interface Proxies {
  /** The pods that the proxies run in. */
  readonly pods: readonly Pod[];
  readonly container: string;
  /** The other pods whose traffic goes through them. */
  readonly cutOff: readonly Pod[];
}

export interface ControlPlane {
  readonly mesh: Mesh;
  readonly parts: readonly Workload[];
  /** The pods that the rest of the selection matches. */
  readonly selected: readonly Pod[];
  /** All pods that depend on it. */
  readonly served: readonly Pod[];
}

/**
 * The sidecars of the picked pods, or the ztunnels of their nodes.
 *
 * @throws ExpectedError if the pods are in no mesh, or `select.mesh` names another part
 */
export function pickProxies(spec: Spec, context: PlanContext): Proxies {
  if (spec.select?.mesh !== "proxy") {
    const reason = `select.mesh is ${spec.select?.mesh}, but ${spec.kind} only takes proxy; use deployment-scale or rollout-restart on a control plane`;
    throw ExpectedError.ofFault(spec.id, reason);
  }
  const cluster = clusterOf(context.inventory, spec.id);
  const meshed = meshedPods(spec, context);
  const pickAmong = (pods: readonly Pod[]): Pod[] =>
    pickPods(spec, { ...context, inventory: { ...context.inventory, kubernetes: { ...cluster, pods } } });
  const { kind, proxy } = meshed[0]!.mesh!;
  if (proxy !== undefined) return { pods: pickAmong(meshed), container: proxy, cutOff: [] };

  const enrolled = matchPods(cluster, {}).filter(({ mesh }) => mesh?.kind === kind);
  const shares = largestShares(enrolled);
  const { pick } = spec.select;
  // A node with most of some workload is only drawn if there is no other: the guard would probably refuse it.
  const preferred = [
    meshed.filter(({ node }) => shares.get(node)! <= 0.5),
    meshed.filter(({ node }) => shares.get(node)! < 1),
  ].find(({ length }) => typeof pick === "number" && length >= pick);
  const picked = pickAmong(preferred ?? meshed);
  const { nodeProxy } = meshOf(picked, spec, cluster);
  const nodes = new Set(picked.map(({ node }) => node));
  return {
    pods: podsOf(nodeProxy!, cluster).filter(({ node }) => nodes.has(node)),
    container: meshFacts[kind].proxy,
    cutOff: enrolled.filter(({ node }) => nodes.has(node)),
  };
}

/** @throws ExpectedError if the pods are in no mesh, or it has no such part */
export function pickControlPlane(spec: Spec, context: Pick<PlanContext, "inventory">): ControlPlane {
  const part = spec.select!.mesh!;
  if (part === "proxy") {
    const reason = `select.mesh is proxy, but ${spec.kind} takes a part of the control plane; use container-signal on a proxy`;
    throw ExpectedError.ofFault(spec.id, reason);
  }
  const cluster = clusterOf(context.inventory, spec.id);
  const selected = meshedPods(spec, context);
  const mesh = meshOf(selected, spec, cluster);
  const { title } = meshFacts[mesh.kind];
  if (part === "injector" && mesh.nodeProxy) {
    const reason = `${ownersOf(selected)} is in ${title}, which has no injector: its proxy runs on the node`;
    throw NothingSelected.ofFault(spec.id, reason);
  }
  const asked = part === "control-plane" ? [mesh.discovery, mesh.identity, mesh.injector] : [mesh[part]];
  const parts = [...new Set(asked)].filter((one) => one !== undefined);
  if (parts.length === 0) {
    const reason = `${title} in ${mesh.namespace} has no Deployment for ${part} in this cluster`;
    throw NothingSelected.ofFault(spec.id, reason);
  }
  // One istiod serves sidecars and ztunnels alike.
  const sharing = meshesOf(cluster.workloads).filter(({ discovery }) => discovery === mesh.discovery);
  const served = cluster.pods.filter(
    (pod) => pod.mesh && !isOwnPod(pod) && meshesServing(pod.mesh, sharing).length > 0,
  );
  return { mesh, parts, selected, served };
}

/** `deployment/web in shop` */
export function ownersOf(pods: readonly Pod[]): string {
  return listed([...new Set(pods.map(({ workload, name, namespace }) => `${workload ?? name} in ${namespace}`))], 3);
}

function meshedPods(spec: Spec, { inventory }: Pick<PlanContext, "inventory">): Pod[] {
  const { pick: _pick, mesh: _mesh, ...select } = spec.select!;
  const matching = matchPods(clusterOf(inventory, spec.id), select);
  requireOnCluster(matching, { id: spec.id, select }, "pod", inventory);
  const meshed = matching.filter(({ mesh }) => mesh);
  const titles = [...new Set(meshed.map(({ mesh }) => meshFacts[mesh!.kind].title))];
  if (titles.length === 1) return meshed;
  const reason =
    titles.length === 0
      ? `no pod of ${ownersOf(matching)} is in a mesh (Linkerd 2 or Istio)`
      : `the pods of ${ownersOf(meshed)} are in ${titles.join(" and ")}; select those of one mesh`;
  throw NothingSelected.ofFault(spec.id, reason);
}

/** Hitting another control plane than the pods' own would prove nothing, so there must be no doubt. */
function meshOf(pods: readonly Pod[], { id }: Spec, cluster: Cluster): Mesh {
  const runsBeside = (daemon: Workload): boolean => {
    const nodes = new Set(podsOf(daemon, cluster).map(({ node }) => node));
    return pods.every(({ node }) => nodes.has(node));
  };
  const meshes = meshesOf(cluster.workloads).filter(({ nodeProxy }) => !nodeProxy || runsBeside(nodeProxy));
  const found = [...new Set(pods.flatMap(({ mesh }) => meshesServing(mesh!, meshes)))];
  if (found.length === 1) return found[0]!;
  const { kind, proxy } = pods[0]!.mesh!;
  const part = proxy === undefined ? "ztunnel" : "control plane";
  const places = found.map(({ namespace, revision }) => (revision ? `${revision} in ${namespace}` : namespace));
  throw NothingSelected.ofFault(
    id,
    `${ownersOf(pods)} is in ${meshFacts[kind].title}, but ${
      found.length === 0
        ? `its ${part} wasn't found; it has to run in this cluster, and these credentials have to list pods and workloads in all namespaces`
        : `more than one ${part} may serve it (${places.join(", ")}); select the right one by its namespace and owner, without select.mesh`
    }`,
  );
}

function podsOf({ namespace, ref }: Workload, cluster: Cluster): Pod[] {
  return matchPods(cluster, { namespace, owner: ref });
}

/** By node: the largest share of any workload's pods that it has. */
function largestShares(pods: readonly Pod[]): ReadonlyMap<string | undefined, number> {
  const shares = new Map<string | undefined, number>();
  for (const own of Map.groupBy(pods, workloadKey).values())
    for (const [node, { length }] of Map.groupBy(own, (pod) => pod.node))
      shares.set(node, Math.max(shares.get(node) ?? 0, length / own.length));
  return shares;
}
