import { messageOf, whyNotMaskable, writeRecord, type Mask } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { JudgedRun } from "../../judging/index.ts";

export interface ExportOptions {
  /** The standard OTEL_* variables give the endpoint and headers. */
  readonly variables: NodeJS.ProcessEnv;
  readonly mask: Mask;
  readonly version: string;
}

/** Per request, retries included; the end of a run waits no longer. */
const timeoutMs = 5_000;

/** Any of these enables the export; the SDK reads them itself. */
const endpointVariables = [
  "OTEL_EXPORTER_OTLP_ENDPOINT",
  "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
  "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT",
];
const headerVariables = [
  "OTEL_EXPORTER_OTLP_HEADERS",
  "OTEL_EXPORTER_OTLP_TRACES_HEADERS",
  "OTEL_EXPORTER_OTLP_METRICS_HEADERS",
];

/**
 * Exports a judged run as a trace and metrics, within a few seconds. The SDK is only loaded if an endpoint is set.
 *
 * @returns `delivered`, or why not; undefined without an endpoint
 */
export async function exportTelemetry(
  { name, opentelemetry }: Environment,
  run: JudgedRun,
  { variables, mask, version }: ExportOptions,
): Promise<string | undefined> {
  const wanted = opentelemetry !== undefined || endpointVariables.some((variable) => variables[variable]);
  if (!wanted || variables["OTEL_SDK_DISABLED"] === "true") return undefined;
  try {
    hideHeaders(variables, mask);
    const [{ sendOtlp }, { traceOf, figuresOf }] = await Promise.all([
      import("./otlp.ts"),
      import("./telemetry-data.ts"),
    ]);
    await writeRecord(run, mask, (safe) =>
      sendOtlp({
        trace: traceOf(safe),
        figures: figuresOf(safe),
        receiver: { settings: opentelemetry, variables, timeoutMs },
        version,
        environment: name,
      }),
    );
    return "delivered";
  } catch (error) {
    return messageOf(error);
  }
}

/**
 * `name=value,name=value`, percent-encoded; the values are often tokens. One that is too short to mask doesn't count as
 * a secret.
 */
function hideHeaders(variables: NodeJS.ProcessEnv, mask: Mask): void {
  for (const variable of headerVariables) {
    const values = (variables[variable] ?? "").split(",").map((pair) => pair.slice(pair.indexOf("=") + 1).trim());
    for (const value of values.flatMap((one) => [one, decodeURIComponent(one)]))
      if (whyNotMaskable(value) === undefined) mask.add(value, { of: `the variable ${variable}` });
  }
}
