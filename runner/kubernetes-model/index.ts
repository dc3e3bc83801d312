/** Kubernetes' own rules, as pure functions: readiness, rollouts, budgets, placement, and the links between objects. */
export { blocksEvictions, budgetOf, budgetSelects, lacksScale, minHealthy, podsUnder, withStatus } from "./budgets.ts";
export {
  addAmounts,
  capacityOf,
  isEnough,
  noAmounts,
  nodeResources,
  nodesWithRoom,
  occupy,
  type Amounts,
  type NodeCapacity,
} from "./capacity.ts";
export { labelsOf, workloadIdOf } from "./cluster.ts";
export {
  belongsOn,
  defaultTolerations,
  isMetByNewNode,
  scalesNodes,
  seenNodeOf,
  selectsNode,
  staysOnLostNodeMs,
  toleratesCordon,
} from "./nodes.ts";
export { constraintsOf, hasUnclearResource, podNeedsOf, termsOf } from "./pod-needs.ts";
export { amountOf } from "./quantities.ts";
export {
  isActivePod,
  isHealthyPod,
  isReady,
  isServingEndpoint,
  isTerminalPhase,
  readyConditionOf,
  replicaCountsOf,
} from "./readiness.ts";
export { rollDaemonSet, rollDeployment, rollStatefulSet, survivors, type PodMaker, type Rollout } from "./rollout.ts";
export * from "./routine.ts";
export { schedulePending, Scheduler } from "./scheduler.ts";
export * as schemas from "./schemas.ts";
export type { PodNeeds, SeenBudget, SeenNode, SeenPod } from "./schemas.ts";
export { heldBack, rolloutLimits, stopsAllPods, strategyOf } from "./strategy.ts";
export { matchesSelector } from "./selectors.ts";
export { linkedObjectSchema, objectAddress, type LinkedObject } from "./links/linked-object.ts";
export { linksAmong, servicePortId, type Link } from "./links/links.ts";
export {
  allowancesOf,
  allowsPort,
  mayAllowPeer,
  policyIsolates,
  type Allowance,
  type PolicyType,
} from "./links/policies.ts";
export { apiGroupOf, linkedObjectOf } from "./links/read-object.ts";
export { ingressBackends, routeReachesPort, serviceBackends } from "./links/routes.ts";
export { portNumberOf, probePortOf, serviceSelects, targetPortOf } from "./links/services.ts";
export { whatBlocksSurge } from "./stuck-rollout.ts";
export { withoutPreamble } from "./messages.ts";
