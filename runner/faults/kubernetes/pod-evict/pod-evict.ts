import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { defineFault, inventoryRules, pickPods, podSelects, podTarget } from "../../../kinds/index.ts";
import { askBudgets, evict, evictionRules } from "../objects/eviction.ts";
import { goneWithinMs, mirrorObjections, podKilling, podNames, replacedBy, seenToEnd } from "../objects/pods.ts";
import { othersServe, shutdownRemedies } from "../objects/pod-remedies.ts";
import { preflightEvictions } from "../objects/dry-runs.ts";

export default defineFault({
  name: "pod-evict",
  summary: "evicts Kubernetes pods, respecting disruption budgets",
  example: { within: "1m", select: { namespace: "shop", owner: "deployment/web", pick: 2 } },
  schema: z.strictObject({
    graceSeconds: podKilling.schema.shape.graceSeconds,
    within: positiveDuration.default(30_000).describe("How long to retry an eviction that a disruption budget refuses"),
  }),
  selects: podSelects,
  needs: ["kubernetes"],
  permissions: { rbac: [...inventoryRules, ...evictionRules] },
  standardFailure: () => "evicted",
  wording: { participle: "evicted" },
  isSelfVerifying: true,

  async pick(spec, context) {
    const { world } = context;
    const picked = pickPods(spec, context);
    const budgets = await askBudgets(
      picked.filter(({ mirror }) => !mirror),
      world,
    );
    return {
      targets: picked.map(podTarget),
      says: `evict ${podNames(picked)} (not undone: ${replacedBy(picked)}); evictions that a disruption budget refuses are retried for ${formatDuration(spec.within)}, then skipped${budgets.says}`,
      waitsMs: spec.within,
      effectWithinMs: goneWithinMs(picked, spec.graceSeconds),
      ...(othersServe(picked, context.inventory) && { remedies: shutdownRemedies(picked) }),
      objections: [...mirrorObjections(picked), ...budgets.objections],
    };
  },

  preflight: preflightEvictions,
  inject: ({ graceSeconds, within }, context) => evict(context.targets, { graceSeconds, withinMs: within }, context),
  isActive: (_settings, context) => seenToEnd(context.targets, context),
});
