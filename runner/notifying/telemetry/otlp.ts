import { context, SpanStatusCode, trace, type HrTime, type Tracer } from "@opentelemetry/api";
import {
  detectResources,
  resourceAttributesEnvDetector,
  resourceFromAttributes,
  serviceNameEnvDetector,
} from "@opentelemetry/resources";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { TracerProvider, type ReadableSpan, type SpanProcessor } from "@opentelemetry/sdk-trace";
import { sendMetrics, sendSpans, type OtlpReceiver } from "./otlp-send.ts";
import type { Figure, SpanOf } from "./telemetry-data.ts";

interface OtlpInput {
  readonly trace: SpanOf;
  readonly figures: readonly Figure[];
  readonly version: string;
  readonly environment: string;
  /** Applies to each of the two requests, retries included. */
  readonly receiver: OtlpReceiver;
}

/**
 * The standard variables add to our resource attributes. Registers nothing globally, and leaves nothing running. Throws
 * the first error if either export fails.
 */
export async function sendOtlp({ trace: root, figures, receiver, version, environment }: OtlpInput): Promise<void> {
  const own = resourceFromAttributes({
    "service.name": "firedrill",
    "service.version": version,
    "deployment.environment.name": environment,
  });
  const resource = own.merge(detectResources({ detectors: [resourceAttributesEnvDetector, serviceNameEnvDetector] }));
  const kept = new KeptSpans();
  const tracer = new TracerProvider({ resource, spanProcessors: [kept] }).getTracer("firedrill", version);
  record(tracer, root);

  const reader = new OnceRead();
  const meter = new MeterProvider({ resource, readers: [reader] }).getMeter("firedrill", version);
  for (const { name, of, unit, kind, points } of figures) {
    const options = { description: of, unit };
    if (kind === "counter")
      points.forEach(({ value, attributes }) => meter.createCounter(name, options).add(value, attributes));
    else points.forEach(({ value, attributes }) => meter.createGauge(name, options).record(value, attributes));
  }
  const { resourceMetrics } = await reader.collect();

  await Promise.all([sendSpans(kept.spans, receiver), sendMetrics(resourceMetrics, receiver)]);
}

function record(
  tracer: Tracer,
  { name, fromMs, toMs, attributes, events, failed, children }: SpanOf,
  parent = context.active(),
): void {
  const span = tracer.startSpan(name, { startTime: hrTime(fromMs), attributes }, parent);
  for (const event of events) span.addEvent(event.name, event.attributes, hrTime(event.atMs));
  if (failed !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: failed });
  const within = trace.setSpan(parent, span);
  for (const child of children) record(tracer, child, within);
  span.end(hrTime(Math.max(fromMs, toMs)));
}

/** The SDK would take a plain number from before this process started for a monotonic time. */
function hrTime(epochMs: number): HrTime {
  const seconds = Math.floor(epochMs / 1_000);
  return [seconds, Math.round((epochMs - seconds * 1_000) * 1e6)];
}

class KeptSpans implements SpanProcessor {
  readonly spans: ReadableSpan[] = [];
  onStart(): void {}
  onEnd(span: ReadableSpan): void {
    this.spans.push(span);
  }
  async forceFlush(): Promise<void> {}
  async shutdown(): Promise<void> {}
}

class OnceRead extends MetricReader {
  protected override async onForceFlush(): Promise<void> {}
  protected override async onShutdown(): Promise<void> {}
}
