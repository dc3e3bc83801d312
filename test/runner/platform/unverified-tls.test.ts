import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { realClock } from "../../../runner/core/clock.ts";
import { Refused } from "../../../runner/core/errors.ts";
import { createMask } from "../../../runner/core/mask.ts";
import { requireVerifiedTls } from "../../../runner/planning/prepare.ts";
import { connect } from "../../../runner/platform/clients.ts";
import { sampleEnvironment } from "../sample-platform.ts";

// No server is behind any of these addresses: only files and variables are read.
describe("unverified TLS", function () {
  // The Kubernetes library takes a while to load on a busy machine.
  this.timeout(30_000);
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "firedrill-tls-"));
  });
  after(() => rmSync(folder, { recursive: true }));

  const secure = { etcd: { endpoints: ["https://peer-1.example.com:2379"], clusterId: "cafe" } };
  const look = async (more: object, variables: Record<string, string> = {}) => {
    const world = connect(sampleEnvironment({ ...secure, ...more }), {
      version: "test",
      clock: realClock,
      mask: createMask(),
      variables,
    });
    try {
      return (await requireVerifiedTls(world, variables)).map(({ says }) => says);
    } finally {
      await world.close();
    }
  };
  const cluster = (says: object) => {
    const kubeconfig = join(folder, "kubeconfig");
    writeFileSync(
      kubeconfig,
      JSON.stringify({
        clusters: [{ name: "c", cluster: says }],
        contexts: [{ name: "staging", context: { cluster: "c" } }],
      }),
    );
    return { kubernetes: { kubeconfig, context: "staging" } };
  };
  const skip = { "insecure-skip-tls-verify": true };
  const webhook = (url: string) => ({ notify: { webhooks: { ops: { url, secret: "sixteen-characters" } } } });

  const found: [what: string, environment: () => object, says: RegExp, variables?: Record<string, string>][] = [
    [
      "a kubeconfig that skips it",
      () => cluster({ server: "https://api.example.com:6443", ...skip }),
      /^the kubeconfig of context staging says insecure-skip-tls-verify: true$/,
    ],
    [
      "a tunnel on this machine, whose other end may be anybody",
      () => cluster({ server: "https://127.0.0.1:6443", ...skip }),
      /insecure-skip-tls-verify/,
    ],
    [
      "a Kubernetes without TLS",
      () => cluster({ server: "http://api.example.com", ...skip }),
      /leads to http:\/\/api\.example\.com, without TLS$/,
    ],
    [
      "the local port of another machine, behind a proxy",
      () => cluster({ server: "http://localhost:8001", "proxy-url": "http://bastion.example.com:3128", ...skip }),
      /leads to http:\/\/localhost:8001, without TLS$/,
    ],
    [
      "an etcd without TLS",
      () => ({ etcd: { ...secure.etcd, endpoints: ["http://a.example.com:2379", "http://b.example.com:2379"] } }),
      /^etcd\.endpoints is http:\/\/a\.example\.com:2379 and 1 more, without TLS$/,
    ],
    [
      "an endpoint of AWS",
      () => ({ aws: { region: "eu-west-1", accountId: "123456789012", endpoint: "http://aws.example.com" } }),
      /^aws\.endpoint is http:\/\/aws\.example\.com, without TLS$/,
    ],
    [
      "an endpoint of AWS in a variable",
      () => ({}),
      /^the variable AWS_ENDPOINT_URL_EC2 is http:\/\/aws\.example\.com, without TLS$/,
      { AWS_ENDPOINT_URL_EC2: "http://aws.example.com" },
    ],
    ["a Prometheus", () => ({ prometheus: { url: "http://prometheus.example.com:9090" } }), /^prometheus\.url is /],
    [
      "a webhook",
      () => webhook("http://ops.example.com/hook"),
      /^notify\.webhooks\.ops\.url is http:\/\/ops\.example\.com, without TLS$/,
    ],
    [
      "a receiver of traces",
      () => ({ opentelemetry: { endpoint: "http://otel.example.com:4318" } }),
      /^opentelemetry\.endpoint is /,
    ],
    [
      "a receiver of traces in a variable",
      () => ({}),
      /^the variable OTEL_EXPORTER_OTLP_ENDPOINT is /,
      { OTEL_EXPORTER_OTLP_ENDPOINT: "http://otel.example.com:4318" },
    ],
    [
      "a receiver by gRPC that is said to be insecure",
      () => ({}),
      /^the variable OTEL_EXPORTER_OTLP_ENDPOINT is /,
      { OTEL_EXPORTER_OTLP_ENDPOINT: "otel.example.com:4317", OTEL_EXPORTER_OTLP_INSECURE: "true" },
    ],
    [
      "a Node that verifies nothing",
      () => ({}),
      /^the variable NODE_TLS_REJECT_UNAUTHORIZED is 0/,
      { NODE_TLS_REJECT_UNAUTHORIZED: "0" },
    ],
  ];
  for (const [what, environment, says, variables] of found) {
    it(`is told, and refused where the environment is protected: ${what}`, async () => {
      const told = await look(environment(), variables);
      assert.equal(told.length, 1, told.join("\n"));
      assert.match(told[0]!, says);
      await assert.rejects(
        look({ ...environment(), protected: true }, variables),
        (error) =>
          error instanceof Refused &&
          error.message.startsWith(`refused: environment staging is protected, and ${told[0]}; `),
      );
    });
  }

  const fine: [what: string, environment: () => object, variables?: Record<string, string>][] = [
    [
      "a certificate for another name that is written down",
      () => cluster({ server: "https://10.0.0.1:6443", "tls-server-name": "api.example.com" }),
    ],
    ["kubectl proxy", () => cluster({ server: "http://127.0.0.1:8001", ...skip })],
    [
      "receivers on this machine",
      () => ({
        ...webhook("http://[::1]:8080/"),
        prometheus: { url: "http://localhost:9090" },
        opentelemetry: { endpoint: "http://127.0.0.1:4318" },
      }),
    ],
    [
      "a lab",
      () => ({
        enter: { pid: 1, startTime: 1 },
        aws: { region: "eu-west-1", accountId: "123456789012", endpoint: "http://10.200.0.3" },
      }),
    ],
    [
      "a variable that an address in the file goes before",
      () => ({ opentelemetry: { endpoint: "https://otel.example.com" } }),
      { OTEL_EXPORTER_OTLP_ENDPOINT: "http://otel.example.com:4318" },
    ],
  ];
  for (const [what, environment, variables] of fine) {
    it(`is not ${what}, in a protected environment either`, async () => {
      assert.deepEqual(await look({ ...environment(), protected: true }, variables), []);
    });
  }
});
