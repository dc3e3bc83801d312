/** The environment file: which platform this is, how it is reached, and what drills may do there. */
export {
  commandDigest,
  hasChangedScripts,
  scriptDigests,
  takesTargets,
  unhashedAmong,
  unhashedScripts,
  withTargets,
  type CommandSettings,
} from "./command-settings.ts";
export {
  occasions,
  usualWayImage,
  type EventSettings,
  type NotifySettings,
  type ObserversSettings,
  type Occasion,
  type TelemetrySettings,
} from "./connection-settings.ts";
export { environmentLimitBytes, readEnvironment } from "./environment-file.ts";
export { addressesIn, eachValue, maskHeaders, maskSecrets, takesReference } from "./environment-values.ts";
export {
  differenceOf,
  environmentSchema,
  inCluster,
  maxFaultDurationMs,
  ownNamespace,
  platformIdentity,
  platformKey,
  reportUrl,
  type Environment,
  type EnvironmentPart,
} from "./environment.ts";
export { approvalRule, outOfReachSchema, wallsOf, type WallSide } from "./policy-settings.ts";
