// A request costs 6 ms of CPU and a pod may use 100m, so it carries 16 a second. Its autoscaler aims at 70m.
import type { V2HorizontalPodAutoscaler, V2HorizontalPodAutoscalerSpec } from "@kubernetes/client-node";
import { api, until, type Namespace, type WorkloadOptions } from "../cluster/index.ts";

/** Requests a second that one pod carries below its target. Three times as many overload it, and get three pods. */
export const baseRate = 10;

export interface AutoscaledOptions extends WorkloadOptions {
  /** Replaces keys of the autoscaler's spec. Default: from `replicas` (1) to 4, and down again after 15 s. */
  readonly autoscaler?: Partial<V2HorizontalPodAutoscalerSpec>;
  /** Waits until the autoscaler's condition `ScalingActive` is this. Default: true. */
  readonly active?: boolean;
}

export const autoscalerOf = (namespace: Namespace, name: string): Promise<V2HorizontalPodAutoscaler> =>
  api(`/apis/autoscaling/v2/namespaces/${namespace.name}/horizontalpodautoscalers/${name}`);

/** A Deployment, a Service and a HorizontalPodAutoscaler of that name, sound unless the options give them a flaw. */
export async function deployAutoscaled(
  namespace: Namespace,
  name: string,
  { autoscaler, active = true, replicas = 1, args = [], container, ...options }: AutoscaledOptions = {},
): Promise<void> {
  const cpu = "100m";
  await namespace.deploy(name, {
    ...options,
    replicas,
    args: ["--burn-ms=6", ...args],
    container: { resources: { requests: { cpu }, limits: { cpu } }, ...container },
  });
  await namespace.apply({
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name },
    spec: {
      scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name },
      minReplicas: replicas,
      maxReplicas: 4,
      metrics: [
        { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 70 } } },
      ],
      behavior: { scaleDown: { stabilizationWindowSeconds: 15 } },
      ...autoscaler,
    },
  });
  await until(`the autoscaler of ${name} to be ${active ? "active" : "inactive"}`, async () =>
    (await autoscalerOf(namespace, name)).status?.conditions?.some(
      ({ type, status }) => type === "ScalingActive" && status === (active ? "True" : "False"),
    ),
  );
}
