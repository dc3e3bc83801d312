import { isForbidden, resources, type KubernetesClient, type V1Service } from "../kubernetes/index.ts";

const kubeDns = { resource: resources.services, namespace: "kube-system", name: "kube-dns" };

export const noClusterDns = "the cluster has no DNS Service, so an observer may not resolve the names of Services";

/** Why no pod could resolve a Service's name; undefined if it could, or these credentials don't show that. */
export async function whyNoClusterDns(client: KubernetesClient): Promise<string | undefined> {
  if (await client.connection.limitedTo?.()) return undefined;
  try {
    if (await client.find(kubeDns)) return undefined;
    const others = await client.all(resources.services, {}, ({ spec }: V1Service) =>
      spec?.ports?.find(({ port }) => port === 53),
    );
    if (others.length > 0) return undefined;
    // EKS Auto Mode runs CoreDNS on each node, without a Service.
    const isOnNodes = (await client.nodes()).some(({ labels }) => labels["eks.amazonaws.com/compute-type"] === "auto");
    return isOnNodes ? undefined : noClusterDns;
  } catch (error) {
    if (isForbidden(error)) return undefined;
    throw error;
  }
}
