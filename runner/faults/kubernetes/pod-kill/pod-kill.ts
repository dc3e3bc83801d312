import { defineFault, pickPods, podSelects, podTarget } from "../../../kinds/index.ts";
import { goneWithinMs, mirrorObjections, podKilling, seenToEnd } from "../objects/pods.ts";
import { preflightDeletions } from "../objects/dry-runs.ts";

export default defineFault<{ graceSeconds?: number }>({
  summary: "deletes Kubernetes pods, ignoring disruption budgets",
  example: { graceSeconds: 0, select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
  schema: podKilling.schema,
  selects: podSelects,
  needs: ["kubernetes"],
  permissions: podKilling.permissions,
  standardFailure: ({ graceSeconds }) => (graceSeconds === 0 ? "killed" : undefined),
  traits: { wording: { participle: "killed" } },

  async plan(spec, context) {
    const picked = pickPods(spec, context);
    return {
      targets: picked.map(podTarget),
      says: podKilling.says(picked, spec.graceSeconds),
      undo: null,
      effectWithinMs: goneWithinMs(picked, spec.graceSeconds),
      settings: spec.graceSeconds === undefined ? {} : { graceSeconds: spec.graceSeconds },
      objections: mirrorObjections(picked),
    };
  },

  observe: ({ targets }, context) => seenToEnd(targets, context),
  preflight: preflightDeletions,
  inject: ({ targets, settings }, context) =>
    podKilling.inject(targets, settings?.["graceSeconds"] as number | undefined, context),
});
