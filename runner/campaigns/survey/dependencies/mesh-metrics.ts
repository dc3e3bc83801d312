/** Whom a pod has called, according to its mesh's proxy. */
import type { Labels } from "../../../core/index.ts";
import {
  hasTrafficMetrics,
  podMeshOf,
  ProxyMetrics,
  proxyMetricsOf,
  resources,
  seriesIn,
  type KubernetesClient,
  type V1Pod,
} from "../../../platform/index.ts";
import { parseAddress, type Address } from "./addresses.ts";
import type { Reading } from "./source.ts";

interface Caller {
  readonly namespace: string;
  readonly name: string;
}

export async function readMeshMetrics(client: KubernetesClient, pod: V1Pod, caller: Caller): Promise<Reading> {
  const mesh = podMeshOf(pod);
  if (!mesh) return { found: [], unread: [] };
  const onNode = { labelSelector: "app=ztunnel", fieldSelector: `spec.nodeName=${pod.spec?.nodeName}` };
  const [proxy] = mesh.proxy ? [pod] : await client.all(resources.pods, onNode, (one: V1Pod) => one);
  if (!proxy) return { found: [], unread: [{ code: "no-pod" }] };
  const { namespace = "", name = "" } = proxy.metadata ?? {};
  const metrics = await new ProxyMetrics(client.connection).read({ namespace, name }, proxyMetricsOf(proxy, mesh.kind));
  if (!hasTrafficMetrics(metrics)) return { found: [], unread: [{ code: "no-metrics" }] };
  const called = calledIn(metrics, mesh.proxy ? undefined : caller);
  return { found: called.map((one) => ({ ...one, where: name })), unread: [] };
}

/** @param caller for a node's proxy, which counts for all of its pods */
export function calledIn(metrics: string, caller?: Caller): Address[] {
  const series = seriesIn(metrics, ["(?:request|tcp_open|istio_requests|istio_tcp_connections_opened)_total"]);
  return series.flatMap(({ labels }) => parseAddress(ofLinkerd(labels) ?? ofIstio(labels, caller) ?? "") ?? []);
}

function ofLinkerd({ direction, authority, dst_service, dst_namespace, target_addr }: Labels): string | undefined {
  if (direction !== "outbound") return undefined;
  return authority || (dst_service && `${dst_service}.${dst_namespace}.svc`) || target_addr;
}

function ofIstio(
  { reporter, source_workload, source_workload_namespace, destination_service }: Labels,
  caller: Caller | undefined,
): string | undefined {
  const isOwn = !caller || (source_workload === caller.name && source_workload_namespace === caller.namespace);
  // Without a dot, it is a placeholder such as `unknown` or `PassthroughCluster`.
  return reporter === "source" && isOwn && destination_service?.includes(".") ? destination_service : undefined;
}
