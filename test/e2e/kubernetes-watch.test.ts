import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import {
  realClock,
  type Change,
  type ClusterWatch,
  type WatchedCollection,
  type WatchedPod,
} from "../../runner/core/index.ts";
import { snapshotOf } from "../../runner/platform/kubernetes/check.ts";
import type { KubernetesConnection, KubernetesRequest } from "../../runner/platform/kubernetes/connection.ts";
import { watchCluster } from "../../runner/platform/kubernetes/watches.ts";
import { eventually } from "../eventually.ts";
import { openWire, type Wire } from "./cut-connections.ts";
import { connectTo } from "./kubernetes-clients.ts";
import { compact, putMany, sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import { inProtobuf, startStormyApiServer, type StormyApiServer } from "./stormy-api-server.ts";

/** Everything here is quick on an idle machine; this one may not be. */
const patienceMs = 30_000;

describe("watches on a real API server", () => {
  let server: LocalApiServer;
  let wire: Wire;
  let proxy: StormyApiServer;
  let watched: KubernetesConnection;
  let cluster: ClusterWatch;
  let pods: WatchedCollection<WatchedPod>;
  const requests: KubernetesRequest[] = [];
  const notes: string[] = [];
  const changes: Change<WatchedPod>[] = [];
  let made = 0;

  const path = "/api/v1/namespaces/default/pods";
  const create = async (): Promise<string> => {
    const name = `web-${(made += 1)}`;
    const body = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels: { app: "web" } },
      spec: { containers: [{ name: "app", image: "pause" }] },
    };
    await server.call("POST", path, body);
    return name;
  };
  const names = (): string[] => [...pods.items.values()].map(({ name }) => name);
  const settled = (): Promise<void> => pods.settled(AbortSignal.timeout(patienceMs));
  /** Lists of whole objects: those that a watch begins with. */
  const lists = (): number => requests.filter(({ verb, accept }) => verb === "list" && accept === undefined).length;

  before(async () => {
    server = await sharedApiServer();
    proxy = await startStormyApiServer(server);
    wire = await openWire(proxy.port);
    const { connection } = await connectTo(
      server.kubeconfigWith({ cluster: { server: `https://127.0.0.1:${wire.port}` } }),
    );
    watched = {
      ...connection,
      request: (request, call) => (requests.push(request), connection.request(request, call)),
      stream: (request, call) => (requests.push(request), connection.stream(request, call)),
    };
    await create();
    cluster = watchCluster({ api: async () => watched, clock: realClock, note: (text) => notes.push(text) });
    pods = await cluster.open({ collection: "pods", namespace: "default", labelSelector: "app=web" });
    pods.onChange((change) => changes.push(change));
    await settled();
  });

  beforeEach(async () => {
    await settled();
    changes.length = notes.length = requests.length = 0;
  });

  after(async () => {
    await cluster?.close();
    await watched?.close();
    await wire?.close();
    await proxy?.close();
  });

  it("report a change when it arrives", async () => {
    const name = await create();
    await eventually("the pod is told of", () => names().includes(name), patienceMs);
    assert.ok(changes[0]!.live);
    assert.ok(changes[0]!.notYetMs < changes[0]!.seenMs);
  });

  it("miss nothing when their connections are cut repeatedly", async () => {
    const cutting = setInterval(() => wire.cut(), 500);
    const expected: string[] = [];
    try {
      while (requests.filter(({ verb }) => verb === "watch").length < 4) {
        expected.push(await create());
        await sleep(80);
      }
    } finally {
      clearInterval(cutting);
    }
    await eventually("all pods are told of", () => expected.every((name) => names().includes(name)), patienceMs);
    assert.deepEqual(
      changes.map(({ after }) => after?.name),
      expected,
      "each once, in order",
    );
    assert.equal(lists(), 0, "without listing again");
  });

  it("are in doubt while the API is down, and resume where they were", async () => {
    wire.leadTo(null);
    wire.cut();
    await eventually("the watch is in doubt", () => /interrupted/.test(pods.doubt() ?? ""), patienceMs);
    const name = await create();
    for (let look = 0; look < 20; look += 1) {
      assert.notEqual(pods.doubt(), undefined);
      await sleep(50);
    }
    wire.leadTo(proxy.port);
    await settled();
    assert.ok(names().includes(name));
    assert.equal(lists(), 0);
    const [change] = changes;
    assert.ok(change && !change.live && change.seenMs - change.notYetMs > 900, "its error bar covers the gap");
  });

  it("list again after a 410 in an open stream from a restarted server", async () => {
    wire.leadTo(null);
    wire.cut();
    const name = await create();
    await server.restart();
    wire.leadTo(proxy.port);
    await eventually("the pod is told of", () => names().includes(name), patienceMs);
    await settled();
    assert.equal(lists(), 1);
  });

  it("list again if etcd was compacted while they were disconnected", async () => {
    const slices = await cluster.open({ collection: "endpointslices", namespace: "default" });
    await slices.settled(AbortSignal.timeout(patienceMs));
    wire.leadTo(null);
    wire.cut();
    await putMany(server, "EndpointSlice", 3);
    await compact(server);
    requests.length = 0;
    wire.leadTo(proxy.port);
    await eventually("the slices are told of", () => slices.items.size === 3, patienceMs);
    assert.deepEqual(
      requests.filter(({ verb, accept }) => verb === "list" && accept === undefined).map(({ resource }) => resource),
      ["endpointslices"],
    );
    assert.deepEqual(notes, []);
  });

  it("are in doubt while they are answered in protobuf, and miss nothing", async () => {
    proxy.change(inProtobuf);
    wire.cut();
    const name = await create();
    await eventually("it was asked for some times", () => proxy.met >= 6, patienceMs);
    assert.notEqual(pods.doubt(), undefined);
    proxy.change(undefined);
    await eventually("the pod is told of", () => names().includes(name), patienceMs);
  });

  it("detect a silent stall, and still report the true state", async () => {
    proxy.mutesWatches = true;
    const name = await create();
    await eventually("the pod is told of", () => names().includes(name), patienceMs);
    assert.ok(!changes[0]!.live);
    assert.match(notes.join(), /the watch of pods in namespace default had stalled/);
    proxy.mutesWatches = false;
    await settled();
  });

  it("are in doubt while etcd is hung, though they stay open, and need no list afterwards", async () => {
    await server.etcd.pause(0);
    try {
      await eventually("the watch is in doubt", () => pods.doubt() !== undefined, patienceMs);
      assert.match(pods.doubt()!, /is silent, and the list does not answer|interrupted/);
    } finally {
      server.etcd.resume(0);
    }
    const name = await create();
    await eventually("the pod is told of", () => names().includes(name), patienceMs);
    await settled();
    assert.equal(lists(), 0);
  });

  it("recognize an empty collection", async () => {
    const none = await cluster.open({ collection: "leases", namespace: "default" });
    await none.settled(AbortSignal.timeout(patienceMs));
    assert.deepEqual([none.items.size, none.doubt()], [0, undefined]);
  });

  it("of a large collection can be compared with the versions of all its objects", async () => {
    await putMany(server, "Lease", 501);
    const { items } = await server.call("GET", "/apis/coordination.k8s.io/v1/namespaces/default/leases");
    const { objects } = await snapshotOf(watched, { collection: "leases", namespace: "default" }, "all", {
      deadlineMs: patienceMs,
    });
    assert.deepEqual(
      objects,
      items.map(({ metadata }: { metadata: Record<string, string> }) => ({
        uid: metadata["uid"],
        version: metadata["resourceVersion"],
      })),
    );
    assert.equal(objects.length, 501);
  });
});
