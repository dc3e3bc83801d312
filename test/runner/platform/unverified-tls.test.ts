import assert from "node:assert/strict";
import { Refused } from "../../../runner/core/index.ts";
import { requireVerifiedTls } from "../../../runner/planning/verified-tls.ts";
import { sampleAws } from "../sample-platform.ts";
import { worldOf } from "./worlds.ts";
import { writeKubeconfig } from "./kubernetes/server.ts";

// No server is behind any of these addresses: only files and variables are read.
describe("unverified TLS", () => {
  const secure = { etcd: { endpoints: ["https://peer-1.example.com:2379"], clusterId: "cafe" } };
  const look = async (more: object, variables: Record<string, string> = {}) => {
    const world = worldOf({ name: "staging", aws: sampleAws, ...secure, ...more }, { variables });
    try {
      return (await requireVerifiedTls(world, variables)).map(({ says }) => says);
    } finally {
      await world.close();
    }
  };
  const cluster = (says: object) => ({ kubernetes: { kubeconfig: writeKubeconfig(says), context: "c" } });
  const skip = { "insecure-skip-tls-verify": true };
  const webhook = (url: string) => ({ notify: { webhooks: { ops: { url, secret: "sixteen-characters" } } } });

  const found: [what: string, environment: object, says: RegExp, variables?: Record<string, string>][] = [
    [
      "a kubeconfig that skips it",
      cluster({ server: "https://api.example.com:6443", ...skip }),
      /^the kubeconfig of context c says insecure-skip-tls-verify: true$/,
    ],
    [
      "a tunnel on this machine, whose other end may be anybody",
      cluster({ server: "https://127.0.0.1:6443", ...skip }),
      /insecure-skip-tls-verify/,
    ],
    [
      "a Kubernetes without TLS",
      cluster({ server: "http://api.example.com", ...skip }),
      /leads to http:\/\/api\.example\.com, without TLS$/,
    ],
    [
      "the local port of another machine, behind a proxy",
      cluster({ server: "http://localhost:8001", "proxy-url": "http://bastion.example.com:3128", ...skip }),
      /leads to http:\/\/localhost:8001, without TLS$/,
    ],
    [
      "NATS without TLS",
      { events: { nats: { servers: "a.example.com:4222,b.example.com:4222" } } },
      /^events\.nats\.servers is a\.example\.com:4222 and 1 more, without TLS$/,
    ],
    [
      "Kafka without TLS",
      { events: { kafka: { brokers: ["localhost:9092", "[2001:db8::1]:9092"] } } },
      /^events\.kafka\.brokers is \[2001:db8::1\]:9092, without TLS$/,
    ],
    [
      "an etcd without TLS",
      { etcd: { ...secure.etcd, endpoints: ["http://a.example.com:2379", "http://b.example.com:2379"] } },
      /^etcd\.endpoints is http:\/\/a\.example\.com:2379 and 1 more, without TLS$/,
    ],
    [
      "an endpoint of AWS",
      { aws: { ...sampleAws, endpoint: "http://aws.example.com" } },
      /^aws\.endpoint is http:\/\/aws\.example\.com, without TLS$/,
    ],
    [
      "an endpoint of AWS in a variable",
      {},
      /^the variable AWS_ENDPOINT_URL_EC2 is http:\/\/aws\.example\.com, without TLS$/,
      { AWS_ENDPOINT_URL_EC2: "http://aws.example.com" },
    ],
    ["a Prometheus", { prometheus: { url: "http://prometheus.example.com:9090" } }, /^prometheus\.url is /],
    [
      "a webhook",
      webhook("http://ops.example.com/hook"),
      /^notify\.webhooks\.ops\.url is http:\/\/ops\.example\.com, without TLS$/,
    ],
    [
      "a receiver of traces",
      { opentelemetry: { endpoint: "http://otel.example.com:4318" } },
      /^opentelemetry\.endpoint is /,
    ],
    [
      "a receiver of traces in a variable",
      {},
      /^the variable OTEL_EXPORTER_OTLP_ENDPOINT is /,
      { OTEL_EXPORTER_OTLP_ENDPOINT: "http://otel.example.com:4318" },
    ],
    [
      "a receiver by gRPC that is said to be insecure",
      {},
      /^the variable OTEL_EXPORTER_OTLP_ENDPOINT is /,
      { OTEL_EXPORTER_OTLP_ENDPOINT: "otel.example.com:4317", OTEL_EXPORTER_OTLP_INSECURE: "true" },
    ],
    [
      "a Node that verifies nothing",
      {},
      /^the variable NODE_TLS_REJECT_UNAUTHORIZED is 0/,
      { NODE_TLS_REJECT_UNAUTHORIZED: "0" },
    ],
  ];
  for (const [what, environment, says, variables] of found) {
    it(`is reported, and refused in a protected environment: ${what}`, async () => {
      const told = await look(environment, variables);
      assert.equal(told.length, 1, told.join("\n"));
      assert.match(told[0]!, says);
      await assert.rejects(
        look({ ...environment, protected: true }, variables),
        (error) =>
          error instanceof Refused &&
          error.message.startsWith(`refused: environment staging is protected, and ${told[0]}; `),
      );
    });
  }

  const fine: [what: string, environment: object, variables?: Record<string, string>][] = [
    [
      "a certificate for another name that is written down",
      cluster({ server: "https://10.0.0.1:6443", "tls-server-name": "api.example.com" }),
    ],
    ["kubectl proxy", cluster({ server: "http://127.0.0.1:8001", ...skip })],
    [
      "receivers on this machine",
      {
        ...webhook("http://[::1]:8080/"),
        prometheus: { url: "http://localhost:9090" },
        opentelemetry: { endpoint: "http://127.0.0.1:4318" },
      },
    ],
    ["brokers with TLS", { events: { kafka: { brokers: ["a.example.com:9093"], tls: {} } } }],
    ["brokers on this machine", { events: { nats: { servers: ["127.0.0.1:4222", "[::1]:4222"] } } }],
    ["a tag that is called url", { optIn: { tags: { url: "http://shop.example.com" } } }],
    ["a lab", { enter: { pid: 1, startTime: 1 }, aws: { ...sampleAws, endpoint: "http://10.200.0.3" } }],
    [
      "a variable that an address in the file goes before",
      { opentelemetry: { endpoint: "https://otel.example.com" } },
      { OTEL_EXPORTER_OTLP_ENDPOINT: "http://otel.example.com:4318" },
    ],
  ];
  for (const [what, environment, variables] of fine) {
    it(`is not ${what}, in a protected environment either`, async () => {
      assert.deepEqual(await look({ ...environment, protected: true }, variables), []);
    });
  }
});
