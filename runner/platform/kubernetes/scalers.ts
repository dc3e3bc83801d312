/** Asks the API who scales a workload. */
import type { V1Deployment, V2HorizontalPodAutoscaler } from "@kubernetes/client-node";
import { isScaledByAutoscaler, replicasWriterOf, statusWritersOf } from "../../kubernetes-model/index.ts";
import { resources } from "./api.ts";
import { autoscalerStateOf } from "./autoscalers.ts";
import type { KubernetesClient } from "./client.ts";
import { unlessForbidden } from "./failure.ts";

/**
 * Whether its autoscaler gave a workload its present size. Without the right to read HorizontalPodAutoscalers, only the
 * usual names of the controllers are recognised.
 *
 * @param kind `deployment`
 * @throws KubernetesFailure
 */
export async function isSizedByAutoscaler(
  client: Pick<KubernetesClient, "all" | "find">,
  kind: string,
  { metadata, spec }: V1Deployment,
  signal: AbortSignal,
): Promise<boolean> {
  const { manager, subresource } = replicasWriterOf(metadata) ?? {};
  if (isScaledByAutoscaler(manager)) return true;
  const [resource, namespace] = [resources.horizontalpodautoscalers, metadata?.namespace];
  const nameIfOwn = (one: V2HorizontalPodAutoscaler) =>
    autoscalerStateOf(one).workload === `${kind}/${metadata?.name}` ? one.metadata?.name : undefined;
  const [name] = (await unlessForbidden(client.all(resource, { namespace }, nameIfOwn, { signal }))) ?? [];
  if (name === undefined) return false;
  // Lists omit the field managers.
  const own = await unlessForbidden(client.find<V2HorizontalPodAutoscaler>({ resource, namespace, name }, { signal }));
  return isScaledByAutoscaler(manager, {
    writers: statusWritersOf(own?.metadata),
    asksForIt: subresource === "scale" && own?.status?.desiredReplicas === spec?.replicas,
  });
}
