import { defineFault, podSelects, podTarget } from "../../../kinds/index.ts";
import { goneWithinMs, pickDaemons, podKilling, seenToEnd } from "../objects/pods.ts";
import { preflightDeletions } from "../objects/dry-runs.ts";

export default defineFault<{ graceSeconds?: number }>({
  summary: "deletes a DaemonSet's pods on the selected nodes",
  example: { graceSeconds: 0, select: { namespace: "shop", owner: "daemonset/agent", pick: "one-per-zone" } },
  schema: podKilling.schema,
  selects: podSelects,
  needs: ["kubernetes"],
  permissions: podKilling.permissions,
  traits: { wording: { participle: "killed" } },

  async plan(spec, context) {
    const picked = pickDaemons(spec, context);
    const nodes = picked.map(({ node }) => node).join(", ");
    return {
      targets: picked.map(podTarget),
      says: `${podKilling.says(picked, spec.graceSeconds)}, on ${nodes}; a DaemonSet starts the new pod once the old one has terminated`,
      undo: null,
      effectWithinMs: goneWithinMs(picked, spec.graceSeconds),
      settings: spec.graceSeconds === undefined ? {} : { graceSeconds: spec.graceSeconds },
      objections: [],
    };
  },

  observe: ({ targets }, context) => seenToEnd(targets, context),
  preflight: preflightDeletions,
  inject: ({ targets, settings }, context) =>
    podKilling.inject(targets, settings?.["graceSeconds"] as number | undefined, context),
});
