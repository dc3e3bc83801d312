/** What a HorizontalPodAutoscaler says about itself. KEDA scales through one, too. */
import type {
  V2HorizontalPodAutoscaler,
  V2HorizontalPodAutoscalerCondition,
  V2MetricSpec,
  V2MetricStatus,
} from "@kubernetes/client-node";
import type { AutoscalerMetric, AutoscalerState, ScalingObstacle } from "../../core/index.ts";
import { amountOf } from "./api.ts";

const defaultTolerance = 0.1;

export function autoscalerStateOf({ metadata, spec, status }: Partial<V2HorizontalPodAutoscaler>): AutoscalerState {
  const keda = metadata?.ownerReferences?.find(({ kind }) => kind === "ScaledObject");
  const { tolerance = defaultTolerance } = (spec?.behavior?.scaleUp ?? {}) as { tolerance?: string };
  const conditions = status?.conditions ?? [];
  const inactive = conditions.find((one) => one.type === "ScalingActive" && one.status === "False");
  const limit = conditions.find((one) => one.type === "ScalingLimited" && one.status === "True");
  // An inactive autoscaler keeps its other conditions, and may keep its last values.
  const values = inactive ? [] : (status?.currentMetrics ?? []);
  const obstacle = inactive
    ? whyInactive(inactive)
    : limit?.reason === "TooManyReplicas" && { code: "at-maximum" as const };
  return {
    ref: keda ? `scaledobject/${keda.name}` : `hpa/${metadata?.name ?? ""}`,
    workload: `${spec?.scaleTargetRef.kind.toLowerCase()}/${spec?.scaleTargetRef.name}`,
    min: spec?.minReplicas ?? 1,
    max: spec?.maxReplicas ?? 1,
    desired: (inactive ? status?.currentReplicas : status?.desiredReplicas) ?? 0,
    tolerance: amountOf(tolerance),
    metrics: (spec?.metrics ?? []).flatMap((metric, index) => metricOf(metric, values[index]) ?? []),
    ...(obstacle && { obstacle }),
  };
}

function whyInactive({ reason, message = "" }: V2HorizontalPodAutoscalerCondition): ScalingObstacle | undefined {
  // Its workload was scaled to zero, as KEDA does with an idle one.
  if (reason === "ScalingDisabled") return undefined;
  const request = /missing (?:pod-level )?request for \S+(?: in container \S+)?/.exec(message)?.[0];
  if (request) return { code: "no-resource-request", detail: request };
  return { code: "no-metric", detail: message.replace(/^(?:[^:]*(?:unable|failed) to (?:compute|get)[^:]*: )+/, "") };
}

function metricOf(spec: V2MetricSpec, status: V2MetricStatus | undefined): AutoscalerMetric | undefined {
  const key = (["resource", "containerResource", "pods", "object", "external"] as const).find((one) => spec[one]);
  if (!key) return undefined;
  const source = spec[key]!;
  const measure = (["averageUtilization", "averageValue"] as const).find((one) => source.target[one]) ?? "value";
  const value = status?.[key]?.current[measure];
  return {
    ...("metric" in source ? { name: source.metric.name } : { name: source.name, isResource: true }),
    ...(spec.containerResource && { container: spec.containerResource.container }),
    ...(measure === "averageUtilization" && { unit: "%" }),
    ...(value !== undefined && { value: amountOf(value) }),
    target: amountOf(source.target[measure]),
  };
}

/** Why it would add no pod if the load rose now. One with a fixed size only counts once it wants more. */
export function whyCannotScale({ obstacle, min, max, desired }: AutoscalerState): ScalingObstacle | undefined {
  return obstacle ?? (min < max && desired >= max ? { code: "at-maximum" } : undefined);
}
