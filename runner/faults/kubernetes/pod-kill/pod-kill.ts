import { faultKind, pickPods } from "../../../kinds/index.ts";
import { defineFault } from "../../../kinds/plugin.ts";
import { checkEnded, deletePod, deletingPods, podKilling } from "../objects/pods.ts";

export default faultKind(
  defineFault({
    name: "pod-kill",
    summary: "deletes Kubernetes pods, ignoring disruption budgets",
    example: { graceSeconds: 0, select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
    schema: podKilling.schema,
    wording: { participle: "killed" },
    describe: ({ graceSeconds }, { targets }) => podKilling.says(targets, graceSeconds),
    inject: deletePod,
    isActive: (_settings, context) => checkEnded(context.target, context),
  }),
  { ...deletingPods(pickPods), standardFailure: ({ graceSeconds }) => (graceSeconds === 0 ? "killed" : undefined) },
);
