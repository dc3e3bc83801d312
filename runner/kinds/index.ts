/** What faults and probes are, and how they select their targets. `loadKinds` finds all of them. */
export { drillWithFault, drillWithProbe } from "./example-drill.ts";
export {
  defineFault,
  undoMs,
  type EndedDoubt,
  type Fault,
  type FaultContext,
  type InjectContext,
  type TaggedResource,
  type ObserveContext,
  type Permissions,
  type PlanContext,
  type RbacRule,
  type Sighting,
} from "./fault.ts";
export { isNodeOf, podsAtRisk, workloadKey } from "./at-risk.ts";
export { markHeader } from "./drill-mark.ts";
export { matchGroups } from "./group-selection.ts";
export { loadKinds, needsOf, withDefaults, type Kinds } from "./kinds.ts";
export {
  clusterOf,
  matchNodes,
  matchPods,
  matchWorkloads,
  nodeTarget,
  podSelects,
  podTarget,
  requireOnCluster,
  selectsPods,
  workloadTarget,
} from "./pod-selection.ts";
export {
  defineProbe,
  type EventFates,
  type Foresight,
  type OpenProbe,
  type Probe,
  type ProbeContext,
  type ProbeStream,
  type Prospect,
  type TrafficDemand,
  type Turn,
} from "./probe.ts";
export {
  clusterRules,
  followingRules,
  heartbeatRule,
  inCluster,
  inNamespaces,
  inOwnNamespace,
  inventoryRules,
  jobRule,
  leasesOfNodes,
  nodeInventoryRules,
  ownNamespace,
  reachingRules,
} from "./rbac.ts";
export {
  describeSelect,
  leaderOf,
  machinesIn,
  matchesLeadership,
  matchesNode,
  matchInstances,
  matchMachines,
  matchMembers,
  pickFrom,
  requireInstances,
  requireTargets,
  targetOf,
} from "./select.ts";
export { Strikes, type HitTarget } from "./strikes.ts";
export { standsAt, vantageSchema, type Standing } from "./vantage.ts";
export { isOwnPod, staysAnnotations, watchdogLabels } from "./own-pods.ts";
export { membersAstray, whatIsThere, type Selectable } from "./what-is-there.ts";
