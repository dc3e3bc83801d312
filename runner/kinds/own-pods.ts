import { matchesPatterns, type Labels } from "../core/index.ts";
import { wayLabels } from "../platform/index.ts";

/** The labels of the watchdog's Job and pod. */
export const watchdogLabels = { "app.kubernetes.io/name": "firedrill", "app.kubernetes.io/component": "watchdog" };

/** For pods that restore what is broken: keeps autoscalers from evicting them when scaling nodes down. */
export const staysAnnotations = {
  "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
  "karpenter.sh/do-not-disrupt": "true",
};

/**
 * Whether a pod is a run's watchdog, or one of our pods for reaching a node. No fault may hit it, and it may come and
 * go between a plan and its run. A pod with unknown labels is not ours.
 */
export function isOwnPod({ labels = {} }: { readonly labels?: Labels | undefined }): boolean {
  return [watchdogLabels, wayLabels].some((own) => matchesPatterns(labels, own));
}
