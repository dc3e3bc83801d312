import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { put, tempFolder } from "../scratch.ts";
import { expectExit } from "./firedrill.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import { openNamespaces } from "../open-policy.ts";

describe("plan's lists of pods", function () {
  this.timeout("3m");
  let api: LocalApiServer;
  let proxy: Server;
  /** How many lists have covered the namespace `shop`. */
  let lists: number;

  beforeEach(async () => {
    api = await sharedApiServer();
    lists = 0;
    proxy = createServer(await api.issue("CN=proxy", ["127.0.0.1"]), (asked, response) => {
      const url = new URL(asked.url!, api.url);
      const { fieldSelector } = Object.fromEntries(url.searchParams);
      const covers =
        /v1(\/namespaces\/shop)?\/pods$/.test(url.pathname) && fieldSelector !== "metadata.namespace!=shop";
      if (covers) lists += 1;
      const forwarded = request(url, { method: asked.method, headers: asked.headers, ca: api.ca }, (answer) => {
        response.writeHead(answer.statusCode!, answer.headers).flushHeaders();
        answer.pipe(response);
      });
      asked.pipe(forwarded).on("error", () => response.destroy());
      response.on("close", () => forwarded.destroy());
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    await api.call("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
    await api.call("POST", "/api/v1/nodes", {
      metadata: { name: "n" },
      status: { conditions: [{ type: "Ready", status: "True" }] },
    });
    for (const name of ["web", "cart"]) await addPod("shop", name);
  });
  afterEach(() => proxy.close().closeAllConnections());

  async function addPod(namespace: string, name: string, annotations = {}): Promise<void> {
    const path = `/api/v1/namespaces/${namespace}/pods`;
    const ownerReferences = [{ apiVersion: "example.test/v1", kind: "Server", name, uid: name, controller: true }];
    const metadata = { name, annotations, labels: { app: name }, ownerReferences };
    await api.call("POST", path, { metadata, spec: { nodeName: "n", containers: [{ name, image: name }] } });
    const conditions = [{ type: "Ready", status: name === "web" ? "True" : "False" }];
    await api.call("PATCH", `${path}/${name}/status`, { status: { phase: "Running", conditions } });
  }

  async function plan(code: number) {
    const folder = tempFolder();
    const select = (app: string) => ({ namespace: "shop", labels: { app } });
    const drill = {
      name: "d",
      title: "A drill",
      why: "To count its lists.",
      probes: {
        all: { kind: "pods-ready", select: { namespace: "shop" } },
        web: { kind: "pods-ready", select: select("web") },
        cart: { kind: "pods-ready", select: select("c*") },
      },
      baseline: { for: "1s" },
      faults: [{ id: "f", kind: "pod-kill", select: { ...select("web"), pick: 1 } }],
      slos: [{ name: "back", probe: "web", recoversWithin: "10s" }],
      recovery: { timeout: "10s", stableFor: "1s" },
      limits: { pods: 1, podsOfWorkload: "100%" },
    };
    const server = `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const clusterUid = (await api.call("GET", "/api/v1/namespaces/kube-system")).metadata.uid;
    const env = {
      name: "e",
      kubernetes: { kubeconfig: api.kubeconfigWith({ cluster: { server } }), context: "local", clusterUid },
      ...openNamespaces,
    };
    const files = [put(folder, "d.json", JSON.stringify(drill)), "--env", put(folder, "e.json", JSON.stringify(env))];
    return expectExit(code, "plan", ...files, "--out", folder);
  }

  const marks = { "firedrill.dev/run": "other-run", "firedrill.dev/fault": "freeze" };

  it("are one for targets, probes and other runs' faults", async () => {
    const { stdout } = await plan(0);
    assert.match(stdout, /web \(.*\): good/);
    assert.match(stdout, /cart \(.*\): BAD/);
    assert.equal(lists, 1);
  });

  for (const more of [0, 50])
    it(`show another run's fault outside the drill's namespace, with ${more} more namespaces`, async () => {
      for (let index = 0; index < more; index += 1)
        await api.call("POST", "/api/v1/namespaces", { metadata: { name: `team-${index}` } });
      await addPod("default", "frozen", marks);
      assert.match((await plan(3)).stderr, /default\/frozen/);
      assert.equal(lists, 1);
    });

  it("are read again if they show a fault, whose run may have ended since", async () => {
    await addPod("shop", "frozen", marks);
    assert.match((await plan(3)).stderr, /shop\/frozen/);
    assert.equal(lists, 2);
  });
});
