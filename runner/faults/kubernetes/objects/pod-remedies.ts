// What a pod's spec lacks to get through a fault. A broken run only names it if requests failed in a way that fits.
import { hasKind, type Inventory, type Pod, type Remedy } from "../../../core/index.ts";

/** For pods that are asked to stop, while others go on serving. */
export function shutdownRemedies(pods: readonly Pod[]): Remedy[] {
  const workload = soleWorkloadOf(pods);
  if (workload === undefined || pods.some(({ hasPreStop }) => hasPreStop)) return [];
  return [
    {
      symptom: "failed-requests",
      timing: "brief",
      cause: `${workload} has no preStop hook, so its pods may stop listening while they still get requests`,
      change: `a preStop sleep of a few seconds in ${workload}`,
    },
  ];
}

/** For pods that hang, while others go on serving. */
export function hangRemedies(pods: readonly Pod[]): Remedy[] {
  const workload = soleWorkloadOf(pods);
  if (workload === undefined || pods.some(({ hasReadinessProbe }) => hasReadinessProbe)) return [];
  return [
    {
      symptom: "failed-requests",
      timing: "until-undo",
      cause: `${workload} has no readiness probe, so a pod that hangs goes on getting requests`,
      change: `a readiness probe in ${workload} that makes a request to the application`,
    },
  ];
}

/** Otherwise requests fail whatever the pods' spec says. */
export function othersServe(pods: readonly Pod[], { kubernetes }: Inventory): boolean {
  const [first] = pods;
  const hit = new Set(pods.map(({ uid }) => uid));
  return (kubernetes?.pods ?? []).some(
    ({ namespace, workload, ready, uid }) =>
      ready && namespace === first?.namespace && workload === first.workload && !hit.has(uid),
  );
}

/** With several workloads, the failed requests may belong to any of them. A daemon gets its node's requests anyway. */
function soleWorkloadOf(pods: readonly Pod[]): string | undefined {
  const [first] = pods;
  const isShared = pods.every(
    ({ namespace, workload }) => namespace === first?.namespace && workload === first.workload,
  );
  return isShared && !hasKind(first?.workload, "daemonset") ? first?.workload : undefined;
}
