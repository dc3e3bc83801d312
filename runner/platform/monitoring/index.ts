/** Prometheus and Datadog. CloudWatch is in ../aws/. */
export type { DatadogClient } from "./datadog.ts";
export { QueryRefused, type Point, type Sample, type TimeRange } from "./query.ts";
