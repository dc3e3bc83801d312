/**
 * Cleaning up after a run that died: recovery from its journal, the sweep without one, the watchdog, and the lock
 * that keeps a second run out.
 */
export { fileStore } from "./lock/file-store.ts";
export { addHold, holdText, joined, releaseHolds, separate, type Hold } from "./lock/hold.ts";
export { lockName, locksOfMachine } from "./lock/machine-store.ts";
export { hasLocalLock, isCounterpart, localLockName, lockStore } from "./lock/lock-store.ts";
export { checkLockAccess, lockKeys, objectLockStore } from "./lock/object-store.ts";
export { freeDeadLock, isResponsive, localLockOf, takeCampaignLock, takeLock } from "./lock/shared-lock.ts";
export type { CampaignKind, CampaignLock } from "./lock/campaign.ts";
export { Stopped } from "./lock/heartbeat.ts";
export { isAlive, isBetweenRuns, isLocal, isOver, seemsAlive, waitersOf } from "./lock/holder.ts";
export { breakLock, type Lock } from "./lock/lock.ts";
export { leftBy, lockStanding, whyNot, type Obstacle, type RecoveryWords } from "./lock/obstacle.ts";
export { idsOf, stopHolder, type StopResult } from "./lock/stop.ts";
export {
  brokenBy,
  endsAt,
  untaggedBy,
  type LockRecord,
  type LockStore,
  type UntaggedFault,
  type Waiter,
} from "./lock/record.ts";
export { checkMarks, findMarks, type MarkedFault, type MarkFinding } from "./marks.ts";
export {
  checkCluster,
  deleteLeftovers,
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
  type Remark,
} from "./recover.ts";
export { deleteLeftJobs, deleteLeftLeases, deleteLeftSecrets, findLeftKeys, type LeftLeases } from "./remnants.ts";
export { sweepUntagged } from "./sweep-untagged.ts";
export { releaseUntilDone } from "./watchdog/release.ts";
export { lockForSweep, sweepPrefix } from "./sweep-lock.ts";
export {
  previewSweep,
  sweep,
  type FoundFault,
  type Stuck,
  type SweepInput,
  type SweepNote,
  type Swept,
} from "./sweep.ts";
export { heartbeatMs, nodesHitBy, ownJob, startWatchdogJob, untilGone, watchdogNeedsLease } from "./watchdog/job.ts";
export { Hearing, startWatchdog, untilDone, watchOver } from "./watchdog/process.ts";
export { copyTo, journalText, sharedSecret, type SharedSecret } from "./watchdog/secret.ts";
