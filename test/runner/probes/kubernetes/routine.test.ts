import assert from "node:assert/strict";
import type { Probe } from "../../../../runner/kinds/index.ts";
import nodesReady from "../../../../runner/probes/kubernetes/nodes-ready/nodes-ready.ts";
import podsReady from "../../../../runner/probes/kubernetes/pods-ready/pods-ready.ts";
import workloadAvailable from "../../../../runner/probes/kubernetes/workload-available/workload-available.ts";
import { rawPod } from "../../fake-kubernetes-api.ts";
import { walks, type Step } from "../aws/sample-fleet.ts";
import {
  hit,
  openOnCluster,
  put,
  rawDeployment,
  rawNode,
  remove,
  type Listening,
  type OnCluster,
} from "./sample-cluster.ts";

const down = (index: number) => put("nodes", rawNode(index, { ready: false }));

for (const key of ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted"])
  describe(`nodes-ready, when a node gets the taint ${key}`, () => {
    const mark = (index: number, { ready = true, isDeleted = false } = {}) => {
      const { metadata, spec, status } = rawNode(index, { ready });
      return put("nodes", {
        metadata: { ...metadata, ...(isDeleted && { deletionTimestamp: "2026-01-01T00:00:00Z" }) },
        spec: { ...spec, taints: [{ key, effect: "NoSchedule" }] },
        status,
      });
    };

    walks(() => openOnCluster(nodesReady), {
      "doesn't miss it, but does miss the next one": [
        ...[mark(3), "good", mark(3, { isDeleted: true }), "good", mark(3, { isDeleted: true, ready: false }), "good"],
        ...[remove("node-3"), "good", down(1), "1 of 2 ready"],
      ],
      "doesn't end an outage with it": [down(1), "2 of 3 ready", mark(3), remove("node-3"), "1 of 2 ready"],
      "misses it if it was down": [down(3), mark(3, { ready: false }), remove("node-3"), "2 of 3 ready"],
      "misses it if a fault killed it": [hit("worker", { kind: "instance", id: "i-3" }), mark(3), "2 of 3 ready"],
      "misses it if someone else deleted it": [mark(3, { isDeleted: true }), "2 of 3 ready"],
      "counts on its replacement": [mark(3), put("nodes", rawNode(4)), remove("node-3"), down(4), "2 of 3 ready"],
      "counts on it again if the taint is removed": [down(1), mark(3), put("nodes", rawNode(3)), "2 of 3 ready"],
    });

    walks(() => openOnCluster(nodesReady, { atLeast: 3 }), {
      "keeps a number in atLeast": [mark(3), "good", remove("node-3"), "2 of 3 ready"],
    });
  });

for (const [name, probe] of Object.entries({ "pods-ready": podsReady, "workload-available": workloadAvailable })) {
  const open = (options = {}) =>
    openOnCluster(probe as Probe<never>, { select: { namespace: "shop", owner: "deployment/web" } }, options);

  describe(`${name}, while an autoscaler resizes the workload`, () => {
    /** The pods change before their controller reports it. */
    const has =
      (ready: number, desired: number): Step<OnCluster> =>
      async ({ api, clock }) => {
        for (const index of [1, 2, 3, 4, 5]) api.put("pods", rawPod(`web-${index}`, { ready: index <= ready }));
        await clock.advance(1);
        api.put("deployments", rawDeployment("web", desired, { ready }));
        await clock.advance(1);
      };
    const isInProgress =
      (expected: true | undefined): Step<OnCluster> =>
      async ({ ask }) => {
        const { value, inProgress } = await ask();
        assert.deepEqual([value, inProgress], ["good", expected]);
      };

    walks(open, {
      "sees no outage when a healthy one is scaled to zero": [has(0, 0), "good"],
      "sees no recovery when a failing one is scaled to zero": [
        has(0, 3),
        "bad",
        has(0, 0),
        "unknown",
        has(1, 1),
        "good",
      ],
      "sees no recovery when only its failing pod is removed": [
        has(2, 3),
        "bad",
        has(2, 2),
        "unknown",
        has(3, 3),
        "good",
      ],
      "accepts a smaller size while its pods are coming back": [has(0, 3), has(2, 3), "bad", has(2, 2), "good"],
      "sees no outage in a scale-up, but waits for it": [
        has(3, 5),
        isInProgress(true),
        has(5, 5),
        isInProgress(undefined),
      ],
      "misses new replicas once they have been ready": [has(3, 5), has(4, 5), "good", has(3, 5), "bad"],
      "doesn't miss new replicas that are taken back": [has(3, 5), has(3, 3), isInProgress(undefined)],
      "sees no recovery when it is woken in vain": [has(0, 0), has(0, 1), isInProgress(true), has(0, 0), "unknown"],
    });
  });

  describe(`${name}, of a DaemonSet that tolerates every taint`, () => {
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "DaemonSet", name: "agent", controller: true }];
    const podOn = (index: number, ready = true) => {
      const pod = rawPod(`agent-${index}`, { node: `node-${index}`, ready });
      return { ...pod, metadata: { ...pod.metadata, ownerReferences } };
    };
    const agent = (ready: number, all = 3) => ({
      metadata: { name: "agent" },
      spec: { template: {} },
      status: { desiredNumberScheduled: all, updatedNumberScheduled: all, numberReady: ready, numberAvailable: ready },
    });
    const before = (api: OnCluster["api"]): void => {
      for (const index of [1, 2, 3]) api.put("pods", podOn(index));
      api.put("daemonsets", agent(3));
    };
    const mark = put("nodes", { ...rawNode(3), spec: { taints: [{ key: "ToBeDeletedByClusterAutoscaler" }] } });
    const select = { namespace: "shop", owner: "daemonset/agent" };

    walks(() => openOnCluster(probe as Probe<never>, { select }, { before }), {
      "doesn't miss its pod on a node that an autoscaler removes": [
        ...[mark, remove("agent-3"), put("daemonsets", agent(2)), "good"],
        ...[remove("node-3"), put("daemonsets", agent(2, 2)), "good"],
      ],
      "doesn't let that pod stand in for another": [mark, put("pods", podOn(1, false)), "bad"],
      "sees no outage in a new node": [put("nodes", rawNode(4)), put("daemonsets", agent(3, 4)), "good"],
    });
  });

  it(`${name} neither blames nor trusts pods while the API server's tunnel is down`, async () => {
    const listening: Listening = { silent: new Set() };
    const on = await open({ listening });
    const valueIf = async (isTunnelDown: boolean) => {
      listening.isTunnelDown = isTunnelDown;
      await on.clock.advance(3_000);
      const { value, why = "" } = await on.ask();
      return `${value} ${why}`;
    };
    assert.match(await valueIf(true), /^unknown .*tunnel is down/);
    assert.equal(await valueIf(false), "good ");
    assert.deepEqual(on.turns, []);
    await on.close();
  });
}
