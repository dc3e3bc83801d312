import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { Server as GrpcServer, ServerCredentials, type handleUnaryCall } from "@grpc/grpc-js";
import { createMask } from "../../../../runner/core/mask.ts";
import { exportTelemetry, type ExportOptions } from "../../../../runner/notifying/telemetry/export-run.ts";
import type { JudgedRun } from "../../../../runner/judging/judged-run.ts";
import { judge } from "../../../judged.ts";
import { answers, drill, instance, JournalBuilder } from "../../journal-builder.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { metricsIn, plain, spansIn, type SeenSpan } from "./otlp-definitions.ts";

interface Received {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

const by = (variables: NodeJS.ProcessEnv): ExportOptions => ({ variables, mask: createMask(), version: "1.2.3" });

const asItIs = (message: Buffer): Buffer => message;

/** A receiver of OTLP over HTTP. */
class Receiver {
  readonly received: Received[] = [];
  status = 200;
  readonly #server: Server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      this.received.push({ path: request.url!, headers: request.headers, body: Buffer.concat(chunks) });
      response.writeHead(this.status, { "content-type": "application/x-protobuf" }).end();
    });
  });
  async listen(): Promise<void> {
    this.#server.listen(0, "127.0.0.1");
    await once(this.#server, "listening");
  }
  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }
  body(path: string): Buffer {
    return this.received.find((one) => one.path === path)!.body;
  }
  async close(): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, "close");
  }
}

/** A fault that is undone by a call, and writes that are down for 400 ms. */
function sampleRun(verified = true): JudgedRun {
  const spec = drill({ slos: [{ name: "writes are back", probe: "writes", longestOutage: "100ms" }] });
  const builder = new JournalBuilder(spec)
    .observe("writes", [...answers(-5_000, 0), ...answers(0, 400, "b"), ...answers(400, 8_000)])
    .fault(0, "zone", [instance(3)], { subnet: "s" })
    .add(5_050, "change", {
      service: "ec2",
      action: "ReplaceNetworkAclAssociation",
      target: "s",
      requestId: "r",
      outcome: "done",
      from: 11_000,
      fault: "zone",
      during: "undo",
    })
    .add(5_100, "fault.undone", { fault: "zone", verified, said: "put back" });
  return judge(builder.end(6_000, 8_000).entries);
}

const originMs = Date.UTC(2026, 10, 23, 10, 21, 33, 0) + 6_000;
const nanos = (atMs: number): string => `${BigInt(originMs + atMs) * 1_000_000n}`;

describe("a run in OpenTelemetry", () => {
  let receiver: Receiver;
  beforeEach(async () => {
    receiver = new Receiver();
    await receiver.listen();
  });
  afterEach(() => receiver.close());
  const inFile = (headers: object = {}) => sampleEnvironment({ opentelemetry: { endpoint: receiver.url, headers } });

  it("is a trace with spans for the run, its phases, faults and undos, timed by the journal", async () => {
    assert.equal(await exportTelemetry(inFile({ "x-token": "a-token-of-ours" }), sampleRun(), by({})), "delivered");
    const { resource, spans } = spansIn(receiver.body("/v1/traces"));
    assert.equal(resource["service.name"], "firedrill");
    assert.equal(receiver.received[0]!.headers["content-type"], "application/x-protobuf");
    assert.equal(receiver.received[0]!.headers["x-token"], "a-token-of-ours");
    assert.equal(new Set(spans.map(({ traceId }) => traceId)).size, 1);
    const parentOf = ({ parentSpanId }: SeenSpan): string | undefined =>
      spans.find(({ spanId }) => spanId === parentSpanId)?.name;
    const root = "drill etcd-zone-plus-one";
    assert.deepEqual(
      Object.fromEntries(
        spans.map((span) => [span.name, [parentOf(span), span.startTimeUnixNano, span.endTimeUnixNano]]),
      ),
      {
        [root]: [undefined, nanos(-6_000), nanos(8_005)],
        "fault zone": [root, nanos(0), nanos(5_100)],
        "phase baseline": [root, nanos(-5_900), nanos(-10)],
        "phase done": [root, nanos(8_000), nanos(8_005)],
        "phase inject": [root, nanos(-10), nanos(6_000)],
        "phase recover": [root, nanos(6_000), nanos(8_000)],
        "undo zone": ["fault zone", nanos(5_000), nanos(5_100)],
      },
    );
    const fault = spans.find(({ name }) => name === "fault zone")!;
    assert.deepEqual(plain(fault.attributes)["firedrill.targets"], ["peer-3"]);
    assert.deepEqual(
      fault.events?.map(({ name, timeUnixNano }) => [name, timeUnixNano]),
      [["injected", nanos(8)]],
    );
  });

  it("has its verdicts as final events, and fails if one is broken", async () => {
    await exportTelemetry(inFile(), sampleRun(), by({}));
    const run = spansIn(receiver.body("/v1/traces")).spans.find(({ parentSpanId }) => !parentSpanId)!;
    assert.equal(run.status?.code, 2);
    assert.deepEqual(
      run.events!.map(({ name, timeUnixNano, attributes }) => [
        name,
        timeUnixNano,
        plain(attributes)["firedrill.slo"],
        plain(attributes)["firedrill.verdict"],
      ]),
      [["slo", nanos(8_005), "writes are back", "broken"]],
    );
    assert.equal(plain(run.attributes)["firedrill.exit_code"], 1);
  });

  it("shows a failed undo as a failed span", async () => {
    await exportTelemetry(inFile(), sampleRun(false), by({}));
    const { spans } = spansIn(receiver.body("/v1/traces"));
    assert.deepEqual(
      spans
        .filter(({ status }) => status?.code === 2)
        .map(({ name }) => name)
        .sort(),
      ["drill etcd-zone-plus-one", "fault zone", "undo zone"],
    );
  });

  it("includes the response to a fault", async () => {
    const respond = [{ id: "shift", kind: "zonal-shift", after: "zone", select: { zone: "any" } }];
    const journal = new JournalBuilder(drill({ respond }))
      .observe("writes", answers(-5_000, 8_000))
      .fault(0, "zone", [instance(3)])
      .add(1_000, "fault.intent", {
        fault: "shift",
        kind: "zonal-shift",
        says: "move traffic away",
        sum: "",
        targets: [],
        undo: {},
        respondsTo: "zone",
      })
      .add(1_100, "fault.injected", { fault: "shift" })
      .add(5_000, "fault.undone", { fault: "shift", verified: true, said: "it is back" });
    await exportTelemetry(inFile(), judge(journal.end(6_000, 8_000).entries), by({}));
    const { spans } = spansIn(receiver.body("/v1/traces"));
    const response = spans.find(({ name }) => name === "response shift")!;
    assert.deepEqual([response.startTimeUnixNano, response.endTimeUnixNano], [nanos(1_000), nanos(5_000)]);
    assert.ok(!spans.some(({ name }) => name === "fault shift"));
  });

  it("has its probes' results as metrics", async () => {
    await exportTelemetry(inFile(), sampleRun(), by({}));
    const metrics = metricsIn(receiver.body("/v1/metrics"));
    const { sum } = metrics.find(({ name }) => name === "firedrill.probe.answers")!;
    assert.ok(sum?.isMonotonic);
    const counts = Object.fromEntries(
      sum.dataPoints
        .filter(({ attributes }) => plain(attributes)["firedrill.probe"] === "writes")
        .map(({ asDouble, asInt, attributes }) => [plain(attributes)["firedrill.value"], asDouble ?? Number(asInt)]),
    );
    assert.deepEqual(counts, { good: 630, bad: 20, unknown: 0 });
    const longest = metrics
      .find(({ name }) => name === "firedrill.probe.outage")!
      .gauge!.dataPoints.find(({ attributes }) => plain(attributes)["firedrill.of"] === "longest")!;
    assert.ok(longest.asDouble! > 0.39 && longest.asDouble! < 0.45, `${longest.asDouble} s`);
    const verdicts = metrics.find(({ name }) => name === "firedrill.slo.verdict")!;
    assert.equal(plain(verdicts.gauge!.dataPoints[0]!.attributes)["firedrill.verdict"], "broken");
  });

  /** With these variables, which the SDK reads for itself. */
  const sentWith = async (variables: Record<string, string>): Promise<string | undefined> => {
    const before = Object.keys(variables).map((name) => [name, process.env[name]] as const);
    Object.assign(process.env, variables);
    try {
      return await exportTelemetry(sampleEnvironment(), sampleRun(), by(process.env));
    } finally {
      for (const [name, value] of before) {
        if (value === undefined) delete process.env[name];
        else process.env[name] = value;
      }
    }
  };

  it("takes its service name and attributes from the standard variables", async () => {
    await sentWith({
      OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url,
      OTEL_SERVICE_NAME: "drills",
      OTEL_RESOURCE_ATTRIBUTES: "team=platform%20one,service.name=other,deployment.environment.name=eu",
    });
    const { resource } = spansIn(receiver.body("/v1/traces"));
    assert.deepEqual(
      [resource["service.name"], resource["team"], resource["deployment.environment.name"]],
      ["drills", "platform one", "eu"],
    );
    assert.ok(resource["service.version"]);
  });

  it("is sent as JSON if the standard variable says so", async () => {
    assert.equal(
      await sentWith({ OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url, OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: "http/json" }),
      "delivered",
    );
    const types = Object.fromEntries(receiver.received.map(({ path, headers }) => [path, headers["content-type"]]));
    assert.deepEqual(types, { "/v1/traces": "application/json", "/v1/metrics": "application/x-protobuf" });
    const { resourceSpans } = JSON.parse(receiver.body("/v1/traces").toString()) as {
      resourceSpans: { scopeSpans: { spans: { name: string }[] }[] }[];
    };
    assert.ok(resourceSpans[0]!.scopeSpans[0]!.spans.some(({ name }) => name === "fault zone"));
  });

  it("is sent over gRPC if the standard variable says so", async () => {
    const received: Received[] = [];
    const answer = {
      requestStream: false,
      responseStream: false,
      requestSerialize: asItIs,
      requestDeserialize: asItIs,
      responseSerialize: asItIs,
      responseDeserialize: asItIs,
    };
    const paths = ["trace.v1.TraceService", "metrics.v1.MetricsService"].map(
      (service) => `/opentelemetry.proto.collector.${service}/Export`,
    );
    const server = new GrpcServer();
    server.addService(
      Object.fromEntries(paths.map((path) => [path, { ...answer, path }])),
      Object.fromEntries(paths.map((path) => [path, take(path)])),
    );
    function take(path: string): handleUnaryCall<Buffer, Buffer> {
      return ({ request, metadata }, respond) => {
        received.push({ path, headers: metadata.getMap() as IncomingHttpHeaders, body: request });
        respond(null, Buffer.alloc(0));
      };
    }
    const port = await new Promise<number>((resolve, reject) =>
      server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
        error ? reject(error) : resolve(bound),
      ),
    );
    try {
      const variables = {
        OTEL_EXPORTER_OTLP_PROTOCOL: "grpc",
        OTEL_EXPORTER_OTLP_HEADERS: "x-token=a%20token",
        OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
      };
      assert.equal(await sentWith(variables), "delivered");
      assert.deepEqual(received.map(({ path }) => path).toSorted(), paths.toSorted());
      assert.deepEqual(
        received.map(({ headers }) => headers["x-token"]),
        ["a token", "a token"],
      );
      const bodyOf = (path: string): Buffer => received.find((one) => one.path === path)!.body;
      assert.ok(spansIn(bodyOf(paths[0]!)).spans.some(({ name }) => name === "fault zone"));
      assert.ok(metricsIn(bodyOf(paths[1]!)).length > 0);
    } finally {
      server.forceShutdown();
    }
    assert.match(
      (await sentWith({
        OTEL_EXPORTER_OTLP_PROTOCOL: "grpc",
        OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
      }))!,
      /UNAVAILABLE/,
    );
  });

  it("goes to the standard variable's endpoint if the environment file has none", async () => {
    const name = "OTEL_EXPORTER_OTLP_ENDPOINT";
    process.env[name] = receiver.url;
    try {
      assert.equal(await exportTelemetry(sampleEnvironment(), sampleRun(), by(process.env)), "delivered");
      assert.deepEqual(receiver.received.map(({ path }) => path).sort(), ["/v1/metrics", "/v1/traces"]);
      assert.equal(
        await exportTelemetry(sampleEnvironment(), sampleRun(), by({ ...process.env, OTEL_SDK_DISABLED: "true" })),
        undefined,
      );
    } finally {
      delete process.env[name];
    }
  });

  it("only gives a message if it is rejected", async () => {
    receiver.status = 400;
    assert.match((await exportTelemetry(inFile(), sampleRun(), by({})))!, /\S/);
    assert.notEqual(await exportTelemetry(inFile(), sampleRun(), by({})), "delivered");
    assert.equal(await exportTelemetry(sampleEnvironment(), sampleRun(), by({})), undefined);
  });
});
