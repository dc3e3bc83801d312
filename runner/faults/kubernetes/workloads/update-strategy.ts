/** What a workload's update strategy makes of a restart. */
import type { Workload } from "../../../core/index.ts";
import { rolloutLimits, strategyOf } from "../../../kubernetes-model/index.ts";
import type { V1DaemonSet, V1Deployment, V1StatefulSet } from "../../../platform/index.ts";

export type Live = V1Deployment | V1StatefulSet | V1DaemonSet;

/** Why a new pod template would replace none of its pods. */
export function whyNothingRestarts({ kind, ref, desired }: Workload, live: Live | undefined): string | undefined {
  const { type, partition } = strategyOf(kind, live?.spec);
  if (desired === 0) return `${ref} has no pods to restart`;
  if (type === "OnDelete") return `${ref} has update strategy OnDelete: nothing would restart its pods; use pod-kill`;
  if (type === "Paused") return `${ref} is paused: nothing would restart its pods until its rollout is resumed`;
  if (partition >= desired)
    return `${ref} has an updateStrategy with partition ${partition}: none of its ${desired} pods would be restarted; use pod-kill`;
  return undefined;
}

export function takenAtOnce({ kind, ref, desired }: Workload, live: Live | undefined): number {
  return rolloutLimits(ref, strategyOf(kind, live?.spec), desired).unavailable;
}
