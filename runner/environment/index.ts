/** The environment file: which platform this is, how it is reached, and what drills may do there. */
export { addressesIn } from "./addresses.ts";
export { approvalRule, type ApprovalRule } from "./approval-settings.ts";
export {
  commandDigest,
  hasChangedScripts,
  takesTargets,
  unhashedScripts,
  withTargets,
  type CommandSettings,
} from "./command-settings.ts";
export { environmentLimitBytes, readEnvironment } from "./environment-file.ts";
export { environmentSchema, inCluster, type Environment, type EnvironmentPart } from "./environment.ts";
export type { EventSettings } from "./event-settings.ts";
export { environmentJsonSchema } from "./json-schema.ts";
export { usualWayImage } from "./machine-settings.ts";
export { maskHeaders, maskSecrets } from "./mask-environment.ts";
export { maxFaultDurationMs } from "./max-fault-duration.ts";
export { occasions, type NotifySettings, type Occasion } from "./notify-settings.ts";
export { differenceOf, platformIdentity, platformKey } from "./platform-key.ts";
export type { TelemetrySettings } from "./telemetry-settings.ts";
export { reportUrl } from "./report-url.ts";
export { scriptDigests, unhashedAmong } from "./scripts.ts";
export { outOfReachSchema, wallsOf, type WallSide } from "./wall-settings.ts";
