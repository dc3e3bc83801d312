import type { Pod, Workload } from "../../../core/index.ts";
import { constraintsOf, podNeedsOf, strategyOf, whatBlocksSurge } from "../../../kubernetes-model/index.ts";
import type { Platform } from "./read.ts";

/** Why a rollout would never finish. The old pods would go on serving, and an unseen autoscaler may add a node. */
export function stuckRolloutWarning(
  { kind, namespace, ref, uid, desired }: Workload,
  pods: readonly Pod[],
  { objects, nodes }: Platform,
): string | undefined {
  const raw = objects.get(uid)?.spec;
  const spec = raw && {
    ...constraintsOf(raw.template.spec, namespace),
    labels: raw.template.metadata?.labels ?? {},
    needs: podNeedsOf(raw.template),
    strategy: strategyOf(kind, raw),
  };
  const setting = whatBlocksSurge({ namespace, ref, wants: desired, spec }, pods, { nodes, workloads: [] });
  return (
    setting &&
    `the rollout will stay stuck unless a node is added: ${setting} leaves none for an extra pod, and maxUnavailable lets no old pod stop first`
  );
}
