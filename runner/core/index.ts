/**
 * The foundation of everything else: the clock, randomness, errors and exit codes, and the plain data of platforms and
 * plans. It imports no other room.
 */
export { timedOut, type Answer, type Value } from "./answer.ts";
export { hashOf, inKeyOrder } from "./canonical.ts";
export { DeadlineExceeded, realClock, withDeadline, type Clock } from "./clock.ts";
export { keptByFinalizer } from "./cluster-watch.ts";
export type {
  AskedTarget,
  Change,
  ClusterWatch,
  CollectionName,
  Endpoint,
  Followed,
  Heartbeats,
  Moment,
  PodAnswer,
  PodAnswers,
  WatchedCollection,
  WatchedNode,
  WatchedObject,
  WatchedObjects,
  WatchedLease,
  WatchedPod,
  WatchedSlice,
  WatchedWorkload,
  WatchScope,
} from "./cluster-watch.ts";
export type {
  Cluster,
  Labels,
  Namespace,
  Node,
  Pod,
  PodQuestion,
  WayToPods,
  Workload,
  WorkloadKind,
} from "./cluster.ts";
export { counterpartSchema, wellAgainSchema, type Counterpart, type WellAgain } from "./counterpart.ts";
export { count, percent } from "./counts.ts";
export { roughTime, time } from "./durations.ts";
export {
  BadSetting,
  exitCodes,
  ExpectedError,
  messageOf,
  NothingSelected,
  Refused,
  type ExitCode,
  type Grantor,
} from "./errors.ts";
export { mostSevere } from "./exit-code-severity.ts";
export { expectationSchema, type Expectation, type ExpectedTime } from "./expectation.ts";
export { fewAtOnce } from "./few-at-once.ts";
export { measuredTime, type Bar } from "./figures.ts";
export { listed, listedInProse } from "./lists.ts";
export { keepHeapSmall } from "./heap.ts";
export {
  dataVolumes,
  subnetsOf,
  type EtcdAlarm,
  type EtcdMember,
  type EtcdState,
  type EtcdStatus,
  type Group,
  type GroupMember,
  type Instance,
  type Inventory,
  type Volume,
} from "./inventory.ts";
export { ascending, quantile, usualLatencies, type LatencySummary, type UsualLatency } from "./latency.ts";
export { createMask, masked, maskForProgram, whyNotMaskable, type Mask } from "./mask.ts";
export { matchesPattern, matchesPatterns, rolesOf, shortName, type TagPatterns } from "./names-and-tags.ts";
export { ownFolder, temporaryFolder } from "./own-folder.js";
export {
  appendHere,
  branchCopyAround,
  notOurs,
  privateFile,
  privateFolder,
  readOwn,
  readPlain,
  replaceFile,
  writeNamedFile,
  type NotOurs,
} from "./own-files.ts";
export type { BlastRadius, Draw, FaultPlan, Plan, PlannedFault, QuorumSum, Target, UndoRecord } from "./plan.ts";
export { seesProcesses, startTimeOf } from "./process-start.ts";
export { scheduleOnceRead, slackMs } from "./read-sockets-first.ts";
export { randomSeed, seeded, seedFor, type Rng } from "./rng.ts";
export { counts, fact, flag, list, number, oneOf, passedOn, text } from "./shapes.ts";
export { checkSshSignature, signWithSsh, type SignatureCheck, type Signed } from "./ssh-signature.ts";
export { targetSchema } from "./target.ts";
export { momentOf, offsetAt, utcOf, wallTimeAt, type WallTime } from "./wall-time.ts";
