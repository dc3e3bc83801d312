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
import type { TelemetrySettings } from "../../environment/index.ts";
import { exportByGrpc, type OtlpSignal } from "./otlp-grpc.ts";

export interface OtlpReceiver {
  /** Of the environment file; left out, the standard variables say where to, and by which protocol. */
  readonly settings: TelemetrySettings | undefined;
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly timeoutMs: number;
}

/** @throws what the receiver or the connection said */
export async function sendSpans(spans: ReadableSpan[], receiver: OtlpReceiver): Promise<void> {
  const http = httpOptions("traces", receiver);
  switch (protocolOf("traces", receiver)) {
    case "grpc":
      return exportByGrpc(
        "traces",
        ProtobufTraceSerializer.serializeRequest(spans) ?? nothing,
        receiver.variables,
        receiver.timeoutMs,
      );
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

/** @throws what the receiver or the connection said */
export async function sendMetrics(metrics: ResourceMetrics, receiver: OtlpReceiver): Promise<void> {
  const http = httpOptions("metrics", receiver);
  switch (protocolOf("metrics", receiver)) {
    case "grpc":
      return exportByGrpc(
        "metrics",
        ProtobufMetricsSerializer.serializeRequest(metrics) ?? nothing,
        receiver.variables,
        receiver.timeoutMs,
      );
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

/** What the file names speaks protobuf over HTTP, as it says. */
function protocolOf(signal: OtlpSignal, { settings, variables }: OtlpReceiver): string {
  if (settings) return "http/protobuf";
  return (
    variables[`OTEL_EXPORTER_OTLP_${signal.toUpperCase()}_PROTOCOL`] ||
    variables["OTEL_EXPORTER_OTLP_PROTOCOL"] ||
    "http/protobuf"
  );
}

function httpOptions(signal: OtlpSignal, { settings, timeoutMs }: OtlpReceiver) {
  return {
    timeoutMillis: timeoutMs,
    keepAlive: false,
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
