import type { ClusterStatus, PodGlance } from "../kubernetes/cluster.ts";
import { bank, consumers, shop } from "../kubernetes/names.ts";

const services = [
  ...[...Object.keys(bank.replicas), ...Object.keys(consumers)].map((name) => ({
    namespace: bank.namespace as string,
    name,
  })),
  { namespace: shop.namespace as string, name: shop.web.name },
];

/**
 * A pod that shares its zone with another of its service while there is none in some zone: the replacements for a lost
 * zone's pods stay where they are when that zone is back. Undefined if all are spread as at the start.
 */
export function crowdedPod({ nodes, pods }: Pick<ClusterStatus, "nodes" | "pods">): PodGlance | undefined {
  const zoneOf = new Map(nodes.map(({ name, zone }) => [name, zone]));
  const zones = new Set(zoneOf.values()).size;
  for (const service of services) {
    const own = pods.filter(
      ({ namespace, name, terminating }) =>
        namespace === service.namespace && name.startsWith(`${service.name}-`) && !terminating,
    );
    const byZone = [...Map.groupBy(own, ({ node }) => zoneOf.get(node ?? "")).values()].toSorted(
      (a, b) => b.length - a.length,
    );
    if (byZone.length < zones && byZone[0] && byZone[0].length > 1) return byZone[0].at(-1);
  }
  return undefined;
}
