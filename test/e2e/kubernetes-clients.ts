import { realClock } from "../../runner/core/clock.ts";
import { createMask } from "../../runner/core/mask.ts";
import type { KubernetesOptions } from "../../runner/platform/kubernetes/connection.ts";
import { connectKubernetes, type KubernetesClient } from "../../runner/platform/kubernetes/client.ts";

export function connectTo(kubeconfig: string, options: Partial<KubernetesOptions> = {}): Promise<KubernetesClient> {
  return connectKubernetes(
    { kubeconfig, context: "local" },
    { userAgent: "firedrill/test", clock: realClock, mask: createMask(), changed: () => {}, ...options },
  );
}

export async function withClient<T>(
  kubeconfig: string,
  work: (client: KubernetesClient) => Promise<T>,
  options: Partial<KubernetesOptions> = {},
): Promise<T> {
  const client = await connectTo(kubeconfig, options);
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}
