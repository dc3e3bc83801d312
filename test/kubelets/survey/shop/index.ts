// Deploys the shop of `manifests.ts`, or a part of it.
import type { V1Service } from "@kubernetes/client-node";
import { addImages, api, createNamespace, type Namespace } from "../../cluster/index.ts";
import { servers, sharedObjects, withNeeds, workloadObjects, workloadRef, type ServerName } from "./manifests.ts";

export { serverImages } from "./images.ts";
export { servers, shopHost, workloadObjects, type Server, type ServerName } from "./manifests.ts";

export interface Shop extends Namespace {
  /** Traefik's address, without a path. It answers for `shopHost` once `edge` is deployed. */
  readonly frontDoor: string;
  /** Deploys these servers and those that they need, and waits until they are ready. */
  start(...names: ServerName[]): Promise<void>;
}

/** A namespace that is opted in and `restricted`, with the shop's Services and Ingress but no workload yet. */
export async function createShop(): Promise<Shop> {
  const labels = { drills: "allowed", "pod-security.kubernetes.io/enforce": "restricted" };
  const namespace = await createNamespace("shop", { labels });
  await namespace.apply(...sharedObjects());
  const edge = await api<V1Service>(`/api/v1/namespaces/${namespace.name}/services/edge`);
  return {
    ...namespace,
    frontDoor: `http://${edge.spec!.clusterIP}`,
    async start(...names) {
      const needed = withNeeds(names);
      await addImages(...new Set(needed.map((name) => servers[name].image)));
      await namespace.apply(...needed.flatMap((name) => workloadObjects(name)));
      for (const name of needed) await namespace.kubectl("rollout", "status", workloadRef(name), "--timeout=4m");
    },
  };
}
