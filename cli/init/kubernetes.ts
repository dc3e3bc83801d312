import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { ExpectedError } from "../../runner/core/index.ts";
import { readKubeconfig } from "../../runner/platform/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { lookAt, mark, type Part } from "./part.ts";
import type { OptionsOf } from "../options.ts";
import type { init } from "./command.ts";

const ofTheCluster = /^kube-/;

export async function kubernetesPart(file: string | true, options: OptionsOf<typeof init>): Promise<Part> {
  const kubeconfig = file === true ? process.env["KUBECONFIG"] || join(homedir(), ".kube/config") : resolve(file);
  const context = await contextOf(kubeconfig, options.context);
  const cluster = await lookAt(
    { kubernetes: { kubeconfig, context } },
    `context ${context} of ${kubeconfig}`,
    async (world) => (await world.kubernetes()).cluster({}),
  );
  const withPods = new Set(cluster.pods.map(({ namespace }) => namespace));
  const namespaces = cluster.namespaces
    .map(({ name }) => name)
    .filter((name) => withPods.has(name) && !ofTheCluster.test(name))
    .sort();
  const zones = new Set(cluster.nodes.flatMap(({ zone }) => (zone === "" ? [] : [zone])));
  return {
    name: context,
    saw: [
      `Kubernetes cluster ${cluster.uid}: ${cluster.nodes.length} nodes in ${zones.size} zones, ${cluster.pods.length} pods, workloads in ${namespaces.join(", ") || "none of your namespaces"}`,
    ],
    says: {
      kubernetes: { kubeconfig, context, clusterUid: cluster.uid, namespaces },
      optIn: { labels: mark },
      limits: { pods: 1, nodes: 0, podsOfWorkload: "50%" },
    },
  };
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
