/** The environment file: which platform this is, how it is reached, and what drills may do there. */
export { keys } from "./keys.ts";
export {
  commandDigest,
  commandFor,
  commandNamed,
  isScriptName,
  scriptDigests,
  takesTargets,
  unhashedAmong,
  unhashedScripts,
  withTargets,
  type CommandSettings,
  type EtcdUse,
} from "./command-settings.ts";
export { endpointsWithoutScheme, type EventSettings, type ObserversSettings } from "./connection-settings.ts";
export {
  addressesIn,
  isLocalCode,
  isUrl,
  proxyUseOf,
  settingsIn,
  sharedSettings,
  undoSettings,
  type Setting,
  keyAt,
} from "./declared.ts";
export {
  hasCredentials,
  hideDrillSecrets,
  hidePrivateParameters,
  isCredential,
  privateParameters,
  privateValuesOf,
  recordedDrill,
  maskedAsBefore,
  mayHavePrivateValues,
  requireReadableNames,
  requireRealSecrets,
  shownSetting,
  withoutCredentials,
  withSecretsAsParameters,
} from "./drill-secrets.ts";
export {
  credentialsAt,
  hasLogin,
  hasPrivateResponses,
  loginKey,
  originOf,
  type HostCredentials,
} from "./credential-settings.ts";
export { entryProbesOf, probesOfEntryUrl } from "./entry-probes.ts";
export {
  hasLimitsKey,
  commandFolder,
  editedEnvironment,
  environmentLimitBytes,
  parseEnvironment,
  readEnvironment,
} from "./environment-file.ts";
export { eachValue, hideSecrets, lacking, maskSecrets, takesReference } from "./environment-values.ts";
export {
  differenceOf,
  environmentSchema,
  inCluster,
  maxEtcdRate,
  observersNamespace,
  ownNamespace,
  platformIdentity,
  platformKey,
  reportUrl,
  type Environment,
  type EnvironmentPart,
} from "./environment.ts";
export { allowsLoss, etcdHistory, howToAllowLoss } from "./loss-settings.ts";
export {
  hasLocalLock,
  hasLockInEtcd,
  hasSharedLock,
  lockHost,
  lockLeases,
  platformIdentities,
  sharedLockLine,
  usesDefaultLock,
  type LeasePlace,
  type LockSettings,
} from "./lock-places.ts";
export { type GrafanaSettings, type NotifySettings, type Occasion, type TelemetrySettings } from "./notify-settings.ts";
export { approvalRule, outOfReachSchema, wallProbeName, wallsOf, type WallSide } from "./policy-settings.ts";
export { parsePostgresUrl, postgresHosts, type PostgresAddress, type PostgresSettings } from "./postgres-settings.ts";
export { candidateFields, lookupOf, portOfLookup, withCandidates, type RoleLookup } from "./role-settings.ts";
export { storeBucket, type StoreBucket } from "./store-settings.ts";
export { missingPackages, moduleDigests, moduleHashes, moduleLinks } from "./module-files.ts";
export {
  invocationsOf,
  isInWorkspace,
  maxRecordedBytes,
  recordedKubeconfig,
  recordedPath,
  removeSavedSnapshots,
  savedSnapshot,
  snapshotOf,
} from "./recorded-files.ts";
export { compareStamps, reachedScriptDigests, stampSharedInputs } from "./reached-files.ts";
export { displacedScript, replacedInputs, undoDigest, withRecordedScripts } from "./recorded-scripts.ts";
export { denyProblems } from "./deny-entries.ts";
export { maxFaultDurationMs, whyTooLong } from "./fault-minutes.ts";
export { platformDifference } from "./same-platform.ts";
