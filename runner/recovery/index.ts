/**
 * Restoring what a fault changed: undo, ownership tags, the sweep without a journal, the watchdog, and the lock that
 * keeps a second run out.
 */
export { awsCommand, etcdctl, kubectl, outputOf } from "./by-hand.ts";
export { fileStore, lockName, locksOfMachine } from "./lock/file-store.ts";
export {
  askToStop,
  breakLock,
  freeDeadLock,
  isAlive,
  isOver,
  leftBy,
  lockStanding,
  lockStore,
  takeLock,
  whyNot,
  type Lock,
} from "./lock/lock.ts";
export { brokenBy, endsAt, holdText, untaggedBy, type Hold, type LockRecord, type LockStore } from "./lock/record.ts";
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
  noRoomFor,
  onceVisible,
  ownershipFilter,
  ownershipTagKeys,
  ownershipTagsFor,
  readLeft,
  waitOutStaleTags,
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
  deleteLeftLeases,
  deleteLeftSecrets,
  environmentKey,
  findLeftKeys,
  sweep,
  titleOf,
  type LeftLeases,
  type Swept,
} from "./sweep.ts";
export { discoveryPermissions, findTaggedResources, nameOf } from "./tagged-resources.ts";
export {
  lateMs,
  markedIn,
  notBegun,
  ownIds,
  removeOnceFree,
  removeOwnershipTags,
  restoreAll,
  taggedByAnother,
  tagsRecord,
  undoFault,
  undoWithinMs,
  type Standing,
  type Undone,
} from "./undo.ts";
export {
  alarmKey,
  balancerName,
  cancelShiftByHand,
  etcdAlarm,
  isShiftOf,
  removeRuleByHand,
  ruleAt,
  shiftComment,
  webAclRule,
  zonalShift,
} from "./untaggable.ts";
export {
  createJob,
  heartbeatMs,
  nodesHitBy,
  ownJob,
  removeJob,
  startWatchdogJob,
  untilGone,
  watchdogJob,
  watchdogNeedsLease,
  type JobSettings,
} from "./watchdog/job.ts";
export { beat, farewell, Hearing, startWatchdog, untilDone, watchOver } from "./watchdog/process.ts";
export { copyTo, journalText, sharedSecret, type SharedSecret, type UndoRecords } from "./watchdog/secret.ts";
