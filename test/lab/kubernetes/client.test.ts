import { deepEqual, equal, rejects } from "node:assert/strict";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import {
  configMaps,
  ConnectionError,
  createClient,
  createWorkQueue,
  isAlreadyExists,
  isConflict,
  isGone,
  isNotFound,
  pods,
  startInformer,
  type Client,
  type WatchEvent,
} from "../../../lab/kubernetes/client/index.ts";
import type { ConfigMap, Pod } from "../../../lab/kubernetes/objects.ts";
import { eventually } from "../../eventually.ts";
import { listen } from "../../scratch.ts";
import { createFakeClient } from "./fake-client.ts";
import { certificate, key } from "./loopback-certificate.ts";

const named = (name: string, labels = {}): ConfigMap => ({ metadata: { name, namespace: "shop", labels } });
const quick = { minMs: 1, maxMs: 4 };

describe("the lab’s Kubernetes client", () => {
  let server: Server;
  let options: Parameters<typeof createClient>[0];
  let client: Client;
  let answer: (request: IncomingMessage, response: ServerResponse, body: string) => void;

  before(async () => {
    server = createServer({ key, cert: certificate }, (request, response) => {
      let body = "";
      request.on("data", (chunk) => (body += String(chunk)));
      request.on("end", () => answer(request, response, body));
    });
    options = { server: `https://127.0.0.1:${await listen(server)}`, token: "secret", ca: certificate };
    client = createClient(options);
  });
  after(() => {
    client.close();
    server.closeAllConnections();
    server.close();
  });
  const reply = (response: ServerResponse, status: number, body: unknown): void =>
    void response.writeHead(status).end(JSON.stringify(body));

  it("sends token, namespace and kind, and joins the pages of a list", async () => {
    const seen: string[] = [];
    answer = (request, response, body) => {
      seen.push(`${request.method} ${request.url} ${request.headers.authorization} ${body}`);
      const more = request.url?.includes("continue=") === false && request.method === "GET";
      const page = {
        metadata: { resourceVersion: "7", ...(more ? { continue: "next/1" } : {}) },
        items: [named(more ? "a" : "b")],
      };
      reply(response, 200, request.method === "GET" ? page : JSON.parse(body));
    };
    const list = await client.list(pods, { namespace: "shop", labelSelector: "app=web", limit: 1 });
    deepEqual([list.items.map(({ metadata }) => metadata.name), list.resourceVersion], [["a", "b"], "7"]);
    await client.create(configMaps, { metadata: { namespace: "shop", generateName: "c-" } });
    deepEqual(seen, [
      "GET /api/v1/namespaces/shop/pods?labelSelector=app%3Dweb&limit=1 Bearer secret ",
      "GET /api/v1/namespaces/shop/pods?labelSelector=app%3Dweb&limit=1&continue=next%2F1 Bearer secret ",
      'POST /api/v1/namespaces/shop/configmaps Bearer secret {"apiVersion":"v1","kind":"ConfigMap","metadata":{"namespace":"shop","generateName":"c-"}}',
    ]);
  });

  it("distinguishes the server's refusals, each in one line", async () => {
    const refusal = (code: number, reason: string) => (response: ServerResponse) =>
      reply(response, code, { kind: "Status", code, reason, message: `no: ${reason}` });
    const get = (): Promise<unknown> => client.get(pods, { namespace: "shop", name: "web" });
    for (const [code, reason, holds] of [
      [404, "NotFound", isNotFound],
      [409, "AlreadyExists", isAlreadyExists],
      [409, "Conflict", isConflict],
      [410, "Expired", isGone],
    ] as const) {
      answer = (_request, response) => refusal(code, reason)(response);
      await rejects(
        get,
        (error: Error) =>
          holds(error) && error.message === `GET /api/v1/namespaces/shop/pods/web: ${code} no: ${reason}`,
      );
    }
    answer = () => {};
    const impatient = createClient({ ...options, timeoutMs: 100 });
    await rejects(
      () => impatient.get(pods, { namespace: "shop", name: "web" }),
      (error: Error) => error instanceof ConnectionError && /no answer within 100 ms/.test(error.message),
    );
    impatient.close();
  });

  it("reads a watch line by line, however it is chunked, and fails when it breaks", async () => {
    const lines = ["ä", "b"].map((name) => `${JSON.stringify({ type: "ADDED", object: named(name) })}\n`).join("");
    answer = (_request, response) => {
      response.writeHead(200);
      const bytes = Buffer.from(`${lines}{"type":"ADD`);
      const cut = bytes.indexOf("ä") + 1;
      response.write(bytes.subarray(0, cut), () =>
        setTimeout(() => response.write(bytes.subarray(cut), () => response.destroy()), 5),
      );
    };
    const got: string[] = [];
    await rejects(async () => {
      for await (const { object } of client.watch(configMaps, {
        resourceVersion: "1",
        timeoutSeconds: 5,
        signal: AbortSignal.timeout(5000),
      }))
        got.push(object.metadata.name);
    }, ConnectionError);
    deepEqual(got, ["ä", "b"]);
  });

  it("throws the status of an ERROR event", async () => {
    answer = (_request, response) =>
      void response.end(
        '{"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired","message":"too old"}}\n',
      );
    const events: WatchEvent<Pod>[] = [];
    await rejects(async () => {
      for await (const event of client.watch(pods, {
        resourceVersion: "1",
        timeoutSeconds: 5,
        signal: AbortSignal.timeout(5000),
      }))
        events.push(event);
    }, isGone);
    equal(events.length, 0);
  });
});

describe("an informer", () => {
  const follow = (client: Client) => {
    const told: string[] = [];
    const informer = startInformer(client, configMaps, { backOff: quick });
    informer.on({
      added: ({ metadata }) => told.push(`+${metadata.name}`),
      changed: ({ metadata }, before) =>
        told.push(`~${metadata.name} ${before.metadata.labels?.v}→${metadata.labels?.v}`),
      deleted: ({ metadata }) => told.push(`-${metadata.name}`),
    });
    return { told, informer };
  };

  it("reports existing objects and changes, and resumes after a broken watch", async () => {
    const client = createFakeClient();
    await client.create(configMaps, named("a", { v: 1 }));
    const { told, informer } = follow(client);
    await informer.synced;
    client.cut();
    await client.patch(configMaps, { namespace: "shop", name: "a" }, "merge", { metadata: { labels: { v: 2 } } });
    await client.create(configMaps, named("b"));
    await client.delete(configMaps, { namespace: "shop", name: "a" });
    await eventually("four changes", () => told.length === 4);
    informer.close();
    deepEqual(told, ["+a", "~a 1→2", "+b", "-a"]);
    equal(client.requests.filter((request) => request.startsWith("LIST")).length, 1);
    deepEqual(
      [...informer.store.values()].map(({ metadata }) => metadata.name),
      ["b"],
    );
  });

  it("lists again when its position is too old, and reports what it missed", async () => {
    const client = createFakeClient();
    await client.create(configMaps, named("a"));
    await client.create(configMaps, named("b", { v: 1 }));
    const { told, informer } = follow(client);
    await informer.synced;
    client.cut();
    await client.delete(configMaps, { namespace: "shop", name: "a" });
    await client.patch(configMaps, { namespace: "shop", name: "b" }, "merge", { metadata: { labels: { v: 2 } } });
    await client.create(configMaps, named("c"));
    client.compact();
    await eventually("five changes", () => told.length === 5);
    informer.close();
    deepEqual(told.slice(0, 2), ["+a", "+b"]);
    deepEqual(told.slice(2).toSorted(), ["+c", "-a", "~b 1→2"]);
  });
});

describe("a work queue", () => {
  it("handles a repeated key once, and again if it was re-added meanwhile or failed", async () => {
    const done: string[] = [];
    const logged: string[] = [];
    const work = async (key: string): Promise<void> => {
      done.push(key);
      if (done.length === 1) add(key);
      if (done.length === 2) throw new Error("not now");
    };
    const add = createWorkQueue({ work, retryMs: 1, log: (line) => logged.push(line) });
    for (const key of ["a", "a", "b", "a"]) add(key);
    await eventually("four turns", () => done.length === 4);
    deepEqual([done, logged], [["a", "b", "a", "b"], ["b: Error: not now"]]);
  });
});
