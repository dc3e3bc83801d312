import { Client, credentials, Metadata, type ChannelCredentials } from "@grpc/grpc-js";
import { OTLPMetricExporter } from "@opentelemetry/exporter-metrics-otlp-proto";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-proto";
import { OTLPExporterBase } from "@opentelemetry/otlp-exporter-base";
import { convertLegacyHttpOptions, createOtlpHttpExportDelegate } from "@opentelemetry/otlp-exporter-base/node-http";
import {
  JsonMetricsSerializer,
  JsonTraceSerializer,
  MetricsExporterMetricsHelper,
  ProtobufMetricsSerializer,
  ProtobufTraceSerializer,
  TraceExporterMetricsHelper,
} from "@opentelemetry/otlp-transformer";
import type { ResourceMetrics } from "@opentelemetry/sdk-metrics";
import type { ReadableSpan } from "@opentelemetry/sdk-trace";
import { readWhole } from "../../../scenarios/read-file.ts";
import { asBadFile, ExpectedError, realClock } from "../../core/index.ts";
import type { TelemetrySettings } from "../../environment/index.ts";
import { agentFor, type Variables } from "../../platform/index.ts";

export interface OtlpReceiver {
  /** From the environment file; without them, the standard variables give the endpoint and protocol. */
  readonly settings: TelemetrySettings | undefined;
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly timeoutMs: number;
}

export async function sendSpans(spans: ReadableSpan[], receiver: OtlpReceiver): Promise<void> {
  const http = httpOptions("traces", receiver);
  switch (protocolOf("traces", receiver)) {
    case "grpc":
      return exportByGrpc("traces", ProtobufTraceSerializer.serializeRequest(spans) ?? nothing, receiver);
    case "http/json":
      return taken(
        new OTLPExporterBase(
          createOtlpHttpExportDelegate(
            convertLegacyHttpOptions(http, "TRACES", "v1/traces", asJson),
            JsonTraceSerializer,
            "otlp_http_json_span_exporter",
            TraceExporterMetricsHelper,
            undefined,
          ),
        ),
        spans,
      );
    default:
      return taken(new OTLPTraceExporter(http), spans);
  }
}

export async function sendMetrics(metrics: ResourceMetrics, receiver: OtlpReceiver): Promise<void> {
  const http = httpOptions("metrics", receiver);
  switch (protocolOf("metrics", receiver)) {
    case "grpc":
      return exportByGrpc("metrics", ProtobufMetricsSerializer.serializeRequest(metrics) ?? nothing, receiver);
    case "http/json":
      return taken(
        new OTLPExporterBase(
          createOtlpHttpExportDelegate(
            convertLegacyHttpOptions(http, "METRICS", "v1/metrics", asJson),
            JsonMetricsSerializer,
            "otlp_http_json_metric_exporter",
            MetricsExporterMetricsHelper,
            undefined,
          ),
        ),
        metrics,
      );
    default:
      return taken(new OTLPMetricExporter(http), metrics);
  }
}

const nothing = new Uint8Array();
const asJson = { "Content-Type": "application/json" };

/** An endpoint from the environment file always uses protobuf over HTTP. */
function protocolOf(signal: OtlpSignal, { settings, variables }: OtlpReceiver): string | undefined {
  return settings ? "http/protobuf" : otlpVariable(variables, signal, "PROTOCOL");
}

/** The variable for this signal, or else the one for all signals. */
function otlpVariable(variables: Variables, signal: OtlpSignal, name: string): string | undefined {
  return (
    variables[`OTEL_EXPORTER_OTLP_${signal.toUpperCase()}_${name}`] ||
    variables[`OTEL_EXPORTER_OTLP_${name}`] ||
    undefined
  );
}

function httpOptions(signal: OtlpSignal, { settings, variables, timeoutMs }: OtlpReceiver) {
  // In the order in which the SDK tries them.
  const endpoint = [
    settings?.endpoint,
    variables[`OTEL_EXPORTER_OTLP_${signal.toUpperCase()}_ENDPOINT`],
    variables["OTEL_EXPORTER_OTLP_ENDPOINT"],
  ].find((one) => URL.canParse(one ?? ""));
  return {
    timeoutMillis: timeoutMs,
    keepAlive: false,
    ...(endpoint !== undefined && { httpAgentOptions: () => agentFor("opentelemetry.endpoint", endpoint, variables) }),
    ...(settings && { url: `${settings.endpoint.replace(/\/$/, "")}/v1/${signal}`, headers: { ...settings.headers } }),
  };
}

async function taken<T>(exporter: OTLPExporterBase<T>, data: T): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  try {
    exporter.export(data, ({ code, error }) =>
      code === 0 ? resolve() : reject(error ?? new Error("it was not accepted")),
    );
    await promise;
  } finally {
    await exporter.shutdown();
  }
}

type OtlpSignal = "traces" | "metrics";

const methods: Readonly<Record<OtlpSignal, string>> = {
  traces: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
  metrics: "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
};
const usualEndpoint = "http://localhost:4317";
const fileLimitBytes = 1024 * 1024;
const asItIs = (message: Buffer): Buffer => message;

async function exportByGrpc(
  signal: OtlpSignal,
  body: Uint8Array,
  { variables, timeoutMs }: OtlpReceiver,
): Promise<void> {
  const variable = (name: string): string | undefined => otlpVariable(variables, signal, name);
  const endpoint = variable("ENDPOINT") ?? usualEndpoint;
  const [, scheme, address] = /^(?:(https?):\/\/)?([^/]+)/.exec(endpoint) ?? [];
  if (address === undefined) throw new ExpectedError(`the OTLP endpoint is ${endpoint}; give scheme, host and port`);
  const isPlain = scheme === "http" || (scheme === undefined && variable("INSECURE") === "true");
  const client = new Client(address, isPlain ? credentials.createInsecure() : await secured(variable));
  try {
    const metadata = new Metadata();
    for (const [name, value] of headersIn(variable("HEADERS") ?? "")) metadata.set(name, value);
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const options = { deadline: realClock.wall() + timeoutMs };
    client.makeUnaryRequest(methods[signal], asItIs, asItIs, Buffer.from(body), metadata, options, (error) =>
      error ? reject(error) : resolve(),
    );
    await promise;
  } finally {
    client.close();
  }
}

async function secured(variable: (name: string) => string | undefined): Promise<ChannelCredentials> {
  const [ca, key, cert] = await Promise.all(
    ["CERTIFICATE", "CLIENT_KEY", "CLIENT_CERTIFICATE"].map((name) => fileOf(name, variable(name))),
  );
  return credentials.createSsl(ca, key, cert);
}

async function fileOf(name: string, path: string | undefined): Promise<Buffer | null> {
  if (path === undefined) return null;
  // Not about a run: the start of an error message.
  return readWhole(path, fileLimitBytes).catch(asBadFile(`the variable OTEL_EXPORTER_OTLP_${name} is ${path}, which`));
}

/** `name=value,name=value`, percent-encoded. */
function headersIn(text: string): [name: string, value: string][] {
  return text.split(",").flatMap((pair) => {
    const at = pair.indexOf("=");
    return at < 1
      ? []
      : [[pair.slice(0, at).trim().toLowerCase(), decodeURIComponent(pair.slice(at + 1).trim())] as [string, string]];
  });
}
