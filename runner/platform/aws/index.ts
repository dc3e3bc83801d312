/** AWS: a client for each service, in a file named after it. What they share is in sdk.ts. */
export {
  codeOf,
  DryRunIgnored,
  isDenied,
  isLook,
  isNotServed,
  missingRight,
  readOnlyInWebAcl,
  replacingProcesses,
  ruleEntry,
  ruleText,
  turnOf,
  unlessDenied,
  usuallyNoticedMs,
  type AclRule,
  type AwsService,
} from "./api.ts";
export type { Activity, AutoScalingClient } from "./auto-scaling.ts";
export { callPace, type CallCounts } from "./call-pace.ts";
export type { Alarm, CloudWatchClient } from "./cloudwatch.ts";
export {
  configuredEndpoints,
  configuredRegion,
  parseAwsFiles,
  type Settings as ProfileSettings,
} from "./config-files.ts";
export type { Launch } from "./ec2-dry-run-questions.ts";
export type { DryRun } from "./ec2-dry-run.ts";
export type { NetworkAcl, NetworkInterface, Subnet } from "./ec2-network.ts";
export type { Ec2Client, Ec2Instance, Protection } from "./ec2.ts";
export type { Chosen, FisExperiment, FisTemplate } from "./fis.ts";
export type { SimulatedCalls, SimulatedRight } from "./iam.ts";
export { serviceRole } from "./interface-owners.ts";
export type { AwsLink } from "./link.ts";
export { batchesOf, listLimits } from "./list-limits.ts";
export type { LoadBalancingClient, RegisteredTarget, TargetGroup } from "./load-balancing.ts";
export { rateLimitOf } from "./rate-limits.ts";
export { endedByRebalancing } from "./rebalancing.ts";
export type { AwsHooks } from "./sdk.ts";
export type { SsmClient } from "./ssm.ts";
export type { WebAcl } from "./waf.ts";
export type { ZonalShift, ZonalShiftClient } from "./zonal-shift.ts";
