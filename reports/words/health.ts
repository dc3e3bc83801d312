// What is said about the parts of a platform whose health is unknown.
import type { GateResult, HealthGap } from "../../runner/campaigns/index.ts";
import { listed } from "../../runner/core/counts.ts";
import type { LockRecord } from "../../runner/recovery/index.ts";

const maxNamed = 5;

export function healthGapInWords(gap: HealthGap): string {
  switch (gap.code) {
    case "nothing":
      return "there is nothing to ask, as the environment has no Kubernetes, etcd, Auto Scaling Group or health check; add healthChecks to its file";
    case "machines":
      return `no health check asks ${listed(gap.names, maxNamed)}; add one under healthChecks in the environment file`;
    case "no-members":
      return `health check ${listed(gap.names, maxNamed)} matches no machine or pod; correct its among`;
    case "pods":
      return `these credentials can't list the pods in ${listed(gap.names, maxNamed)}`;
    case "etcd-data":
      return `the data of etcd's members could not be compared: ${gap.why}`;
    case "etcd-compactions":
      return "the data of etcd's members could not be compared, as they have compacted it to different revisions";
  }
}

/** One line if a gate's last health checks left something out, and otherwise none. */
export function healthCaveats({ health: { state, unchecked } }: Pick<GateResult, "health">): string[] {
  return state === "unknown" && unchecked.length > 0 ? [healthWords.ofGate(unchecked)] : [];
}

export const healthWords = {
  healthy: (environment: string, isNamespaced: boolean) =>
    `${environment} is healthy${isNamespaced ? ", as far as is known without its nodes and other namespaces" : ""}`,
  unknown: (environment: string) => `the health of ${environment} is unknown`,
  notChecked: (what: string) => `not checked: ${what}`,
  underWay: ({ run, host }: LockRecord) => `run ${run} on ${host} holds the lock, so its faults may be in force`,
  /** @param unchecked empty if no check followed the last run */
  ofGate: (unchecked: readonly string[]) =>
    `the environment's health is unknown: ${unchecked.join("; ") || "no check of it after the last run is recorded"}`,
};
