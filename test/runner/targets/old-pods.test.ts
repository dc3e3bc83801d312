import assert from "node:assert/strict";
import type { Inventory, Node, Pod } from "../../../runner/core/index.ts";
import { oldPods } from "../../../runner/targets/old-pods.ts";
import { samplePod } from "../sample-platform.ts";

const pod = samplePod("old", { workload: "deployment/web", node: "alive" });
const nodes = ["alive", "dead"].map((name) => ({ name, ready: name === "alive" }) as Node);

function having(change: Partial<Pod>): Inventory {
  const kubernetes = { uid: "k", nodes, namespaces: [], pods: [{ ...pod, ...change }], workloads: [] };
  return { instances: [], groups: [], volumes: [], etcd: undefined, kubernetes };
}

function awaited(now: Partial<Pod>, before: Partial<Pod> = {}) {
  const owner = { code: "old-pods", namespace: pod.namespace, name: "deployment/web" } as const;
  return oldPods(owner, having({ terminating: true, ...now }), having(before));
}

describe("a pod that is shutting down", () => {
  it("keeps the run going, even if it is no longer ready", () =>
    assert.deepEqual(awaited({ ready: false }), [{ code: "old-pods", namespace: pod.namespace, pods: ["old"] }]));

  for (const [why, now, before] of [
    ["its node is dead", { node: "dead" }, {}],
    ["its node was deleted", { node: "gone" }, {}],
    ["only a finalizer keeps it", { isStopped: true }, {}],
    ["its containers have ended", { phase: "Failed" }, {}],
    ["it belongs to another team's release", { workload: "deployment/other" }, {}],
    ["it was stuck before the drill", {}, { terminating: true }],
  ] as const)
    it(`is not waited for if ${why}`, () => assert.deepEqual(awaited(now, before), []));
});
