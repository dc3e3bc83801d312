/** Kubernetes' own rules, as pure functions: readiness, rollouts, budgets, placement, and the links between objects. */
export { matchesSelector } from "./selectors.ts";
