/**
 * The foundation of everything else: the clock, randomness, errors and exit codes, and the plain data of platforms and
 * plans. It imports no other room.
 */
import type * as ssh from "./ssh-signature.ts";

export {
  ascending,
  connectionFailures,
  firstFrom,
  firstWhere,
  nthSmallest,
  quantile,
  quantilesInPlace,
  timedOut,
  usualLatencies,
  type Answer,
  type ConnectionFailure,
  type LatencySummary,
  type UsualLatency,
  type Value,
} from "./answer.ts";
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
export { commandLines, messageParts, outputOf, shellCommand, singleLine, type Word } from "./command-lines.ts";
export {
  byName,
  count,
  listed,
  listedInProse,
  measuredTime,
  mostFrequent,
  sum,
  truncated,
  uniqueName,
  type Bar,
} from "./counts.ts";
export { slowSpells } from "./slowdowns.ts";
export { inMinutes, roughTime, rounded, time } from "./durations.ts";
export {
  asBadFile,
  asReason,
  asRefusals,
  distinctObjections,
  BadSetting,
  ErrorWithHints,
  exitCodes,
  ExpectedError,
  faultWould,
  FailedAfterStart,
  hasCode,
  ignoreError,
  jsonOf,
  messageOf,
  mostSevere,
  NothingSelected,
  objectionText,
  parseInterruption,
  reasonAbout,
  reasonsOf,
  refusalText,
  Refused,
  withCommandsLast,
  type ExitCode,
  type Grantor,
  type Objection,
  type Reason,
  type Refusal,
  type Subject,
} from "./errors.ts";
export {
  dataVolumes,
  keptByFinalizer,
  matchesPattern,
  matchesPatterns,
  clusterNameOf,
  nodePoolKey,
  poolOf,
  tagOfPool,
  rolesOf,
  shortName,
  subnetsOf,
  type Cluster,
  type EtcdAlarm,
  type EtcdMember,
  type EtcdState,
  type EtcdStatus,
  type Group,
  type GroupMember,
  type Instance,
  type Inventory,
  type Labels,
  type Namespace,
  type Node,
  type Pod,
  type HealthCheck,
  type TagPatterns,
  type Volume,
  type WayToPods,
  type Workload,
  type WorkloadKind,
  type Ownership,
  type CustomResource,
  type MeshKind,
  type PodMesh,
} from "./inventory.ts";
export { machineOfNode, nodeOfMachine, runsNode, type NodeIdentity } from "./node-machines.ts";
export {
  createMask,
  hideQuery,
  hidden,
  masked,
  maskForEchoes,
  maskForProgram,
  quoteFor,
  whyNotMaskable,
  type Mask,
  type Quote,
} from "./mask.ts";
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
export {
  breaksNothing,
  mostObserversApart,
  observersOf,
  rollingSteps,
  unknownOwner,
  linkName,
  maxLinkNames,
  workOfCommand,
  type BlastRadius,
  type Damage,
  type Draw,
  type FaultPlan,
  type Link,
  type ObserverGroup,
  type Plan,
  type PlannedFault,
  type QuorumSum,
  type Reach,
  type SkippedFault,
  type SparedInZone,
  type Tolerance,
  type UndoRecord,
} from "./plan.ts";
export { peakFactor, requestsDueBy, surgeFactor, surgeSchema, type Surge, type TimedSurge } from "./surge.ts";
export { exitCodeOfCell, parseDependencyFailure, type DependencyFailure, type LostDependency } from "./survey-cells.ts";
export {
  formatRef,
  formatWorkloadId,
  hasKind,
  parseNamespacedName,
  parseRef,
  workloadDataLoss,
  parseWorkloadId,
  podOfStream,
  podStreamName,
  type WorkloadRef,
} from "./workload-ref.ts";
export {
  entryOf,
  formatStepId,
  hasSteps,
  idInDrill,
  isRepeat,
  parseFaultId,
  repeatStep,
  type FaultRef,
  type FaultStep,
} from "./fault-step.ts";
export { limitsOutages, needsFailover, outageLimitMs } from "./failover.ts";
export {
  hasNoDuration,
  injectDeadlineMs,
  isInForceFor,
  durationKeyOf,
  isKill,
  maxExtensionMs,
  overlapsOf,
  shortfallOf,
  slotsOf,
  startsWithEffect,
  type Probed,
  type Slot,
} from "./fault-timing.ts";
export { mayHitAnything } from "./unknown-reach.ts";
export { keepHeapSmall } from "./heap.js";
export { whileOwned } from "./owner-process.ts";
export { isProcessAlive, killGroup, seesProcesses, startTimeOf, thisMachine } from "./process.ts";
export { randomSeed, seeded, seedFor, type Rng } from "./rng.ts";
export {
  counterpartSchema,
  counts,
  dependencyUseSchema,
  ecsServiceSchema,
  expectationSchema,
  fact,
  flag,
  list,
  number,
  oneOf,
  passedOn,
  portNumber,
  targetSchema,
  text,
  wellAgainSchema,
  type Counterpart,
  type DependencyUse,
  type Expectation,
  type ExpectedTime,
  type Target,
  type WellAgain,
} from "./shapes.ts";
export {
  isManaged,
  isStranger,
  isWorking,
  managedKinds,
  managedOptIn,
  managedTarget,
  primaryOf,
  type EcsService,
  type ManagedKind,
  type ManagedMember,
  type ManagedResource,
  type ManagedService,
} from "./managed.ts";
export { hashOf, inKeyOrder, slowHashOf } from "./hash.ts";
export { showOnTerminal, writeRecord } from "./writer.ts";

// Loaded on first use: few runs are signed.
export const signWithSsh: typeof ssh.signWithSsh = async (...args) =>
  (await import("./ssh-signature.ts")).signWithSsh(...args);
export const checkSshSignature: typeof ssh.checkSshSignature = async (...args) =>
  (await import("./ssh-signature.ts")).checkSshSignature(...args);
export { faultTraits, measuresRequests, probeTraits } from "./recorded-traits.ts";
export {
  kindTraitsSchema,
  probeWordingSchema,
  type FaultTraits,
  type KindTraits,
  type ProbeTraits,
  type ProbeWording,
} from "./traits.ts";
export { isDaemon, isOwnedBy, ownerLabelsOf, ownerRefsOf, topOwnerOf } from "./owners.ts";
export { isBalanced, maxWeightOf, totalCapacity, zoneSkew, zoneSpread, type ZoneSpread } from "./zone-spread.ts";
export * from "./services.ts";
export { remedySchema, type Remedy } from "./remedy.ts";
export { callFailures, statusOfFailure } from "./call-outcomes.ts";
export {
  cleanupTimeoutMs,
  defaultReleaseTimeoutMs,
  Teardown,
  type ReleaseFailure,
  type TeardownStep,
} from "./teardown.ts";
export { disksLostIfReplaced, distinctLosses, isRecreated, lostDisks } from "./lost-disks.ts";
