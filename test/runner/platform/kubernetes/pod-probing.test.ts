import assert from "node:assert/strict";
import { createServer } from "node:http";
import { Readable } from "node:stream";
import { DeadlineExceeded, realClock } from "../../../../runner/core/clock.ts";
import { refusal, silence } from "../../../../runner/platform/kubernetes/failure.ts";
import { healthChecksOf } from "../../../../runner/platform/kubernetes/objects.ts";
import { connectPods } from "../../../../runner/platform/kubernetes/pod-probing.ts";
import { listen, stop } from "../../loopback.ts";
import { simulatedClock } from "../../simulated-clock.ts";

const call = { verb: "get", resource: "pods/proxy" };
const unavailable = (why: string) =>
  refusal(
    503,
    JSON.stringify({
      kind: "Status",
      status: "Failure",
      message: `error trying to reach service: ${why}`,
      reason: "ServiceUnavailable",
      code: 503,
    }),
    call,
    "c",
  );

/** A client whose API server gives this answer. */
function behind(answer: () => Promise<AsyncIterable<Uint8Array>>, clock = realClock) {
  return connectPods({
    clock,
    userAgent: "firedrill/0",
    kubernetes: async () => ({
      connection: { stream: answer, request: () => Promise.reject(new Error("nothing is asked")) },
    }),
  });
}

const pod = { namespace: "shop", name: "web-1", address: "127.0.0.1", healthChecks: [{ port: 1, timeoutMs: 300 }] };

describe("a pod's health check", () => {
  it("passes when the kubelet's would, and is silent when the pod refuses, fails or hangs", async () => {
    const server = createServer((request, response) => {
      if (request.url !== "/hangs") response.writeHead(Number(request.url!.slice(1))).end(request.headers.host);
    });
    const port = await listen(server);
    const client = behind(() => Promise.reject(new Error("nothing is asked")));
    const ask = (path?: string) =>
      client.ask(
        {
          ...pod,
          healthChecks: [
            {
              port,
              timeoutMs: path === "/hangs" ? 300 : 20_000,
              ...(path !== undefined && { http: { isTls: false, path, host: "web.shop" } }),
            },
          ],
        },
        "direct",
      );
    assert.deepEqual(await Promise.all([ask(), ask("/200"), ask("/302"), ask("/503"), ask("/hangs")]), [
      "answers",
      "answers",
      "answers",
      "silent",
      "late",
    ]);
    const healthChecks = ["/200", "/503"].map((path) => ({ port, timeoutMs: 20_000, http: { isTls: false, path } }));
    assert.equal(await client.ask({ ...pod, healthChecks }, "direct"), "silent", "one container fails");
    await stop(server);
    assert.equal(await ask(), "silent");
  });

  for (const [what, answerMs, expected] of [
    ["waits for an earlier one of the same pod", 20, [0, 0, 20, 40]],
    ["waits only briefly for one that hangs", 5_000, [0, 0, 250, 250]],
  ] as const)
    it(`through the API server ${what}`, async () => {
      const clock = simulatedClock(0);
      const sentMs: number[] = [];
      const client = behind(async () => {
        sentMs.push(clock.now());
        await clock.sleep(answerMs);
        return Readable.from([]);
      }, clock);
      await clock.until(Promise.all([pod, pod, pod, { ...pod, name: "web-2" }].map((one) => client.ask(one, "proxy"))));
      assert.deepEqual(sentMs, expected);
    });

  for (const [what, error, ofHttp, ofOther] of [
    ["refuses", unavailable("dial tcp 127.0.0.1:1: connect: connection refused"), "silent", "silent"],
    ["resets", unavailable("read tcp 10.0.0.2:4711->127.0.0.1:1: read: connection reset by peer"), "silent", "answers"],
    ["hangs up", unavailable("EOF"), "silent", "answers"],
    ...[
      "No agent available",
      "dial unix /etc/kubernetes/konnectivity-server.socket: connect: connection refused",
      "dial tcp 10.0.0.2:8131: connect: connection refused",
      "rpc error: code = Unavailable desc = error reading from server: EOF",
      "proxy error from 127.0.0.1:6443 while dialing 127.0.0.1:1, code 502: 502 Bad Gateway",
    ].map((why) => [`is not blamed for its tunnel: ${why}`, unavailable(why), "unsure", "unsure"] as const),
    [
      "speaks something else",
      unavailable('net/http: HTTP/1.x transport connection broken: malformed HTTP response "SSH-2.0-x"'),
      "silent",
      "answers",
    ],
    ["says itself that it is not well", refusal(503, "warming up", call, "c"), "silent", "answers"],
    ["says nothing in time", silence(new DeadlineExceeded("Kubernetes", 300), call, "https://api"), "late", "late"],
    [
      "can't be reached, as the API server has failed",
      refusal(
        504,
        JSON.stringify({ kind: "Status", reason: "Timeout", message: "etcdserver: request timed out" }),
        call,
        "c",
      ),
      "unsure",
      "unsure",
    ],
    [
      "can't be asked for, as the API server is gone",
      silence(Object.assign(new Error("x"), { code: "ECONNREFUSED" }), call, "https://api"),
      "unsure",
      "unsure",
    ],
  ] as const) {
    it(`through the API server ${what}`, async () => {
      const client = behind(() => Promise.reject(error));
      assert.equal(
        await client.ask(
          { ...pod, healthChecks: [{ ...pod.healthChecks[0]!, http: { isTls: false, path: "/" } }] },
          "proxy",
        ),
        ofHttp,
      );
      assert.equal(await client.ask(pod, "proxy"), ofOther);
    });
  }
});

describe("how a pod is checked", () => {
  const ports = [
    { containerPort: 53, protocol: "UDP" },
    { containerPort: 8080, name: "http" },
  ];
  const ofContainer = (readinessProbe?: object) =>
    healthChecksOf({ containers: [{ name: "app", ports, ...(readinessProbe && { readinessProbe }) }] });
  for (const [check, expected] of [
    [
      {
        httpGet: {
          port: "http",
          scheme: "HTTPS",
          httpHeaders: [
            { name: "Host", value: "a.example" },
            { name: "Authorization", value: "secret" },
          ],
        },
        timeoutSeconds: 3,
      },
      { port: 8080, http: { isTls: true, path: "/", host: "a.example" }, timeoutMs: 3_000 },
    ],
    [{ tcpSocket: { port: 9000 } }, { port: 9000, timeoutMs: 1_000 }],
    [{ grpc: { port: 9001 } }, { port: 9001, timeoutMs: 1_000 }],
    [{ exec: { command: ["true"] } }, { port: 8080, timeoutMs: 1_000 }],
    [undefined, { port: 8080, timeoutMs: 1_000 }],
  ] as const) {
    it(`follows ${check ? Object.keys(check)[0] : "its first TCP port"}`, () => {
      assert.deepEqual(ofContainer(check), [{ container: "app", ...expected }]);
      assert.equal(ofContainer(check), ofContainer(check), "equal ones are one");
    });
  }

  it("is unknown if it declares no port", () =>
    assert.equal(healthChecksOf({ containers: [{ name: "app" }] }), undefined));

  it("is no TCP connect where a mesh's proxy would accept it", () => {
    const containers = [{ name: "app", ports }];
    assert.ok(healthChecksOf({ containers }));
    assert.equal(healthChecksOf({ containers: [...containers, { name: "linkerd-proxy" }] }), undefined);
    assert.equal(
      healthChecksOf({ containers }, { annotations: { "ambient.istio.io/redirection": "enabled" } }),
      undefined,
    );
  });
});
