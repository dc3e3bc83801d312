/** What faults and probes are, and how they select their targets. `loadKinds` finds all of them. */
export { cannotTell, opaque, throughPods, throughServices, type Affects, type AffectsContext } from "./affects.ts";
export {
  actionsFor,
  conditionalFor,
  requirementsOf,
  defineFault,
  type Fault,
  type FaultDefinition,
  type FaultHost,
} from "./fault.ts";
export type { ConditionalPermissions, Permissions } from "./permissions.ts";
export type {
  ActiveCheck,
  ByHandContext,
  EffectCheck,
  FaultState,
  JournalingContext,
  MissingTarget,
  PlanDetails,
  PrepareContext,
  SavesState,
  Selection,
  TaggedResource,
  SeenProcess,
  FaultContext,
  IsPending,
  UndoProgress,
  FaultPreflightContext,
  InjectContext,
  ObserveContext,
  PlanContext,
} from "./fault-context.ts";
export type { HitMachine } from "./families/aws.ts";
export type { MeshContext, RbacRule } from "./families/kubernetes.ts";
export type { SurgeControl } from "./families/services.ts";
export { drillWithFault, drillWithProbe } from "./example-drills.ts";
export { checkFault, checkRecordedFault, hasOwnCheck } from "./lifecycle/check.ts";
export { injectFault } from "./lifecycle/inject.ts";
export { prepareFault } from "./lifecycle/plan.ts";
export {
  claimedBy,
  destinationPart,
  protectedGroups,
  reachedBy,
  recordFromTags,
  reducedToPlan,
} from "./lifecycle/record.ts";
export { argumentsFor, storedState, undoMs } from "./lifecycle/steps.ts";
export { notBegun, undoFromRecord, type Undo } from "./lifecycle/undo.ts";
export { releasedLayoutOf } from "./released/layouts.ts";
export { machinesOrPods } from "./target-sources.ts";
export { hasDefaultInterval, keepDefaultInterval, loadKinds, needsOf, withDefaults, type Kinds } from "./kinds.ts";
export { eksOperator, managedObjections } from "./managed-instances.ts";
export { builtInKind } from "./plugins/as-kind.ts";
export { openMarkers } from "./plugins/faults/markers.ts";
export { leftByPlugin, targetsForPlugin } from "./plugins/faults/undo.ts";
export {
  clusterOf,
  isNodeOf,
  nodeOfTarget,
  isOwnPod,
  labelSelectorOf,
  matchNodes,
  matchPods,
  nodeTarget,
  pickPods,
  pickWorkloads,
  podsAtRisk,
  podSelects,
  podTarget,
  requireOnCluster,
  selectsPods,
  staysAnnotations,
  watchdogLabels,
  workloadKey,
  workloadSelects,
  workloadTarget,
} from "./pod-selection.ts";
export {
  defineProbe,
  markHeader,
  describeLocation,
  vantageSchema,
  type EventOutcomes,
  type PredictionInput,
  type PlannedHits,
  type CheckResult,
  type EtcdAbsence,
  type HitTarget,
  type OpenProbe,
  type Probe,
  type ProbeContext,
  type AwsCalls,
  type Polled,
  type ProbeLimits,
  type ProbeStream,
  type Prediction,
  type ProbeLocation,
  type TrafficDemand,
  type Transition,
  type Resolution,
  type ResolveContext,
} from "./probe.ts";
export {
  callerRules,
  clusterRules,
  followingRules,
  heartbeatRule,
  inCluster,
  inNamespaces,
  inOwnNamespace,
  inventoryRules,
  jobRule,
  leaseRule,
  leasesOfNodes,
  nodeInventoryRules,
  observerRules,
  podNodesRule,
  reachingRules,
} from "./rbac.ts";
export {
  byMemberId,
  describeSelect,
  isOutOfService,
  leaderOf,
  machineSelects,
  machinesIn,
  matchesInstance,
  matchesLeadership,
  matchesNode,
  matchesZone,
  matchGroups,
  matchInstances,
  matchMachines,
  matchMembers,
  membersAstray,
  pickFrom,
  pickGroupNames,
  pickInstances,
  requireInstances,
  requireTargets,
  runningInstances,
  targetOf,
  whatIsThere,
} from "./select.ts";
export {
  askAll,
  candidateName,
  candidatesIn,
  findHolder,
  NoSingleHolder,
  podCandidate,
  requireHealthy,
  requireLookup,
  wasHit,
} from "./role-holders.ts";
export { candidatePods, watchRole, type RoleWatchContext } from "./role-watch.ts";
export type { EventRight } from "./families/events.ts";
export { conditionOf, withCondition } from "./until/conditions.ts";
export type { EtcdFaultRight, EtcdProbeRight } from "./families/etcd.ts";
export type { Involved } from "./involved.ts";
export { lookupsHitBy, type NamedLookup } from "./lookups.ts";
export { ownersOf, pickControlPlane, pickProxies, type ControlPlane } from "./mesh-selection.ts";
export {
  destinationOf,
  routeOf,
  serviceAskedBy,
  serviceNamedBy,
  withService,
  type ServiceRoute,
} from "./service-probes.ts";
export {
  findService,
  podsBehind,
  readBackends,
  requireServicesOf,
  servicesOfWorkload,
  missedContainer,
  unrelatedServices,
  type Backends,
  type FoundService,
} from "./services.ts";
export { clientsOf, type PlannedWays, type WayIn } from "./ways-in.ts";
export { httpService, UnknownProtocol } from "./service-requests.ts";
export type { WriteSink } from "./write-record.ts";
export { requireRequests } from "./request-rate.ts";
export { defineWritesProbe, type WritesSettings } from "./writes/define.ts";
export { minReadTimeoutMs, type Attempt, type Throttle, type WriteStore } from "./writes/store.ts";
export { idPattern, numberOfWrite } from "./writes/writer.ts";
export { Secrets } from "./plugins/faults/secrets.ts";
