/** A workload's autoscaler, and the cell that tests it. */
import { formatWorkloadId, parseWorkloadId } from "../../../core/index.ts";
import { formatDuration, parseDuration } from "../../../../scenarios/duration.ts";
import { whyCannotScale } from "../../../platform/index.ts";
import type { SkipReason, SurveyPlan, WorkloadService } from "../result.ts";
import { requestParameters } from "./endpoint.ts";
import { maxOwnRate } from "./entry-urls.ts";
import type { Platform } from "./read.ts";
import { requestRate, type DraftCell, type Row } from "./row.ts";
import type { Settings } from "./settings.ts";
import { runOverheadMs } from "./timing.ts";

/** As in the drill. */
const defaults = { surge: "3x", carriedWithin: "60s" };
/** The drill's baseline, and the time for which its recovery has to last. */
const steadyMs = 40_000;
/** Past its limit, a service stays overloaded only for long enough to show what stops its autoscaler. */
const overtimeMs = 60_000;

export function autoscalerOf(namespace: string, ref: string, platform: Platform): Pick<WorkloadService, "autoscaler"> {
  const state = platform.autoscalers?.get(formatWorkloadId(namespace, ref));
  if (!state) return {};
  const obstacle = whyCannotScale(state);
  return { autoscaler: { ref: state.ref, min: state.min, max: state.max, ...(obstacle && { obstacle }) } };
}

export function orphanedAutoscalersOf({
  autoscalers,
  namespaces,
  samples,
}: Platform): Pick<SurveyPlan, "orphanedAutoscalers"> {
  const found = [...(autoscalers ?? [])].flatMap(([target, { ref, obstacle }]) =>
    obstacle?.code === "no-target" && !samples.has(target) && namespaces.includes(parseWorkloadId(target).namespace)
      ? { ref, target }
      : [],
  );
  return found.length > 0 ? { orphanedAutoscalers: found } : {};
}

/** @param refusal why nothing may be done to its pods */
export function surgeCell(service: WorkloadService, refusal: SkipReason | undefined, platform: Platform): DraftCell {
  const { namespace, workload, endpoint, replicas } = service;
  const settings: Settings = service.settings;
  const { surge: to = defaults.surge, "carried-within": carriedWithin, timeout, availability } = settings;
  const limitMs = parseDuration(carriedWithin ?? defaults.carriedWithin)!;
  const perSecond = Math.min(
    requestRate(settings, replicas, platform.environment).perSecond,
    maxOwnRate(platform.environment) / Number.parseFloat(to),
  );
  return {
    failure: "surge",
    drill: "traffic-surge",
    set: {
      namespace,
      workload,
      service: endpoint?.service,
      ...requestParameters(service),
      // The guard refuses a rate that is set too high for its surge.
      rate: settings.rate ?? `${Math.floor(perSecond * 60)}/m`,
      to,
      timeout,
      availability,
      "carried-within": carriedWithin,
      "max-duration": formatDuration(limitMs + overtimeMs),
    },
    estimatedMs: runOverheadMs + steadyMs + limitMs,
    excluded: refusal ?? whyNoSurge(service, platform),
  };
}

function whyNoSurge(service: WorkloadService, { autoscalers }: Platform): SkipReason | undefined {
  if (!autoscalers) return { code: "refused", detail: "a surge needs the right to list horizontalpodautoscalers" };
  if (!service.autoscaler) return { code: "not-applicable", detail: "the service has no autoscaler" };
  if (service.noRequests === "not-allowed")
    return { code: "refused", detail: "traffic.hosts allows no requests to the service" };
  return service.measures === "requests" ? undefined : { code: "needs-requests" };
}

/**
 * Drops the surge, unless `--only` or the service's settings ask for it.
 *
 * @param ids of all services, one of which may be called `surge`
 */
export function withSurgeOnRequest(row: Row, only: readonly string[], ids: readonly string[]): Row {
  const { id, settings } = row.service;
  const isNamed = only.includes(`${id}/surge`) || (only.includes("surge") && !ids.includes("surge"));
  if (isNamed || "surge" in settings) return row;
  return { ...row, cells: row.cells.filter(({ failure }) => failure !== "surge") };
}
