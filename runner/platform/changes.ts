import { AsyncLocalStorage } from "node:async_hooks";

interface Act {
  readonly fault: string;
  readonly during: "plan" | "inject" | "undo";
}

/**
 * One mutating API call, as the service's audit log records it. Each attempt counts as a separate call.
 *
 * The journal has none for dry runs, the lock, the store, a sweep, the `kube-api` probe, commands or plugins. It also
 * has none for the scripts of `reach.kubernetes`, the final deletion of its pods, or a call that a crash interrupted.
 */
export interface Change {
  readonly service: ChangedService;
  /** As the API names it: `TerminateInstances`; for Kubernetes the verb and the resource, `create pods/eviction`. */
  readonly action: string;
  /** What was named in the call: ids, or `namespace/name`. */
  readonly target: string;
  /**
   * The service's id for it: CloudTrail's `requestID`, Kubernetes' `auditID`. Null if AWS didn't respond; Kubernetes
   * accepts the id that we send, so that one is always known.
   */
  readonly requestId: string | null;
  /** `done`, or why not: the service's code, or that there was no answer. */
  readonly outcome: string;
  /** When it was sent, and when its outcome was known; {@link Clock.now}. */
  readonly sentMs: number;
  readonly endedMs: number;
  /** Omitted for calls that no fault makes, such as a probe setting itself up. */
  readonly act?: Act | undefined;
}

export type ChangedService =
  | "ec2"
  | "autoscaling"
  | "elasticloadbalancing"
  | "iam"
  | "sts"
  | "cloudtrail"
  | "monitoring"
  | "ssm"
  | "fis"
  | "rds"
  | "elasticache"
  | "ecs"
  | "eks"
  | "s3"
  | "wafv2"
  | "arc-zonal-shift"
  | "kubernetes";

export const done = "done";

// Calls go through SDKs that know nothing about faults, and an abandoned call may return during the next fault.
const acts = new AsyncLocalStorage<Act>();

/** Runs `work` so that every call inside it, however deep, is attributed to this act. */
export function actFor<T>(act: Act, work: () => Promise<T>): Promise<T> {
  return acts.run(act, work);
}

export function presentAct(): Act | undefined {
  return acts.getStore();
}

interface ChangeCounter {
  changes: number;
}

const counters = new AsyncLocalStorage<readonly ChangeCounter[]>();

/** Runs `work`, and counts the calls inside it that have changed something, or may have. */
export function countChanges<T>(counter: ChangeCounter, work: () => Promise<T>): Promise<T> {
  return counters.run([...(counters.getStore() ?? []), counter], work);
}

/** Makes a call that may change something. It counts from the moment that it is sent, unless the API rejects it. */
export async function asChange<T>(
  call: () => Promise<T>,
  isRejected: (error: unknown) => boolean = () => false,
): Promise<T> {
  const all = counters.getStore() ?? [];
  for (const one of all) one.changes += 1;
  try {
    return await call();
  } catch (error) {
    if (isRejected(error)) for (const one of all) one.changes -= 1;
    throw error;
  }
}

/** Passes each change on, in order; changes made before there is a listener are buffered. */
interface ChangeFeed {
  tell(change: Change): void;
  /** Replaces the previous listener. */
  listen(listener: (change: Change) => void): void;
}

export function changeFeed(): ChangeFeed {
  const waiting: Change[] = [];
  let tell = (change: Change): void => void waiting.push(change);
  return {
    tell: (change) => tell(change),
    listen(listener) {
      tell = listener;
      waiting.splice(0).forEach(listener);
    },
  };
}
