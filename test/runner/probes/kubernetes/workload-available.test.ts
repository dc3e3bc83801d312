import assert from "node:assert/strict";
import workloadAvailable from "../../../../runner/probes/kubernetes/workload-available/workload-available.ts";
import { openOnCluster, put, rawDeployment, remove } from "./sample-cluster.ts";
import { walks } from "../aws/sample-fleet.ts";
import { rawPod, type FakeKubernetesApi } from "../../fake-kubernetes-api.ts";

const web = { namespace: "shop", labels: { app: "web" } };

describe("workload-available", () => {
  const reports = (status: Parameters<typeof rawDeployment>[2]) => put("deployments", rawDeployment("web", 3, status));
  const agent = {
    metadata: { name: "agent", uid: "uid-agent", generation: 1, labels: { app: "web" } },
    spec: { template: { metadata: { labels: { app: "agent" } } } },
    status: { desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberReady: 2, observedGeneration: 1 },
  };

  walks(() => openOnCluster(workloadAvailable, { select: web }), {
    "is bad while a rollout leaves too few replicas": [
      reports({ updated: 1, ready: 2 }),
      "deployment/web: 2 of 3 ready",
    ],
    "wants all pods ready": [reports({ ready: 2 }), "deployment/web: 2 of 3 ready"],
    "wants all pods available": [reports({ available: 1 }), "deployment/web: 1 of 3 available", reports({}), "good"],
    "misses a workload that is deleted": [remove("deployment-web"), "deployment/web is gone"],
  });

  walks(() => openOnCluster(workloadAvailable, { select: web }, { before: (api) => api.put("daemonsets", agent) }), {
    "reads a DaemonSet's own fields": ["daemonset/agent: 2 of 3 ready"],
  });

  it("waits for a workload that is created meanwhile, which is only down once it has been up", async () => {
    const on = await openOnCluster(workloadAvailable, { select: { namespace: "shop" } });
    const answerWith = async (ready: number) => {
      on.api.put("deployments", rawDeployment("added", 2, { ready, available: ready }));
      await on.clock.advance(1);
      const { value, inProgress, why } = await on.ask();
      return [value, inProgress, why];
    };
    assert.deepEqual(await answerWith(0), ["good", true, "deployment/added: 0 of 2 ready"]);
    assert.deepEqual(await answerWith(2), ["good", undefined, undefined]);
    assert.deepEqual(await answerWith(1), ["bad", undefined, "deployment/added: 1 of 2 ready"]);
    await on.close();
  });

  walks(() => openOnCluster(workloadAvailable, { select: { owner: "deployment/web" }, atLeast: 2 }), {
    "accepts pods of any version with atLeast": [
      reports({ ready: 2, updated: 1 }),
      "good",
      reports({ ready: 1 }),
      "deployment/web: 1 of 3 ready (2 needed)",
    ],
  });

  for (const [status, expected] of [
    [{ generation: 2, observed: 1 }, "its controller has not processed the latest change"],
    [{ updated: 1 }, "1 of 3 up to date"],
    [{ all: 4 }, "1 still on an older version"],
  ] as const) {
    it(`reports a rollout as in progress, not as downtime: ${expected}`, async () => {
      const on = await openOnCluster(workloadAvailable, { select: web });
      on.api.put("deployments", rawDeployment("web", 3, status));
      await on.clock.advance(1);
      const { value, inProgress, why } = await on.ask();
      assert.deepEqual([value, inProgress, why], ["good", true, `deployment/web: ${expected}`]);
      await on.close();
    });
  }

  const strimzi = {
    owner: "StrimziPodSet/events-brokers",
    labels: { "strimzi.io/kind": "Kafka", "strimzi.io/cluster": "events" },
  };
  const release = (hash: string) => ({
    owner: `ReplicaSet/canary-${hash}`,
    labels: { "rollouts-pod-template-hash": hash },
  });
  for (const [owner, ref, first, second = first] of [
    ["cluster/pg", "cluster/pg", { owner: "Cluster/pg" }],
    [undefined, "cluster/pg", { owner: "Cluster/pg" }],
    ["kafka/events", "strimzipodset/events-brokers", strimzi],
    ["rollout/canary", "rollout/canary", release("f9c"), release("a07")],
  ] as const) {
    const before = (api: FakeKubernetesApi): void => {
      api.put("pods", rawPod("own-1", first));
      api.put("pods", rawPod("own-2", second));
    };
    walks(() => openOnCluster(workloadAvailable, { select: { namespace: "shop", owner } }, { before }), {
      [`misses a pod of ${ref}, selected by ${owner ?? "its namespace"}`]: [
        "good",
        remove("own-1"),
        `${ref}: 1 of 2 ready`,
        remove("own-2"),
        `${ref}: 0 of 2 ready`,
        put("pods", rawPod("own-3", second)),
        put("pods", rawPod("own-4", second)),
        "good",
      ],
    });
  }

  it("waits for an Argo Rollout's new version, but not for a canary that was already there", async () => {
    const scale = (api: FakeKubernetesApi, hash: string, replicas: number) =>
      api.put("replicasets", {
        metadata: {
          name: `canary-${hash}`,
          uid: `uid-${hash}`,
          ownerReferences: [
            {
              apiVersion: "argoproj.io/v1alpha1",
              kind: "Rollout",
              name: "canary",
              uid: "uid-canary",
              controller: true,
            },
          ],
        },
        spec: { replicas, template: { metadata: { labels: release(hash).labels } } },
      });
    const before = (api: FakeKubernetesApi): void => {
      for (const hash of ["f9c", "a07"]) {
        scale(api, hash, 1);
        api.put("pods", rawPod(`own-${hash}`, release(hash)));
      }
    };
    const on = await openOnCluster(workloadAvailable, { select: { owner: "rollout/canary" } }, { before });
    const answerWith = async (sizes: Record<string, number>) => {
      for (const [hash, replicas] of Object.entries(sizes)) scale(on.api, hash, replicas);
      await on.clock.advance(1);
      const { value, inProgress } = await on.ask();
      return [value, inProgress];
    };
    assert.deepEqual(await answerWith({}), ["good", undefined]);
    assert.deepEqual(await answerWith({ a07: 0, b11: 1 }), ["good", true]);
    assert.deepEqual(await answerWith({ f9c: 0, b11: 2 }), ["good", undefined]);
    await on.close();
  });

  it("refuses a selection that matches nothing", async () => {
    await assert.rejects(
      openOnCluster(workloadAvailable, { select: { names: ["nosuch"] } }),
      /nosuch.*matches no workload/,
    );
  });
});
