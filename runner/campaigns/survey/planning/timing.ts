/** How long a workload's cells take, judging by its pods' probes and hooks. */
import type { V1Container, V1Deployment, V1PodSpec } from "../../../platform/index.ts";

type Probe = NonNullable<V1Container["readinessProbe"]>;

/** A run's start, its baseline, and the time for which a recovery has to last. */
export const runOverheadMs = 8_000;
/** For the endpoints to follow, the last requests to time out, and the recovery to last. */
const settleMs = 8_000;
const containerStartMs = 3_000;

/** When a probe gives up on a frozen container; never if the kernel or another process may answer it. */
function detectionMs(probe: Probe | undefined): { min: number; max: number } {
  if (!probe?.httpGet && !probe?.grpc) return { min: Infinity, max: Infinity };
  const { failureThreshold = 3, periodSeconds = 10, timeoutSeconds = 1 } = probe;
  const min = ((failureThreshold - 1) * Math.max(periodSeconds, timeoutSeconds) + timeoutSeconds) * 1_000;
  return { min, max: min + periodSeconds * 1_000 };
}

/**
 * The shortest freeze that shows a failover; undefined if the probes promise none within the limit. The run then keeps
 * the pod frozen until the limit is met or missed.
 *
 * @param mayLag requests may keep failing once the pod is unready, so only a restart sets the time
 */
export function freezeMs(
  pod: V1PodSpec | undefined,
  container: string | undefined,
  limitMs: number,
  mayLag: boolean,
): number | undefined {
  const { readinessProbe, livenessProbe } = pod?.containers.find(({ name }) => name === container) ?? {};
  const unreadyMs = detectionMs(readinessProbe).max;
  if (unreadyMs >= limitMs) return undefined;
  const restart = detectionMs(livenessProbe);
  const failoverMs = mayLag ? limitMs : unreadyMs;
  if (restart.min > failoverMs + settleMs) return mayLag ? undefined : failoverMs + settleMs;
  // Thawed while the kubelet is stopping it, it would turn ready and then exit, which no real hang does.
  const graceSeconds = livenessProbe?.terminationGracePeriodSeconds ?? pod?.terminationGracePeriodSeconds ?? 30;
  return Math.max(failoverMs, restart.max + graceSeconds * 1_000) + settleMs;
}

/** Until a new pod is available, if its application starts at once. */
export function startMs(pod: V1PodSpec | undefined, object: V1Deployment | undefined): number {
  const waitOf = (probe: Probe | undefined): number =>
    probe ? (probe.initialDelaySeconds ?? 0) + (probe.periodSeconds ?? 10) : 0;
  const waits = (pod?.containers ?? []).map((one) => waitOf(one.startupProbe) + waitOf(one.readinessProbe));
  return containerStartMs + (Math.max(0, ...waits) + (object?.spec?.minReadySeconds ?? 0)) * 1_000;
}

/** For a pod to finish its requests and exit, for the kubelet to report that, and for a run to look again. */
const exitMs = 3_000;

/** Until a pod is gone, as far as its preStop hooks tell. One that ignores SIGTERM takes its whole grace period. */
export function stopMs(pod: V1PodSpec | undefined): number {
  const sleeps = (pod?.containers ?? []).map(({ lifecycle: { preStop } = {} }) =>
    Number(preStop?.sleep?.seconds ?? /\bsleep (\d+)/.exec(preStop?.exec?.command?.join(" ") ?? "")?.[1] ?? 0),
  );
  return Math.max(0, ...sleeps) * 1_000 + exitMs;
}
