/** What a survey says about autoscalers. */
import type { SurveyCell, SurveyPlan } from "../../runner/campaigns/index.ts";
import { listedInProse } from "../../runner/core/counts.ts";
import type { ScalingObstacle } from "../../runner/core/index.ts";
import { obstacleText, scalingRemedies } from "./scaling.ts";
import { said } from "./sentences.ts";

/** A survey only looks at the autoscalers of workloads, and any namespace selects the remedies for those. */
export const remedyFor = (code: ScalingObstacle["code"], autoscaler = "the autoscaler"): string =>
  scalingRemedies[code]({ autoscaler, namespace: "" });

/** The autoscalers that were stuck before anything ran, and the surges that tested none. */
export function autoscalerWarnings({ services, cells, orphanedAutoscalers = [] }: SurveyPlan): string[] {
  const stuck = services.flatMap((service) => {
    const { obstacle, max = 0 } = (service.kind === "workload" && service.autoscaler) || {};
    return obstacle ? { id: service.id, why: `${obstacleText(obstacle, { max })}; ${remedyFor(obstacle.code)}` } : [];
  });
  const untested = cells.flatMap((cell: Partial<SurveyCell>) => (cell.scaling === "not-needed" && cell.service) || []);
  return said(
    ...[...Map.groupBy(stuck, ({ why }) => why)].map(
      ([why, same]) => `${listedInProse(same.map(({ id }) => id))} can't scale up, because ${why}.`,
    ),
    ...orphanedAutoscalers.map(
      ({ ref, target }) => `${ref} scales nothing, because it can't find ${target}; ${remedyFor("no-target")}.`,
    ),
    untested.length > 0 &&
      `Autoscaling wasn't tested for ${listedInProse(untested)}, as nothing had to scale. Set a higher rate or surge, or a path that does real work.`,
  );
}
