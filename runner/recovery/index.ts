/**
 * Cleaning up after a run that died: recovery from its journal, the sweep without one, the watchdog, and the lock
 * that keeps a second run out.
 */
export { fileStore } from "./lock/file-store.ts";
export { addHold, allOf, holdText, joined, releaseHolds, separate, type Hold } from "./lock/hold.ts";
export { holdOnFile, locksOfMachine } from "./lock/machine-store.ts";
export { isCounterpart, localLockName, lockIdentities, lockOfHost, lockStore } from "./lock/lock-store.ts";
export { checkLockAccess, lockKeys, objectLockStore, storedLockNames } from "./lock/object-store.ts";
export { freeDeadLock, isResponsive, takeCampaignLock, takeLock } from "./lock/shared-lock.ts";
export { allPlacesOf, holdersOf, localLockOf, oneForEachRun, type EnvironmentLock, type Held } from "./lock/places.ts";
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
export { cleanUp, freeLock, type CleanUpInput } from "./clean-up.ts";
export { completeLostRuns, type SweepFindings } from "./lost-runs.ts";
export {
  currentFolder,
  findCopy,
  hasJournal,
  orphanedCopies,
  releaseCopy,
  savedSnapshots,
  snapshotOfRun,
  startCopy,
  temporaryRun,
} from "./run-copy.ts";
export { shareRun, StartedRuns } from "./started-runs.ts";
export { withCopiedFiles } from "./undo-files.ts";
export { checkMarks, findMarks, type MarkedFault, type MarkFinding } from "./marks.ts";
export {
  leftRuns,
  NotBegun,
  openFaults,
  orphanedRuns,
  readLeftRun,
  runNames,
  type LeftRun,
  type OpenFault,
  type Remark,
} from "./recover.ts";
export {
  deleteLeftJobs,
  deleteLeftLeases,
  deleteLeftPods,
  deleteLeftSecrets,
  findLeftKeys,
  type LeftLeases,
} from "./remnants.ts";
export { sweepEnvironment } from "./sweep-environment.ts";
export { deadHolders, sweepPrefix } from "./sweep-lock.ts";
export { untaggedInForce } from "./sweep-untagged.ts";
export { previewSweep, type FoundFault, type Stuck, type SweepNote, type Swept } from "./sweep.ts";
export { heartbeatMs, nodesHitBy, ownJob, startWatchdogJob, watchdogNeedsLease } from "./watchdog/job.ts";
export { Hearing, startWatchdog, watchOver } from "./watchdog/process.ts";
export { followHarness } from "./watchdog/follow.ts";
export {
  holdJournal,
  releaseUntilDone,
  undoUntilDone,
  watchRecords,
  type Lifetime,
  type Locate,
} from "./watchdog/undo-loop.ts";
export { copyTo, journalText, sharedSecret, type SharedSecret } from "./watchdog/secret.ts";
