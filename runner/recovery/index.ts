/**
 * Restoring what a fault changed: undo, ownership tags, the sweep without a journal, the watchdog, and the lock that
 * keeps a second run out.
 */
export { deleteLeftLeases, environmentKey, type LeftLeases } from "./abandoned-leases.ts";
export { awsCommand, etcdctl, kubectl, outputOf } from "./by-hand.ts";
export { alarmKey, etcdAlarm } from "./etcd-ownership.ts";
export { findLeftKeys } from "./left-keys.ts";
export { fileStore } from "./lock/file-store.ts";
export { askToStop, breakLock, freeDeadLock } from "./lock/from-outside.ts";
export { holdText } from "./lock/hold.ts";
export { isAlive, isOver, whyNot } from "./lock/holder.ts";
export { leftBy, lockStanding } from "./lock/left-behind.ts";
export { lockStore, takeLock, type Lock } from "./lock/lock.ts";
export { lockName, locksOfMachine } from "./lock/machine-store.ts";
export { brokenBy, endsAt, untaggedBy, type Hold, type LockRecord, type LockStore } from "./lock/record.ts";
export {
  alreadyAnnotated,
  alreadyHit,
  annotationOf,
  annotationsFor,
  forgetPods,
  hitLabelOf,
  isOwn,
  noAnnotations,
  noHitLabel,
  ownAmong,
  patiently,
  withoutMarks,
} from "./ownership-annotations.ts";
export {
  alreadyTagged,
  inTags,
  isTaggedBy,
  liveGroups,
  lookUntilFound,
  waitOutStaleTags,
  ownershipTagKeys,
  ownershipFilter,
  ownershipTagsFor,
  noRoomFor,
  onceVisible,
  readLeft,
  waitUntil,
} from "./ownership-tags.ts";
export {
  checkCluster,
  deleteLeftovers,
  howToRecover,
  leftRuns,
  NotBegun,
  openFaults,
  probesAreSilent,
  readLeftRun,
  recover,
  requireAccount,
  runNames,
  type LeftRun,
  type OpenFault,
  type RecoverInput,
} from "./recover.ts";
export {
  lateMs,
  markedIn,
  taggedByAnother,
  tagsRecord,
  notBegun,
  ownIds,
  restoreAll,
  removeOnceFree,
  removeOwnershipTags,
  undoWithinMs,
  type Standing,
} from "./restore.ts";
export { sweep, titleOf, type Swept } from "./sweep.ts";
export { findTaggedResources, discoveryPermissions, nameOf } from "./tagged-resources.ts";
export { undoFault, type Undone } from "./undo.ts";
export { copyTo } from "./watchdog/copied-journal.ts";
export { heartbeatMs, untilGone } from "./watchdog/heartbeat.ts";
export { createJob, ownJob, removeJob, watchdogJob, type JobSettings } from "./watchdog/job.ts";
export { deleteLeftSecrets } from "./watchdog/left-secrets.ts";
export { nodesHitBy } from "./watchdog/nodes-hit.ts";
export { startWatchdog, beat, farewell } from "./watchdog/process.ts";
export { journalText, type UndoRecords } from "./watchdog/record.ts";
export { removeRuleByHand, ruleAt, webAclRule } from "./web-acl-rules.ts";
export { balancerName, cancelShiftByHand, isShiftOf, shiftComment, zonalShift } from "./zonal-shifts.ts";
export { untilDone } from "./watchdog/until-done.ts";
export { Hearing, watchOver } from "./watchdog/watch-over.ts";
export { sharedSecret, type SharedSecret } from "./watchdog/secret.ts";
export { startWatchdogJob, watchdogNeedsLease } from "./watchdog/start-job.ts";
