import assert from "node:assert/strict";
import { countChanges, type Change } from "../../../../runner/platform/changes.ts";
import { mayWe } from "../../../../runner/platform/kubernetes/api.ts";
import { clientOn, type KubernetesClient } from "../../../../runner/platform/kubernetes/client.ts";
import {
  connectTo,
  failure,
  listPods,
  startKubernetesServer,
  type Asked,
  type KubernetesServer,
  type Said,
} from "./server.ts";

describe("the Kubernetes client", () => {
  let server: KubernetesServer;
  let client: KubernetesClient;
  const told: Change[] = [];
  let answer: (asked: Asked) => Said | Promise<Said>;

  before(async () => {
    server = await startKubernetesServer((asked) => answer(asked));
    client = clientOn(await connectTo(server.kubeconfig, "lab", (change) => told.push(change)));
  });
  beforeEach(() => {
    server.asked.length = 0;
    told.length = 0;
    answer = () => ({ status: 200, body: { kind: "Pod" } });
  });
  after(async () => {
    await client.close();
    await server.close();
  });

  const pod = { namespace: "shop", name: "web-1", uid: "u-1" };
  const firstPage = {
    status: 200,
    body: { metadata: { continue: "2" }, items: [{ metadata: { name: "n-1", uid: "u" } }] },
  };

  it("uses the environment's context, not the current one, and identifies itself", async () => {
    answer = () => ({ status: 200, body: { metadata: { name: "kube-system", uid: "cluster-1" } } });
    assert.equal(await client.clusterUid(), "cluster-1");
    assert.deepEqual(server.asked[0], {
      method: "GET",
      path: "/api/v1/namespaces/kube-system",
      agent: "firedrill/1.2.3 run/r1",
      token: "Bearer secret-token",
      contentType: "",
      auditId: "",
      body: undefined,
    });
  });

  describe("records each call that changes something", () => {
    const inShort = () =>
      told.map(({ service, action, target, outcome }) => [service, action, target, outcome].join(" | "));

    it("under the audit id that it sent, but no reads", async () => {
      await client.podUid(pod);
      await client.deletePod(pod);
      await client.evictPod(pod);
      await client.create({ base: "/api/v1", name: "pods" }, "shop", {});
      assert.deepEqual(inShort(), [
        "kubernetes | delete pods | shop/web-1 | done",
        "kubernetes | create pods/eviction | shop/web-1 | done",
        "kubernetes | create pods | shop | done",
      ]);
      assert.deepEqual(
        told.map(({ requestId }) => requestId),
        server.asked.slice(1).map(({ auditId }) => auditId),
      );
      assert.match(told[0]!.requestId!, /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/);
      assert.equal(new Set(told.map(({ requestId }) => requestId)).size, 3);
      assert.equal(server.asked[0]!.auditId, "");
    });

    it("under the response's id, if a proxy changed it", async () => {
      answer = () => (response) => response.writeHead(200, { "audit-id": "another" }).end('{"kind":"Pod"}');
      await client.deletePod(pod);
      assert.equal(told[0]!.requestId, "another");
    });

    it("with the reason when it was refused", async () => {
      answer = () =>
        failure(429, "TooManyRequests", "Cannot evict pod", {
          causes: [{ reason: "DisruptionBudget", message: "no" }],
        });
      await assert.rejects(client.evictPod(pod));
      assert.deepEqual(inShort(), ["kubernetes | create pods/eviction | shop/web-1 | 429 DisruptionBudget"]);
    });

    it("even without an answer, as it may have been applied", async () => {
      answer = () => undefined;
      await assert.rejects(client.deletePod(pod, { deadlineMs: 100 }));
      assert.deepEqual(inShort(), ["kubernetes | delete pods | shop/web-1 | no answer"]);
      assert.equal(told[0]!.requestId, server.asked[0]!.auditId);
    });

    it("and counts it for an undo, unless it was rejected", async () => {
      const counter = { changes: 0 };
      const counted = async (call: () => Promise<unknown>, said?: Said): Promise<number> => {
        if (said) answer = () => said;
        await Promise.allSettled([countChanges(counter, call)]);
        return counter.changes;
      };
      const remove = () => client.deletePod(pod);
      assert.deepEqual([await counted(() => client.podUid(pod)), await counted(remove)], [0, 1]);
      assert.equal(await counted(remove, failure(429, "TooManyRequests", "later")), 1);
      assert.equal(await counted(remove, failure(504, "Timeout", "it may still be applied")), 2);
    });

    it("including execs, whose answer comes from the kubelet without an id", async () => {
      answer = () => ({ status: 403, body: "" });
      await assert.rejects(client.exec({ namespace: "shop", pod: "web-1", container: "app", command: ["true"] }));
      assert.deepEqual(inShort(), ["kubernetes | create pods/exec | shop/web-1 | 403"]);
      assert.deepEqual(
        [server.asked[0]!.agent, server.asked[0]!.token],
        ["firedrill/1.2.3 run/r1", "Bearer secret-token"],
      );
      assert.equal(told[0]!.requestId, server.asked[0]!.auditId);
    });

    it("but no access reviews, and no writes of probes", async () => {
      answer = () => ({ status: 201, body: { status: { allowed: true } } });
      await mayWe({ apiGroup: "", resource: "pods", verb: "delete", namespace: "shop" }, client.connection);
      await client.connection.request({
        verb: "patch",
        resource: "leases",
        method: "PATCH",
        path: "/x",
        body: {},
        isProbing: true,
      });
      assert.deepEqual(told, []);
    });
  });

  it("cancels pending requests when closed, which is not a defect", async () => {
    answer = () => undefined;
    const connection = await connectTo(server.kubeconfig);
    const asked = [1, 2].map(() => connection.request(listPods));
    while (server.asked.length < 2) await new Promise((resolve) => setImmediate(resolve));
    const ended = Promise.all(asked.map((one) => assert.rejects(one, { name: "ExpectedError", exitCode: 4 })));
    await connection.close();
    await ended;
    await assert.rejects(connection.request(listPods), {
      name: "ExpectedError",
      exitCode: 4,
    });
  });

  it("reuses its connections", async () => {
    answer = () => ({ status: 200, body: { metadata: { uid: "u" } } });
    await client.clusterUid();
    const before = server.connections.count;
    for (let n = 0; n < 5; n += 1) await client.clusterUid();
    assert.ok(
      server.connections.count <= before + 1,
      `${server.connections.count - before} new connections for five calls`,
    );
  });

  it("puts a deletion's grace and precondition in the body, as the server then ignores the query", async () => {
    await client.deletePod(pod, { graceSeconds: 0 });
    const [asked] = server.asked;
    assert.deepEqual([asked!.method, asked!.path], ["DELETE", "/api/v1/namespaces/shop/pods/web-1"]);
    assert.deepEqual(asked!.body, {
      apiVersion: "v1",
      kind: "DeleteOptions",
      preconditions: { uid: "u-1" },
      gracePeriodSeconds: 0,
    });
  });

  it("resizes one container of exactly that pod with a strategic patch, leaving the others alone", async () => {
    answer = () => ({ status: 200, body: { kind: "Pod", metadata: { generation: 2 } } });
    assert.equal(
      (await client.resizePod({ ...pod, resourceVersion: "7" }, "app", { limit: "100m", request: "50m" })).metadata
        ?.generation,
      2,
    );
    await client.resizePod(pod, "app", { limit: "100m" }, { dryRun: true });
    const [asked, tried] = server.asked;
    assert.deepEqual(
      [asked!.method, asked!.path, asked!.contentType],
      ["PATCH", "/api/v1/namespaces/shop/pods/web-1/resize", "application/strategic-merge-patch+json"],
    );
    assert.deepEqual(asked!.body, {
      metadata: { uid: "u-1", resourceVersion: "7" },
      spec: { containers: [{ name: "app", resources: { limits: { cpu: "100m" }, requests: { cpu: "50m" } } }] },
    });
    assert.equal(tried!.path, "/api/v1/namespaces/shop/pods/web-1/resize?dryRun=All");
    assert.deepEqual(tried!.body, {
      metadata: { uid: "u-1" },
      spec: { containers: [{ name: "app", resources: { limits: { cpu: "100m" } } }] },
    });
    assert.deepEqual(
      told.map(({ action }) => action),
      ["patch pods/resize"],
      "a dry run changes nothing",
    );
  });

  it("lists page by page, and starts over when the continue token expires", async () => {
    let expired = false;
    answer = ({ path }) => {
      const asked = new URL(path, "http://x").searchParams;
      assert.equal(asked.get("limit"), "500");
      const page = Number(asked.get("continue") ?? 0);
      if (page === 1 && !expired) {
        expired = true;
        return failure(410, "Expired", "The provided continue parameter is too old");
      }
      const items = [{ metadata: { name: `n-${page}`, uid: `u-${page}` } }];
      return {
        status: 200,
        body: { metadata: { resourceVersion: "7", ...(page < 2 ? { continue: String(page + 1) } : {}) }, items },
      };
    };
    assert.deepEqual(
      (await client.nodes()).map(({ name }) => name),
      ["n-0", "n-1", "n-2"],
    );
    assert.equal(server.asked.length, 5);
  });

  it("gives up on a list whose token keeps expiring, without calling it bad input", async () => {
    answer = ({ path }) =>
      path.includes("continue=") ? failure(410, "Expired", "The provided continue parameter is too old") : firstPage;
    await assert.rejects(client.nodes(), {
      exitCode: 4,
      message: /list nodes: The provided continue parameter is too old \(410\)/,
    });
  });

  it("requests the next page while one is still arriving, and keeps their order", async () => {
    const rest = Promise.withResolvers<void>();
    answer = ({ path }) => {
      const second = path.includes("continue=2");
      if (second) rest.resolve();
      return (response) => {
        response.writeHead(200, { "content-type": "application/json" });
        const [metadata, name] = second
          ? ['{"resourceVersion":"7"}', "n-2"]
          : ['{"resourceVersion":"7","continue":"2"}', "n-1"];
        response.write(`{"kind":"NodeList","metadata":${metadata},"items":[`);
        const end = (): unknown => response.end(`{"metadata":{"name":"${name}","uid":"u"}}]}`);
        rest.promise.then(end, end);
      };
    };
    assert.deepEqual(
      (await client.nodes()).map(({ name }) => name),
      ["n-1", "n-2"],
    );
  });

  it("reports an error on any page", async () => {
    answer = ({ path }) => (path.includes("continue=2") ? failure(403, "Forbidden", "not you") : firstPage);
    await assert.rejects(client.nodes(), /not you/);
  });

  const notAnswers: [string, string][] = [
    ["a page of a proxy", "<html>Back soon</html>"],
    ["nothing", ""],
    ["half an answer", '{"kind":"NodeList","metadata":{},"items":[{"metadata":{"name":"n-1"}},'],
    ["something without a kind", "{}"],
    ["a list", "[]"],
    ["null", "null"],
  ];
  for (const [name, body] of notAnswers) {
    it(`doesn't mistake ${name} for an empty list`, async () => {
      answer = () => ({ status: 200, body });
      await assert.rejects(client.nodes(), {
        exitCode: 4,
        message: /list nodes: the response from http:.* is not from the API/,
      });
      await assert.rejects(client.clusterUid(), { exitCode: 4, message: /is not from the API/ });
    });
  }

  it("reads null as an empty list", async () => {
    answer = () => ({ status: 200, body: { metadata: {}, items: null } });
    assert.deepEqual(await client.namespaces(), []);
  });

  it("streams an answer line by line until its signal aborts", async () => {
    answer = () => (response) => {
      response.writeHead(200, { "content-type": "application/json" });
      response.write('{"type":"ADDED"}\n');
    };
    const stop = new AbortController();
    const stream = await client.connection.stream(
      { verb: "watch", resource: "pods", path: "/api/v1/pods", query: { watch: true } },
      { signal: stop.signal },
    );
    const seen: string[] = [];
    await assert.rejects(async () => {
      for await (const bytes of stream) {
        seen.push(Buffer.from(bytes).toString());
        stop.abort(new Error("enough"));
      }
    }, /enough/);
    assert.deepEqual(seen, ['{"type":"ADDED"}\n']);
  });
});
