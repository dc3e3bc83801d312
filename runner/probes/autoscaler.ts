import { z } from "zod";
import { defineProbe, inNamespaces, podNodesRule, type ProbeContext } from "../kinds/index.ts";
import { followWorkloadScaling, selectedAutoscaler } from "./shared/kubernetes/workload-scaling.ts";
import { awaitingScaleBack } from "./shared/scaling.ts";

export default defineProbe<{ scalesBack?: boolean }>({
  summary: "records how an autoscaler reacts, and what stops it",
  description:
    "Follows a workload's HorizontalPodAutoscaler, which may be KEDA's: its metric, the desired and ready pods, and the nodes. The report shows where the time went, and names what stopped the scaling. The run has not recovered while the autoscaler is still at work.",
  notes: [
    "An obstacle, such as the maximum, is not a bad answer. Put the SLOs on the service's requests.",
    "Without the right to list pods.metrics.k8s.io, the rise of the metric counts as part of the decision, and kept connections go unnoticed. Naming a quota takes the right to list events.",
  ],
  example: { select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({
    scalesBack: z
      .boolean()
      .optional()
      .describe("After the faults, it has only recovered once it has scaled back to its earlier size"),
  }),
  traits: { wording: { failed: "scaling went on", still: "scaling had not finished" }, hidesLatency: true },
  selects: ["namespace", "owner"],
  permissions: {
    iam: [],
    rbac: [
      inNamespaces("autoscaling", ["horizontalpodautoscalers"], ["list", "watch"]),
      inNamespaces("", ["pods"], ["list", "watch"]),
    ],
    optionalRbac: [
      inNamespaces("metrics.k8s.io", ["pods"], ["list"]),
      inNamespaces("", ["events"], ["list"]),
      podNodesRule,
    ],
  },
  needs: ["kubernetes"],
  defaults: { everyMs: 500, timeoutMs: 3000 },

  async preflight({ select = {} }, { name, kubernetes }) {
    const all = await kubernetes!.list({ collection: "horizontalpodautoscalers", namespace: select.namespace });
    selectedAutoscaler(all, select, name);
  },

  open({ select = {}, scalesBack }, context) {
    const follow = (own: ProbeContext) => followWorkloadScaling(select, own);
    return scalesBack ? awaitingScaleBack(context, follow) : follow(context);
  },
});
