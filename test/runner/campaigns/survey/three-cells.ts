import type { SkipReason, SurveyPlan } from "../../../../runner/campaigns/index.ts";

export const cellMs = 20_000;

/** Three services with one cell each. */
export function planOf(skipped: Record<string, SkipReason> = {}, set = {}): SurveyPlan {
  const names = ["a", "b", "c"];
  const row = {
    kind: "workload",
    namespace: "shop",
    replicas: 2,
    zones: [],
    measures: "requests",
    settings: {},
  } as const;
  return {
    environment: "staging",
    namespaces: ["shop"],
    services: names.map((id) => ({ ...row, id, name: id, workload: `deployment/${id}` })),
    failures: ["rollout"],
    cells: names.map((id) => ({
      id,
      service: id,
      failure: "rollout",
      ...(skipped[id] ? { skipped: skipped[id] } : { entry: { id, drill: "survey-rollout", set } }),
    })),
    estimatedMs: 3 * cellMs,
    unread: [],
  };
}
