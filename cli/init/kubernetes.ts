import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { count, ExpectedError, listed, type Cluster } from "../../runner/core/index.ts";
import { meshesOf, namespacesInWords, readKubeconfig, resources, whereToList } from "../../runner/platform/index.ts";
import { meant, suggest } from "../../scenarios/nearest.ts";
import type { OptionsOf } from "../options.ts";
import { ownNamespaces } from "../platform/kube-access.ts";
import type { init } from "./command.ts";
import { controlPlaneNamespaces, findMeshes } from "./meshes.ts";
import { lookAt, mark, type Part } from "./part.ts";

/** Enough to roll out a small workload. */
const maxPods = 10;
const maxRate = "200/s";

export async function kubernetesPart(file: string | true, options: OptionsOf<typeof init>): Promise<Part> {
  const kubeconfig = file === true ? process.env["KUBECONFIG"] || join(homedir(), ".kube/config") : resolve(file);
  const context = await contextOf(kubeconfig, options.context);
  const what = `context ${context} of ${kubeconfig}`;
  const named = options.namespace ?? [];
  const own = await lookAt({ kubernetes: { kubeconfig, context } }, what, (world) => ownNamespaces(world, named));
  const cluster = await lookAt({ kubernetes: { kubeconfig, context, namespaces: own } }, what, async (world) => {
    const client = await world.kubernetes();
    return client.cluster({ namespaces: own ?? (await whereToList(resources.pods, named, client.connection)) });
  });
  const namespaces = namespacesFor(cluster, own ?? named);
  if (own && named.length === 0 && cluster.pods.length === 0)
    throw new ExpectedError(`namespace ${own[0]} of context ${context} has no pods; name yours with --namespace`);
  const meshes = findMeshes(cluster, namespaces);
  const exemptWorkloads = [...meshes.workloads];
  const extraNamespaces = meshes.namespaces.filter((name) => !namespaces.includes(name));
  const [first] = namespaces;
  return {
    // Runs and sweeps tell their faults from other teams' by this name.
    name: own ? `${context}-${first}` : context,
    saw: [clusterInWords(cluster, namespaces), ...meshes.saw],
    allows: [
      `up to ${maxPods} pods that you opt in, and at most half of a workload other than a Job; no nodes`,
      ...(exemptWorkloads.length > 0
        ? ["all pods of the mesh's own workloads, as drills on its control plane need"]
        : []),
      ...(first === undefined
        ? []
        : [
            `requests to Services in ${listed(namespaces, 5)} at up to ${maxRate}, if need be from a temporary pod there`,
          ]),
    ],
    says: {
      kubernetes: {
        kubeconfig,
        context,
        ...(own ? { namespaceUid: cluster.uid } : { clusterUid: cluster.uid }),
        namespaces,
        ...(extraNamespaces.length > 0 && { extraNamespaces }),
      },
      optIn: { labels: mark },
      limits: {
        pods: maxPods,
        nodes: 0,
        podsOfWorkload: "50%",
        podsOfOtherWorkloads: "all",
        ...(exemptWorkloads.length > 0 && { exemptWorkloads }),
      },
      ...(first !== undefined && {
        traffic: { hosts: namespaces.map((name) => `*.${name}.svc`), maxRate, maxRequests: 5_000_000 },
        observers: {},
      }),
    },
  };
}

/** Those that the user names, or else all that have pods and belong to neither Kubernetes nor a mesh. */
function namespacesFor(cluster: Cluster, named: readonly string[]): string[] {
  const all = cluster.namespaces.map(({ name }) => name);
  const missing = named.find((name) => !all.includes(name));
  if (missing !== undefined)
    throw new ExpectedError(`there is no namespace ${missing}; ${suggest(missing, all, "namespaces")}`);
  if (named.length > 0) return [...new Set(named)];
  const withPods = new Set(cluster.pods.map(({ namespace }) => namespace));
  const ofMeshes = controlPlaneNamespaces(meshesOf(cluster.workloads));
  return all.filter((name) => withPods.has(name) && !name.startsWith("kube-") && !ofMeshes.includes(name)).sort();
}

function clusterInWords({ uid, nodes, pods, namespaced }: Cluster, namespaces: readonly string[]): string {
  if (namespaced)
    return `Kubernetes ${namespacesInWords(namespaces)}: ${count(pods.length, "pod")}; with these credentials, nodes, zones and other namespaces are unknown`;
  const zones = new Set(nodes.flatMap(({ zone }) => (zone === "" ? [] : [zone])));
  return `Kubernetes cluster ${uid}: ${count(nodes.length, "node")} in ${count(zones.size, "zone")}, ${count(pods.length, "pod")}, workloads in ${namespaces.join(", ") || "none of your namespaces"}`;
}

/** The only one, or the one that the user names: the current one may change at any time. */
async function contextOf(kubeconfig: string, named: string | undefined): Promise<string> {
  const names = [...(await readKubeconfig(kubeconfig, "")).contexts.keys()];
  if (names.length === 0)
    throw new ExpectedError(`the kubeconfig ${kubeconfig} has no context, so it names no cluster`);
  const chosen = named ?? (names.length === 1 ? names[0] : undefined);
  if (chosen !== undefined && names.includes(chosen)) return chosen;
  const hint = (named && meant(named, names)) || `choose one with --context: ${names.join(", ")}`;
  throw new ExpectedError(
    `the kubeconfig ${kubeconfig} has ${named === undefined ? "several contexts" : `no context ${named}`}; ${hint}`,
  );
}
