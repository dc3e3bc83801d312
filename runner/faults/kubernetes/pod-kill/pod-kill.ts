import { defineFault, pickPods } from "../../../kinds/index.ts";
import { deletingPods, podKilling } from "../objects/pods.ts";

export default defineFault({
  name: "pod-kill",
  summary: "deletes Kubernetes pods, ignoring disruption budgets",
  example: { graceSeconds: 0, select: { namespace: "shop", owner: "deployment/web", pick: 1 } },
  describe: ({ graceSeconds }, { targets }) => podKilling.says(targets, graceSeconds),
  ...deletingPods(pickPods),
  standardFailure: ({ graceSeconds }) => (graceSeconds === 0 ? "killed" : undefined),
});
