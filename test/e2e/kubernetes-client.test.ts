import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { realClock, type Clock } from "../../runner/core/clock.ts";
import {
  hasTwoBudgets,
  isConflict,
  isGone,
  isNotStarted,
  isPassing,
} from "../../runner/platform/kubernetes/failure.ts";
import type { KubernetesConnection } from "../../runner/platform/kubernetes/connection.ts";
import { listAll } from "../../runner/platform/kubernetes/list.ts";
import { mayWe, resources, versionOf, whoAreWe } from "../../runner/platform/kubernetes/api.ts";
import type { KubernetesClient, PodRef } from "../../runner/platform/kubernetes/client.ts";
import type { V1EndpointSlice } from "../../runner/platform/kubernetes/index.ts";
import { retry } from "../../runner/undoing/ownership-annotations.ts";
import { openWire } from "./cut-connections.ts";
import { connectTo, withClient } from "./kubernetes-clients.ts";
import { compact, putMany, sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import { inProtobuf, startStormyApiServer, weathers } from "./stormy-api-server.ts";
import { freePorts } from "../scratch.ts";

const pods = "/api/v1/namespaces/default/pods";
const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";

describe("our client, against a real API server,", () => {
  let server: LocalApiServer;
  let client: KubernetesClient;
  beforeEach(async () => {
    server = await sharedApiServer();
    client = await connectTo(server.kubeconfig);
  });
  afterEach(() => client.close());

  async function runningPod(name: string): Promise<PodRef> {
    const { metadata } = await server.call("POST", pods, {
      metadata: { name, labels: { app: name } },
      spec: { nodeName: "node-1", containers: [{ name: "app", image: "app" }] },
    });
    await server.call("PATCH", `${pods}/${name}/status`, {
      status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
    });
    return { namespace: "default", name, uid: metadata.uid };
  }
  const metadataOf = async ({ name }: PodRef) => (await server.call("GET", `${pods}/${name}`)).metadata;

  it("reports the release, and who we are", async () => {
    assert.match((await versionOf(client.connection))!, new RegExp(`^v1\\.${server.minor}\\.`));
    assert.equal(await whoAreWe(client.connection), "admin");
    assert.equal(await client.clusterUid(), (await server.call("GET", "/api/v1/namespaces/kube-system")).metadata.uid);
  });

  it("reaches an IPv6 address", async () => {
    const wire = await openWire(server.port, "::1");
    try {
      await withClient(server.kubeconfigWith({ cluster: { server: `https://[::1]:${wire.port}` } }), async (other) => {
        assert.equal(await other.clusterUid(), await client.clusterUid());
        assert.deepEqual(
          (await other.connection.certificates()).map(({ of, at }) => [of, at]),
          [["api-server", `[::1]:${wire.port}`]],
        );
        await assert.rejects(
          other.exec({ namespace: "default", pod: "missing", container: "app", command: ["true"] }),
          isGone,
        );
      });
    } finally {
      await wire.close();
    }
  });

  it("deletes a pod with the given grace period", async () => {
    const pod = await runningPod("web");
    await client.deletePod(pod, { graceSeconds: 7 });
    assert.equal((await metadataOf(pod)).deletionGracePeriodSeconds, 7);
    await client.deletePod(pod, { graceSeconds: 0 });
    await assert.rejects(client.podUid(pod), isGone);
  });

  it("deletes nothing in a dry run", async () => {
    const pod = await runningPod("web");
    const before = await metadataOf(pod);
    await client.deletePod(pod, { dryRun: true });
    assert.deepEqual(await metadataOf(pod), before);
  });

  const ref = ({ namespace, name }: PodRef) => ({ resource: resources.pods, namespace, name });
  const changes: Readonly<Record<string, (pod: PodRef) => Promise<unknown>>> = {
    deletion: (pod) => client.deletePod(pod),
    eviction: (pod) => client.evictPod(pod),
    removal: (pod) => client.remove(ref(pod), pod.uid),
    patch: (pod) => client.merge(ref(pod), { metadata: { uid: pod.uid, annotations: { marked: "yes" } } }),
  };
  for (const [what, change] of Object.entries(changes)) {
    it(`its ${what} leaves another pod of the same name alone, and is a conflict`, async () => {
      const pod = await runningPod("web");
      const before = await metadataOf(pod);
      await assert.rejects(change({ ...pod, uid: "of-the-one-before" }), isConflict);
      assert.deepEqual(await metadataOf(pod), before);
    });
  }

  it("doesn't take an invalid patch for a conflict", async () => {
    const pod = await runningPod("web");
    await assert.rejects(
      client.merge(ref(pod), { metadata: { uid: pod.uid }, spec: { nodeName: "node-2" } }),
      (error) => !isConflict(error) && /\(422\)/.test(String(error)),
    );
  });

  it("distinguishes an eviction that a budget forbids from one under two budgets, and evicts nothing in a dry run", async () => {
    const pod = await runningPod("web");
    await client.evictPod(pod, { dryRun: true });
    await client.evictPod(pod, { dryRun: true, graceSeconds: 0 });
    assert.equal((await metadataOf(pod)).deletionTimestamp, undefined);
    const budget = async (name: string): Promise<void> => {
      await server.call("POST", budgets, {
        metadata: { name },
        spec: { minAvailable: 1, selector: { matchLabels: { app: "web" } } },
      });
      await server.call("PATCH", `${budgets}/${name}/status`, {
        status: { observedGeneration: 1, disruptionsAllowed: 0, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 },
      });
    };
    await budget("one");
    await assert.rejects(client.evictPod(pod), {
      status: 429,
      reason: "DisruptionBudget",
      message: /budget one needs 1 healthy pods/,
    });
    await budget("two");
    await assert.rejects(client.evictPod(pod), (error) => hasTwoBudgets(error) && !isPassing(error));
  });

  it("reports an exec as not started if the kubelet is down", async () => {
    const [port] = await freePorts(1);
    await server.call("POST", "/api/v1/nodes", {
      metadata: { name: "node-1" },
      status: {
        addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
        daemonEndpoints: { kubeletEndpoint: { Port: port } },
      },
    });
    await runningPod("web");
    await assert.rejects(
      client.exec({ namespace: "default", pod: "web", container: "app", command: ["true"] }),
      isNotStarted,
    );
  });

  it("distinguishes a missing kind from a missing object", async () => {
    await assert.rejects(
      client.all({ base: "/apis/chaos-mesh.org/v1alpha1", name: "podchaos" }, {}, (one) => one),
      /this cluster has no resource podchaos/,
    );
    assert.equal(await client.find({ resource: resources.pods, namespace: "default", name: "missing" }), undefined);
  });

  it("says when a namespace is terminating", async () => {
    await server.call("POST", "/api/v1/namespaces", { metadata: { name: "ending" } });
    await server.call("DELETE", "/api/v1/namespaces/ending");
    let tries = 0;
    // Admission control learns of it a moment later.
    await assert.rejects(async () => {
      for (;;) await client.create(resources.leases, "ending", { metadata: { name: `lock-${(tries += 1)}` } });
    }, /the namespace is terminating/);
  });

  it("names a denied permission, and finds it in an access review", async () => {
    const access = { apiGroup: "", resource: "pods/eviction", verb: "create", namespace: "default" };
    assert.equal(await mayWe(access, client.connection), true);
    for (const user of [{ token: "token-of-nobody" }, { token: server.adminToken, as: "nobody" }]) {
      await withClient(server.kubeconfigWith({ user }), async (nobody) => {
        assert.equal(await mayWe(access, nobody.connection), false);
        await assert.rejects(nobody.nodes(), {
          status: 403,
          message: /list nodes is not allowed for these credentials.*User "nobody" cannot list/,
        });
        await assert.rejects(nobody.exec({ namespace: "default", pod: "web", container: "app", command: ["true"] }), {
          status: 403,
        });
      });
    }
  });

  it("waits as long as a throttling server asks before it retries", async () => {
    const proxy = await startStormyApiServer(server);
    const pausesMs: number[] = [];
    const clock: Clock = {
      ...realClock,
      async sleep(durationMs) {
        pausesMs.push(durationMs);
        proxy.change(undefined);
      },
    };
    proxy.change(weathers.throttled);
    const context = { clock, signal: new AbortController().signal, note: () => {} };
    try {
      await withClient(proxy.kubeconfig, (throttled) => retry(context, () => throttled.nodes()));
    } finally {
      await proxy.close();
    }
    assert.deepEqual(pausesMs, [1_000]);
  });

  it("restarts a list when etcd is compacted between two pages", async () => {
    await putMany(server, "EndpointSlice", 501);
    const statuses: unknown[] = [];
    const request: KubernetesConnection["request"] = async (asked, options) => {
      if (asked.query?.["continue"] !== undefined && statuses.length === 0) {
        await putMany(server, "EndpointSlice", 502);
        await compact(server);
      }
      return client.connection.request<never>(asked, options).catch((error: { status: number }) => {
        statuses.push(error.status);
        throw error;
      });
    };
    const { items } = await listAll(
      { request },
      resources.endpointslices,
      {},
      ({ metadata }: V1EndpointSlice) => metadata!.name,
    );
    assert.deepEqual([statuses, items.length, new Set(items).size], [[410], 502, 502]);
  });

  it('it reads what kubectl wrote and etcd keeps in protobuf, and does not take an answer in protobuf for "there are none"', async () => {
    await promisify(execFile)("kubectl", [
      "--kubeconfig",
      server.kubeconfig,
      "--cache-dir",
      `${server.kubeconfig}-cache`,
      "create",
      "deployment",
      "web",
      "--image=app",
    ]);
    const kept = await server.store.get("/registry/deployments/default/web").string();
    assert.ok(kept!.startsWith("k8s\0"));
    assert.deepEqual(
      (await client.workloads({})).map(({ name }) => name),
      ["web"],
    );
    const proxy = await startStormyApiServer(server);
    proxy.change(inProtobuf);
    try {
      await withClient(proxy.kubeconfig, async (other) => {
        for (const ask of [() => other.workloads({}), () => other.nodes(), () => other.clusterUid()])
          await assert.rejects(ask, /is not from the API/);
        proxy.change(weathers["wrong answers"]);
        await assert.rejects(versionOf(other.connection), /is not from the API/);
      });
    } finally {
      await proxy.close();
    }
  });
});
