/** Telling others of a run: webhooks, Slack, and OpenTelemetry, whose SDK is loaded only where a run is sent. */
export { notifierFor, tellWhatIsLeft } from "./notifier-for.ts";
export type { NoticeWords } from "./notice.ts";
export type { Notifier } from "./notifier.ts";
export { exportTelemetry } from "./telemetry/export-run.ts";
