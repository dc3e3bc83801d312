/** Kubernetes' own rules, as pure functions: readiness, rollouts, budgets, placement, and the links between objects. */
export { matchesSelector } from "./selectors.ts";
export { linkedObjectSchema, objectAddress, type LinkedObject, type LinkedPods } from "./links/linked-object.ts";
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
