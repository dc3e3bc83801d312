import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import { ExpectedError, isOwnedBy } from "../../../core/index.ts";
import { defineProbe, inNamespaces, podNodesRule, type ProbeContext } from "../../../kinds/index.ts";
import { stuckAutoscalerWords, whyCannotScale } from "../../../platform/index.ts";
import { followGroupScaling, selectedPolicies } from "./group-scaling.ts";
import { followWorkloadScaling, refusePaused, selectedAutoscaler } from "./workload-scaling.ts";
import { awaitingScaleBack } from "./scaling.ts";

const forWorkload = {
  permissions: {
    iam: [],
    rbac: [
      inNamespaces("autoscaling", ["horizontalpodautoscalers"], ["list", "watch"]),
      inNamespaces("", ["pods"], ["list", "watch"]),
    ],
    optionalRbac: [
      inNamespaces("metrics.k8s.io", ["pods"], ["list"]),
      inNamespaces("", ["events"], ["list"]),
      inNamespaces("apps", ["deployments", "statefulsets"], ["list", "watch"]),
      inNamespaces("keda.sh", ["scaledobjects"], ["list", "watch"]),
      podNodesRule,
    ],
  },
  needs: ["kubernetes"],
} as const;

const forGroup = {
  permissions: {
    iam: [
      "autoscaling:DescribeAutoScalingGroups",
      "autoscaling:DescribePolicies",
      "cloudwatch:DescribeAlarms",
      "ec2:DescribeInstances",
    ],
  },
};

const isGroup = ({ role, tags, names }: Select): boolean => (role ?? tags ?? names) !== undefined;

export default defineProbe<{ scalesBack?: boolean }>({
  summary: "records how an autoscaler reacts, and what stops it",
  description:
    "It follows a workload's HorizontalPodAutoscaler, including one that KEDA manages. It records the metric, the desired and ready pods, and the nodes. With `role`, `tags` or `names`, it follows an Auto Scaling Group and the alarms of its scaling policies. The report shows how long each step of scaling took, and names the obstacles that it recognises, such as a quota. The run has not recovered while the autoscaler is still at work.",
  notes: [
    "An obstacle to scaling, such as the maximum number of replicas, doesn't make this probe's result bad. Put the SLOs on the service's requests.",
    "For a workload, it lists and watches horizontalpodautoscalers and pods. For a group, it needs autoscaling:DescribeAutoScalingGroups, autoscaling:DescribePolicies, cloudwatch:DescribeAlarms and ec2:DescribeInstances.",
    "Without permission to list pods.metrics.k8s.io, the report can't separate the time that the metric takes to rise from the time that the autoscaler takes to decide. It also can't tell when long-lived connections keep the load away from new pods. To name a quota that blocks scaling, the probe needs permission to list events. KEDA's pause and fallback only show with the right to list and watch scaledobjects.keda.sh.",
  ],
  example: { select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({
    scalesBack: z
      .boolean()
      .optional()
      .describe("Requires the workload or group to scale back to its earlier size before the run counts as recovered"),
  }),
  traits: { wording: { failed: "scaling went on", still: "scaling had not finished" }, hidesLatency: true },
  selects: ["namespace", "owner", "role", "tags", "names"],
  requirements: ({ select = {} }) => (isGroup(select) ? forGroup : forWorkload),
  polls: ({ select = {} }) => (isGroup(select) ? { groups: [select] } : {}),
  defaults: { everyMs: 500, timeoutMs: 3000 },

  async preflight({ select = {} }, context) {
    const { name, kubernetes, inventory } = context;
    if (isGroup(select)) {
      if (select.namespace ?? select.owner) {
        const reason = "select either a workload, with namespace and owner, or a group, with role, tags or names";
        throw ExpectedError.ofProbe(name, reason);
      }
      await selectedPolicies(inventory.groups, select, context);
      return { awsCalls: { service: "monitoring", action: "DescribeAlarms", perCheck: 1 } };
    }
    const all = await kubernetes!.list({ collection: "horizontalpodautoscalers", namespace: select.namespace });
    if (!all.some(({ workload }) => isOwnedBy({ workload }, select.owner)))
      await refusePaused(kubernetes!, select, name);
    const autoscaler = selectedAutoscaler(all, select, name);
    const obstacle = whyCannotScale(autoscaler);
    const unread = autoscaler.unreadMetrics?.join(" or ");
    if (!obstacle && unread)
      return {
        warnings: [
          `follows ${autoscaler.ref}, which can't read ${unread}. It can scale up on its other metrics, but not down`,
        ],
      };
    if (!obstacle) return {};
    const { says, fix } = stuckAutoscalerWords(obstacle, autoscaler);
    const detail = obstacle.detail ? ` (${obstacle.detail})` : "";
    return { warnings: [`follows ${autoscaler.ref}, which ${says}${detail}. ${fix.slice(0, -1)}`] };
  },

  open({ select = {}, scalesBack }, context) {
    const follow = (own: ProbeContext) => (isGroup(select) ? followGroupScaling : followWorkloadScaling)(select, own);
    return scalesBack ? awaitingScaleBack(context, follow) : follow(context);
  },
});
