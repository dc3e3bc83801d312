/** One record for each target: what it was before its fault, and the evidence that it has recovered. */
export { BrokerChecks } from "./broker-checks.ts";
export { isPod, mayHost, podsOfMembers } from "./etcd-cluster.ts";
export { failureThreshold, HealthChecker, type CheckedPod, type CheckResult } from "./health-checker.ts";
export { endsItsTasks } from "./machine-services.ts";
export { followsPods, isRetired } from "./target-groups.ts";
export { whyNotReplaced } from "./open-record.ts";
export { TargetRecords, type RecordedFault, type Unproven } from "./records.ts";
export { indexPods, isReady, ownerKey, ownerKeyOf, ownerOfPod } from "./serving.ts";
export { withOperatorPods } from "./unplanned-pods.ts";
export { needsNoMoreMachines } from "./pool-demand.ts";
export { lookupRequirements } from "./lookups.ts";
