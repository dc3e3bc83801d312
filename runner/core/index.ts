/**
 * The foundation of everything else: the clock, randomness, errors and exit codes, and the plain data of platforms and
 * plans. It imports no other room.
 */
import type * as ssh from "./ssh-signature.ts";

export * from "./answer.ts";
export {
  allFinished,
  DeadlineExceeded,
  forEachConcurrently,
  momentOf,
  offsetAt,
  pauseMs,
  realClock,
  repeatEvery,
  scheduleOnceRead,
  slackMs,
  utcOf,
  wallTimeAt,
  withDeadline,
  type Clock,
  type WallTime,
} from "./clock.ts";
export type {
  AskedTarget,
  AutoscalerMetric,
  AutoscalerState,
  ScaledObjectState,
  Change,
  ClusterWarning,
  ClusterWatch,
  ReadWarnings,
  CollectionName,
  Endpoint,
  Followed,
  Heartbeats,
  Moment,
  PodAnswer,
  PodAnswers,
  PodTemplate,
  WatchedCollection,
  WatchedLease,
  WatchedNode,
  WatchedObject,
  WatchedObjects,
  WatchedPod,
  WatchedSlice,
  WatchedWorkload,
  WatchScope,
} from "./cluster-watch.ts";
export * from "./scaling.ts";
export { advice, adviseOn, adviseWith, type TypedPlatform } from "./advice.ts";
export {
  commandLines,
  messageParts,
  outputOf,
  shellCommand,
  singleLine,
  stepLines,
  type Word,
} from "./command-lines.ts";
export { byName, count, listed, measuredTime, mostFrequent, truncated, uniqueName, type Bar } from "./counts.ts";
export { inMinutes, roughTime, rounded, time } from "./durations.ts";
export {
  asBadFile,
  asRefusals,
  BadSetting,
  ErrorWithHints,
  exitCodes,
  ExpectedError,
  FailedAfterStart,
  hasCode,
  ignoreError,
  jsonOf,
  messageOf,
  mostSevere,
  NothingSelected,
  reasonsOf,
  refusalText,
  Refused,
  withoutSubject,
  type ExitCode,
  type Grantor,
  type Refusal,
} from "./errors.ts";
export * from "./inventory.ts";
export { machineOfNode, nodeOfMachine, runsNode, type NodeIdentity } from "./node-machines.ts";
export * from "./mask.ts";
export {
  appendHere,
  branchCopyAround,
  copiesFolder,
  copyPathOf,
  isWritable,
  notOurs,
  privateFile,
  privateFolder,
  privateScript,
  readOwn,
  readPlain,
  replaceFile,
  writeNamedFile,
} from "./own-files.ts";
export { ownFolder, temporaryFolder } from "./own-folder.js";
export * from "./plan.ts";
export { peakFactor, requestsDueBy, surgeFactor, surgeSchema, type Surge, type TimedSurge } from "./surge.ts";
export { exitCodeOfCell, isAboutDependency, type DependencyFailure } from "./survey-cells.ts";
export * from "./workload-ref.ts";
export { formatStepId, idInDrill, parseFaultId, type FaultRef, type FaultStep } from "./fault-step.ts";
export { limitsOutages, needsFailover, outageLimitMs } from "./failover.ts";
export * from "./fault-timing.ts";
export { keepHeapSmall } from "./heap.js";
export { whileOwned } from "./owner-process.ts";
export { isProcessAlive, killGroup, seesProcesses, startTimeOf, thisMachine } from "./process.ts";
export { randomSeed, seeded, seedFor, type Rng } from "./rng.ts";
export * from "./shapes.ts";
export * from "./managed.ts";
export { hashOf, inKeyOrder } from "./hash.ts";

// Loaded on first use: few runs are signed.
export const signWithSsh: typeof ssh.signWithSsh = async (...args) =>
  (await import("./ssh-signature.ts")).signWithSsh(...args);
export const checkSshSignature: typeof ssh.checkSshSignature = async (...args) =>
  (await import("./ssh-signature.ts")).checkSshSignature(...args);
export { faultTraits, measuresRequests, probeTraits } from "./recorded-traits.ts";
export * from "./traits.ts";
export { isDaemon, isOwnedBy, ownerLabelsOf, ownerRefsOf, topOwnerOf } from "./owners.ts";
export { isBalanced, maxWeightOf, totalCapacity, zoneSkew, zoneSpread, type ZoneSpread } from "./zone-spread.ts";
export * from "./services.ts";
export { remedySchema, type Remedy } from "./remedy.ts";
export { callFailures } from "./call-outcomes.ts";
export * from "./teardown.ts";
