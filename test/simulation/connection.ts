import type {
  CallOptions,
  KubernetesConnection,
  KubernetesRequest,
} from "../../runner/platform/kubernetes/connection.ts";
import { resources } from "../../runner/platform/kubernetes/list.ts";
import type { KubernetesClient } from "../../runner/platform/kubernetes/client.ts";
import type { FakeKubernetesApi } from "../runner/fake-kubernetes-api.ts";
import { failure } from "../runner/faults/fake-kubernetes.ts";
import type { SimulatedProcess } from "./process.ts";

type Answering = Pick<KubernetesClient, "find" | "create" | "merge" | "remove">;

/** What reads and watches by itself: lists and watches of the API, and single objects as the client has them. */
export function connectionFor(
  api: FakeKubernetesApi,
  client: Answering,
  process: SimulatedProcess,
): Pick<KubernetesConnection, "request" | "stream" | "certificates" | "clockAheadMs"> {
  const single = async ({ verb, resource, namespace, name = "", body = {} }: KubernetesRequest): Promise<unknown> => {
    if (resource === "selfsubjectaccessreviews") return { status: { allowed: true } };
    const ref = { resource: resources[resource as keyof typeof resources], namespace, name };
    switch (verb) {
      case "create":
        return client.create(ref.resource, namespace, body);
      case "patch":
        return client.merge(ref, body);
      case "delete": {
        const found = await client.find(ref);
        if (!found) throw failure(404, "NotFound");
        return client.remove(ref, found.metadata!.uid!);
      }
      default: {
        const found = await client.find(ref);
        if (!found) throw failure(404, "NotFound");
        return found;
      }
    }
  };
  return {
    request: <T>(request: KubernetesRequest, options: CallOptions = {}) =>
      process.hears(request.verb === "list" ? api.request<T>(request, options) : (single(request) as Promise<T>)),
    stream: (request, options) => process.hears(api.stream(request, options)),
    certificates: async () => [],
    clockAheadMs: () => 0,
  };
}
