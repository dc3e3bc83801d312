/** Which targets can affect a probe. Probe kinds declare it, and the planner connects faults and SLOs with it. */
import type { Inventory, Pod, Reach, Target } from "../core/index.ts";
import { unlessForbidden, type World } from "../platform/index.ts";
import { isNodeOf, workloadKey } from "./pod-selection.ts";
import { podsBehind, type Backends } from "./services.ts";

/** Answers for any target, including those that no fault has chosen. */
export interface Affects {
  (target: Target): Reach;
  /** What serves the probe can't be seen, as behind a URL, so `unknown` doesn't suggest that a fault has missed it. */
  readonly isOpaque?: true;
}

export interface AffectsContext {
  readonly inventory: Inventory;
  readonly world: World;
  /** Absent where the platform can't be asked. */
  readonly backends?: ((namespace: string) => Promise<Backends>) | undefined;
}

export function opaque(affects: Affects): Affects {
  return Object.assign(affects, { isOpaque: true as const });
}

export const cannotTell = opaque(() => "unknown");

const controlPlaneLabels = ["node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"];

/**
 * For a probe that watches these pods. Any other pod or machine may be something that they depend on. A worker node that
 * a fault takes as a node is only a place to run, so it matters only if one of them runs there.
 */
export function throughPods(
  pods: readonly Pick<Pod, "uid" | "namespace" | "workload" | "node">[],
  { kubernetes }: Inventory,
): Affects {
  if (!kubernetes || pods.length === 0) return cannotTell;
  const ids = new Set(pods.map(({ uid }) => uid));
  const workloads = new Set(pods.map(workloadKey));
  const hosts = new Set(pods.map(({ node }) => node));
  const byName = new Map(kubernetes.nodes.map((node) => [node.name, node]));
  const hosting = kubernetes.nodes.filter(({ name }) => hosts.has(name));
  return (target) => {
    if (target.kind === "pod") return ids.has(target.id) ? "yes" : "unknown";
    if (target.kind === "workload") return workloads.has(workloadKey(target)) ? "yes" : "unknown";
    const node = byName.get(target.node ?? "");
    if (!node || target.kind === "process") return hosting.some((one) => isNodeOf(target, one)) ? "yes" : "unknown";
    if (hosts.has(node.name)) return "yes";
    const isWorker = target.etcdMember === undefined && !controlPlaneLabels.some((label) => label in node.labels);
    return isWorker ? "no" : "unknown";
  };
}

/** For a probe that watches these Services, or asks them. */
export async function throughServices(
  namespace: string,
  services: readonly string[],
  { inventory, backends }: AffectsContext,
): Promise<Affects> {
  // The inventory has the namespaces that faults hit. Elsewhere, the drill may have no right to list pods.
  const pods = inventory.kubernetes?.pods.filter((pod) => pod.namespace === namespace) ?? [];
  if (pods.length === 0 || !backends) return cannotTell;
  // The check of permissions reports that.
  const read = await unlessForbidden(backends(namespace));
  if (!read) return cannotTell;
  return throughPods(
    services.flatMap((service) => podsBehind(service, { pods, slices: read.slices })),
    inventory,
  );
}
