/** What a drill would hit, and whether it may: plan, guard, permissions, limits and hours. Touches nothing. */
export {
  drillFingerprint,
  isSameSigner,
  lackOfSigners,
  seedOf,
  whyNotApproved,
  type GivenApproval,
} from "./approval.ts";
export { mostDown, workloadSums } from "./blast-radius.ts";
export {
  longestDrillMs,
  shortestDrillMs,
  longestFaultMs,
  maxRecoveryMs,
  outsideHours,
  plannedStartMs,
  withLag,
  type Calendar,
} from "./calendar.ts";
export { claimsOf, sharedClaim } from "./claims.ts";
export { failoverLimits } from "./fault-duration.ts";
export { examine, examineConditional, lacksAtEtcd, notGranted, type InstancesFor } from "./doctor.ts";
export { droppedSincePlan } from "./opted-in.ts";
export { focusOf } from "./focus.ts";
export { needsWholeRegion } from "./scope.ts";
export { fitsOf, type Fit, type FitsInput, type Variant } from "./fits.ts";
export { askedServices, predict } from "./predict.ts";
export { changesByProbes, guardRefusals, onlyLooks, protectionRefusals, refusalsFor } from "./guard.ts";
export { inPolicies, policyFor, statementsFor, unusedNarrowing, type Policy } from "./iam/policy.ts";
export { storeStatements } from "./iam/store.ts";
export { limitsInForce, missingBounds } from "./limits.ts";
export { withOtherRuns } from "./other-runs.ts";
export { absentFrom, lookActions, mayExec, powersOf, rightsOf, undoRightsOf } from "./permissions.ts";
export { withZones } from "./choose-zones.ts";
export { planFault, without } from "./plan.ts";
export { lastingDamage } from "./repeats.ts";
export { describeSum, isHealthy, quorumSum, takenFromEtcd } from "./quorum.ts";
export { harmOf } from "./harm.ts";
export { hostNeeds } from "./host-needs.ts";
export { podLimitOf } from "./workload-limits.ts";
export { discover, patiently, prepare, type Prepared } from "./prepare.ts";
export { responseRefusals } from "./response-guard.ts";
export { requireVerifiedTls } from "./verified-tls.ts";
export { proposeLimits } from "./propose-limits.ts";
export { withoutBounds } from "./safeguards.ts";
export { addHarnessRules, bindingsFor, rolesFor, RuleSet, type Account, type Role, type Subject } from "./roles.ts";
export { denialOfPod, namespacesHit, optInCommandsFor, targetPolicyRefusals } from "./target-policy.ts";
export { credentialsUsed, needsApproval, sendsTo } from "./logins.ts";
export { hostsToConnectTo, matchesHost, partsOf, spareEtcdRate, trafficRefusals, type LoadPart } from "./traffic.ts";
export { clusterLister } from "./preflight.ts";
export { undecidableRefusals } from "./decidable.ts";
export { linksInWords } from "./links.ts";
export { planFaults } from "./resolve-probes.ts";
export { resolveService } from "./service-route.ts";
export { compareRevisions, readRevisions, revisionsFor, workloadRevision, type RevisionChange } from "./revision.ts";
export { eventRightsIn, eventRightsOf, examineEvents } from "./event-rights.ts";
export { toleranceInWords } from "./tolerance.ts";
export { currentRefusals } from "./edited-policy.ts";
export { noRequestsWarning } from "./required-requests.ts";
export { earlyUndoSlos } from "./early-undo-slos.ts";
