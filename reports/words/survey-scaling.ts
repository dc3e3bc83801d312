/** What a survey says about autoscalers. */
import type { Cause, SurveyCell, SurveyPlan } from "../../runner/campaigns/index.ts";
import { count, listedInProse } from "../../runner/core/counts.ts";
import type { ScalingObstacle } from "../../runner/core/index.ts";
import { obstacleText } from "./scaling.ts";

const remedies: Readonly<Record<ScalingObstacle["code"], { label: string; fix: string }>> = {
  paused: { label: "paused", fix: "remove the annotation that pauses its ScaledObject" },
  fallback: { label: "fallback", fix: "check the triggers of its ScaledObject" },
  "unread-metric": { label: "unread metric", fix: "check the source of each of its metrics" },
  "no-target": { label: "no target", fix: "check the autoscaler's scaleTargetRef" },
  "ambiguous-selector": { label: "several autoscalers", fix: "keep one autoscaler for these pods" },
  "scale-up-disabled": { label: "scale-up disabled", fix: "remove its scaleUp.selectPolicy" },
  "no-resource-request": { label: "no resource request", fix: "give every container a request, sidecars too" },
  "no-metric": { label: "no metric", fix: "check the metric's name, and that its server or adapter is running" },
  quota: { label: "quota", fix: "raise the namespace's quota, or lower the pods' requests" },
  "pods-refused": { label: "pods refused", fix: "check the admission webhook or policy that refuses its pods" },
  "held-back": { label: "slow scale-up", fix: "relax the autoscaler's behavior.scaleUp" },
  "no-node-fits": { label: "no node fits", fix: "add nodes that fit, or relax what the pods require" },
  "kept-connections": { label: "kept connections", fix: "limit the age of connections, or balance each request" },
  "at-maximum": { label: "at maximum", fix: "raise the autoscaler's maximum" },
};

export function scalingCauseWords(cause: Extract<Cause, { code: "scaling-stopped" }>) {
  return {
    ...remedies[cause.obstacle.code],
    cause: obstacleText(cause.obstacle, cause),
    evidence: `${cause.autoscaler} got it no further than ${count(cause.peakReady, "ready pod")}`,
  };
}

/** The autoscalers that were stuck before anything ran, and the surges that tested none. */
export function autoscalerWarnings({ services, cells, orphanedAutoscalers = [] }: SurveyPlan): string[] {
  const stuck = services.flatMap((service) => {
    const { obstacle, max = 0 } = (service.kind === "workload" && service.autoscaler) || {};
    return obstacle
      ? { id: service.id, why: `${obstacleText(obstacle, { max })}; ${remedies[obstacle.code].fix}` }
      : [];
  });
  const untested = cells.flatMap((cell: Partial<SurveyCell>) => (cell.scaling === "not-needed" && cell.service) || []);
  return [
    ...[...Map.groupBy(stuck, ({ why }) => why)].map(
      ([why, same]) => `${listedInProse(same.map(({ id }) => id))} can't scale up, because ${why}.`,
    ),
    ...orphanedAutoscalers.map(
      ({ ref, target }) => `${ref} scales nothing, because it can't find ${target}; ${remedies["no-target"].fix}.`,
    ),
    ...(untested.length > 0
      ? [
          `Autoscaling wasn't tested for ${listedInProse(untested)}, as nothing had to scale. Set a higher rate or surge, or a path that does real work.`,
        ]
      : []),
  ];
}
