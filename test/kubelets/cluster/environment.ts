import { optedIn, openNamespaces } from "../../open-policy.ts";
import { kubectl } from "./api.ts";
import { clusterAdmin } from "./layout.ts";
import { afterTest } from "../../scratch.ts";

const uidOf = (namespace: string): Promise<string> =>
  kubectl("get", "namespace", namespace, "--output=jsonpath={.metadata.uid}");

/**
 * The sections of an environment file that identify the cluster, and allow drills on the pods of these namespaces.
 *
 * @param kubeconfig the cluster's administrator, or a team with rights in the first namespace
 */
export async function clusterSections(kubeconfig: string, ...namespaces: string[]) {
  const identity =
    kubeconfig === clusterAdmin
      ? { clusterUid: await uidOf("kube-system") }
      : { namespaceUid: await uidOf(namespaces[0]!) };
  return {
    kubernetes: { kubeconfig, context: "kubelets", ...identity, ...(namespaces.length > 0 && { namespaces }) },
    ...openNamespaces,
  };
}

/** Opts in the nodes, and all namespaces that exist now, until the test ends. Returns the environment's `optIn`. */
export async function optInNodes() {
  await kubectl("label", "nodes,namespaces", "--all", "--overwrite", `drills=${optedIn.drills}`);
  afterTest(async () => {
    await kubectl("label", "nodes", "--all", "drills-");
    await kubectl("label", "namespaces", "default", "kube-system", "drills-");
  });
  return { tags: optedIn, labels: optedIn };
}
