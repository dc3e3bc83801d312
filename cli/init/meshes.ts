import { count, listed, type Cluster } from "../../runner/core/index.ts";
import { meshesOf, meshesServing, meshFacts, type Mesh } from "../../runner/platform/index.ts";

interface FoundMeshes {
  /** A line for each kind of mesh. */
  readonly saw: readonly string[];
  /** Those of the control planes that serve the pods. */
  readonly namespaces: readonly string[];
  /** The workloads of those control planes: `linkerd/deployment/linkerd-identity`. */
  readonly workloads: readonly string[];
}

/** The meshes that the pods of these namespaces are in. The pods show that even if the control plane is hidden. */
export function findMeshes({ pods, workloads }: Cluster, namespaces: readonly string[]): FoundMeshes {
  const installed = meshesOf(workloads);
  const own = pods.filter(({ namespace }) => namespaces.includes(namespace));
  const byKind = Map.groupBy(
    own.flatMap(({ mesh }) => mesh ?? []),
    ({ kind }) => kind,
  );
  const used = [...byKind].map(([kind, members]) => {
    const serving = members.flatMap((member) => meshesServing(member, installed));
    const places = controlPlaneNamespaces(serving);
    const where = places.length > 0 ? `is in ${listed(places, 5)}` : "can't be seen";
    const share = `${members.length} of ${count(own.length, "pod")}`;
    return { serving, places, line: `${meshFacts[kind].title} on ${share}; its control plane ${where}` };
  });
  const unused = installed.map(
    ({ kind, namespace }) => `${meshFacts[kind].title} in ${namespace}, on none of your pods`,
  );
  const parts = used
    .flatMap(({ serving }) => serving)
    .flatMap(({ discovery, identity, injector }) => [discovery, identity, injector].flatMap((one) => one ?? []));
  return {
    workloads: [...new Set(parts.map(({ namespace, ref }) => `${namespace}/${ref}`))].sort(),
    saw: used.length > 0 ? used.map(({ line }) => line) : [...new Set(unused)],
    namespaces: [...new Set(used.flatMap(({ places }) => places))],
  };
}

export function controlPlaneNamespaces(meshes: readonly Mesh[]): string[] {
  return [...new Set(meshes.flatMap(({ namespace, nodeProxy }) => [namespace, nodeProxy?.namespace ?? namespace]))];
}
