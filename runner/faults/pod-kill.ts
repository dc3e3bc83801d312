import { z } from "zod";
import {
  clusterOf,
  defineFault,
  matchPods,
  pickFrom,
  podSelects,
  podTarget,
  requireOnCluster,
} from "../kinds/index.ts";
import { mirrorObjections, podKilling } from "./shared/pod-killing.ts";
import { goneWithinMs, seenToEnd } from "./shared/pod-sightings.ts";

/** Pods are deleted, as with `kubectl delete`: disruption budgets don't apply. */
export default defineFault<{ graceSeconds?: number }>({
  summary: "deletes Kubernetes pods, ignoring disruption budgets",
  example: { graceSeconds: 0, select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
  schema: z.strictObject({
    graceSeconds: z
      .int()
      .min(0)
      .optional()
      .describe("Seconds between SIGTERM and SIGKILL, `0` for none; defaults to the pod's grace period"),
  }),
  selects: podSelects,
  needs: ["kubernetes"],
  permissions: podKilling.permissions,

  async plan(spec, { inventory, rng }) {
    const select = spec.select ?? {};
    const picked = pickFrom(matchPods(clusterOf(inventory, spec.id), select), select.pick ?? "all", rng);
    requireOnCluster(picked, spec, "pod", inventory);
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
  inject: ({ targets, settings }, context) =>
    podKilling.inject(targets, settings?.["graceSeconds"] as number | undefined, context),
});
