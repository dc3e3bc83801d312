import { z } from "zod";

/** Where a run is sent as a trace and metrics, using OTLP over HTTP. */
export const telemetrySchema = z.strictObject({
  endpoint: z
    .url({
      protocol: /^https?$/,
      error: "give the base address of an OTLP/HTTP receiver, such as https://otel.example.com:4318",
    })
    .describe("The address of an OTLP/HTTP receiver, to which `/v1/traces` and `/v1/metrics` are added"),
  headers: z
    .record(z.string().regex(/^[\w-]+$/, { error: "give the name of a header" }), z.string())
    .default({})
    .describe("Headers of each request; their values are secrets"),
});

export type TelemetrySettings = z.output<typeof telemetrySchema>;
