/** What a HorizontalPodAutoscaler says about itself. KEDA scales through one, too. */
import type {
  V2HorizontalPodAutoscaler,
  V2HorizontalPodAutoscalerCondition,
  V2MetricSpec,
  V2MetricStatus,
} from "@kubernetes/client-node";
import type { AutoscalerMetric, AutoscalerState, ScalingObstacle } from "../../core/index.ts";
import { amountOf, unreadAmongMetrics } from "../../kubernetes-model/index.ts";

const defaultTolerance = 0.1;

export function autoscalerStateOf({ metadata, spec, status }: Partial<V2HorizontalPodAutoscaler>): AutoscalerState {
  const keda = metadata?.ownerReferences?.find(({ kind }) => kind === "ScaledObject");
  const { tolerance = defaultTolerance } = (spec?.behavior?.scaleUp ?? {}) as { tolerance?: string };
  const conditions = status?.conditions ?? [];
  const failed = conditions.filter((one) => one.status === "False");
  const unread = unreadAmongMetrics({ spec, status });
  // A conflict is retried at once.
  const inactive =
    failed.find(({ type, message }) => type === "AbleToScale" && !message?.includes("has been modified")) ??
    failed.find(({ type }) => type === "ScalingActive" && unread.length === 0);
  // Without all its metrics, it doesn't renew this condition or its desired replicas.
  const isIdle = inactive !== undefined || unread.length > 0;
  const limit = conditions.find((one) => one.type === "ScalingLimited" && one.status === "True");
  const delay = conditions.find(
    (one) => one.status === "True" && (one.reason === "ScaleUpStabilized" || one.reason === "ScaleUpLimit"),
  );
  // An inactive autoscaler keeps its other conditions, and may keep its last values.
  const values = inactive ? [] : (status?.currentMetrics ?? []);
  const obstacle: ScalingObstacle | undefined | false =
    spec?.behavior?.scaleUp?.selectPolicy === "Disabled"
      ? { code: "scale-up-disabled" }
      : inactive
        ? whyInactive(inactive)
        : !isIdle && limit?.reason === "TooManyReplicas" && { code: "at-maximum" };
  const { currentReplicas: replicas = 0, desiredReplicas: desired = 0 } = status ?? {};
  const min = spec?.minReplicas ?? 1;
  const metrics = (spec?.metrics ?? []).map((metric, index) => metricOf(metric, values[index]));
  return {
    ref: keda ? `scaledobject/${keda.name}` : `hpa/${metadata?.name ?? ""}`,
    workload: `${spec?.scaleTargetRef.kind.toLowerCase()}/${spec?.scaleTargetRef.name}`,
    min,
    max: spec?.maxReplicas ?? 1,
    // It enforces its minimum even without a metric.
    desired: isIdle ? Math.max(replicas, Math.min(desired, min)) : desired,
    ...(replicas > 0 && { replicas }),
    ...(desired > replicas && { scalingTo: desired }),
    tolerance: amountOf(tolerance),
    metrics: metrics.filter((metric) => metric !== undefined),
    ...(unread.length > 0 && { unreadMetrics: unread.flatMap((index) => metrics[index]?.name ?? []) }),
    ...(obstacle && { obstacle }),
    ...(delay && !isIdle && !obstacle && { heldBack: `${delay.reason}: ${delay.message}` }),
  };
}

function whyInactive({ type, reason, message = "" }: V2HorizontalPodAutoscalerCondition): ScalingObstacle | undefined {
  // Its workload was scaled to zero, as KEDA does with an idle one.
  if (reason === "ScalingDisabled") return undefined;
  if (type === "AbleToScale" || reason === "InvalidSelector")
    return { code: "no-target", detail: message.replace(/^the HPA controller was unable to [^:]*: /, "") };
  if (reason === "AmbiguousSelector") return { code: "ambiguous-selector", detail: message };
  const request = /missing (?:pod-level )?request for \S+(?: in container \S+)?/.exec(message)?.[0];
  if (request) return { code: "no-resource-request", detail: request };
  // The controller prints a metric's selector as a Go struct.
  const plain = message.replace(/\/&LabelSelector\{.*?\}(?=: )/, "");
  return { code: "no-metric", detail: plain.replace(/^(?:[^:]*(?:unable|failed) to (?:compute|get)[^:]*: )+/, "") };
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

/** For what {@link whyCannotScale} found: a phrase to follow the autoscaler's name, the evidence, and the fix. */
export function stuckAutoscalerWords(
  { code, detail }: ScalingObstacle,
  { ref, max }: Pick<AutoscalerState, "ref" | "max">,
) {
  const inactive = (why: string, fix: string, field = "condition ScalingActive") => ({
    says: `is inactive: ${why}`,
    field,
    value: detail ? `False: ${detail}` : "False",
    fix,
  });
  if (code === "at-maximum")
    return {
      says: `has reached its maximum of ${max}`,
      field: "spec.maxReplicas",
      value: String(max),
      fix: `Raise the maximum of ${ref}.`,
    };
  if (code === "scale-up-disabled")
    return {
      says: "is set never to scale up",
      field: "spec.behavior.scaleUp.selectPolicy",
      value: "Disabled",
      fix: `Remove scaleUp.selectPolicy from ${ref}.`,
    };
  if (code === "no-target")
    return inactive(
      "it can't read or scale its target",
      `Check the scaleTargetRef of ${ref}.`,
      "condition AbleToScale or ScalingActive",
    );
  if (code === "ambiguous-selector")
    return inactive(
      "several autoscalers select the same pods",
      "Keep one autoscaler for these pods, with all the metrics.",
    );
  if (code === "no-resource-request")
    return inactive("a container has no resource request", "Give every container of its pods a request, sidecars too.");
  return inactive(
    "it gets no metric",
    "Check the metric's name, and that metrics-server or the metric's adapter is running.",
  );
}
