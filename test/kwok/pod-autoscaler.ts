import { settlesAt } from "../eventually.ts";
import type { Raw } from "../raw.ts";
import { serve } from "./cloud.ts";
import type { KwokCluster } from "./cluster.ts";

export const ratePerPod = 8;

/**
 * Kubernetes' own autoscaler scales `web` on its requests, which it gets as an external metric, as from KEDA.
 *
 * @param rate throws while there is no metric
 * @param behavior replaces keys of the autoscaler's own
 */
export async function autoscale({ api, create, get }: KwokCluster, rate: () => number, behavior = {}): Promise<void> {
  const [group, version] = ["external.metrics.k8s.io", "v1beta1"];
  const apiVersion = `${group}/${version}`;
  const port = await serve(api, (url) => {
    if (!url.includes("/requests"))
      return { apiVersion: "v1", kind: "APIResourceList", groupVersion: apiVersion, resources: [] };
    const item = { metricName: "requests", timestamp: new Date(), value: rate().toFixed(0) };
    return { apiVersion, kind: "ExternalMetricValueList", items: [item] };
  });
  const service = { namespace: "default", name: "metrics" };
  const external = { metric: { name: "requests" }, target: { type: "AverageValue", averageValue: `${ratePerPod}` } };
  await create(
    { apiVersion: "v1", kind: "Service", metadata: service, spec: { type: "ExternalName", externalName: "localhost" } },
    {
      apiVersion: "apiregistration.k8s.io/v1",
      kind: "APIService",
      metadata: { name: `${version}.${group}` },
      spec: {
        group,
        version,
        service: { ...service, port },
        insecureSkipTLSVerify: true,
        groupPriorityMinimum: 100,
        versionPriority: 100,
      },
    },
    {
      apiVersion: "autoscaling/v2",
      kind: "HorizontalPodAutoscaler",
      metadata: { name: "web" },
      spec: {
        scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" },
        maxReplicas: 4,
        metrics: [{ type: "External", external }],
        behavior: { scaleDown: { stabilizationWindowSeconds: 20 }, ...behavior },
      },
    },
  );
  const activity = async () => {
    const { status } = await get("/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/web");
    return status.conditions?.find(({ type }: Raw) => type === "ScalingActive")?.reason;
  };
  await settlesAt("ValidMetricFound", activity, 60_000);
}
