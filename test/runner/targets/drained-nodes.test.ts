import assert from "node:assert/strict";
import type { Target, WatchedNode } from "../../../runner/core/index.ts";
import { TargetRecords, type RecordsInput } from "../../../runner/targets/records.ts";
import { sampleTarget } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("a node that is gone after its fault", () => {
  const node = { name: "n1", uid: "u1", zone: "a", instanceId: "i-1", ready: true, labels: {} };

  /** @param wasBack whether a check has found the node before it changed */
  async function absencesAfter(change: Partial<WatchedNode>, more: Partial<Target> = {}, wasBack = false) {
    const nodes = [{ ...node, unschedulable: false, annotations: {} }];
    const cluster = { uid: "k", nodes, namespaces: [], pods: [], workloads: [] };
    const inventory = { instances: [], groups: [], volumes: [], etcd: undefined, kubernetes: { ...cluster } };
    const records = new TargetRecords({
      world: { environment: { kubernetes: {} }, kubernetes: async () => ({ cluster: async () => cluster }) },
      kinds: { faults: {} },
      clock: simulatedClock(),
      journal: { append() {}, runTime: (ms: number) => ms },
      healthChecker: { askPods: async () => new Map() },
      inventory,
    } as unknown as RecordsInput);
    const target = sampleTarget("node", "n1", { id: "u1", node: "n1", survives: true, ...more });
    const fault = { hit: () => [target], isOver: () => true, missing: async () => [] };
    records.open({ id: "f", kind: "node-drain", targets: [target], undo: {} } as never, {} as never, inventory, fault);
    if (wasBack) await records.check(new AbortController().signal);
    cluster.nodes = [];
    records.sawNode({ ...node, namespace: "", version: "1", terminating: false, ...change });
    await records.check(new AbortController().signal);
    return records.absent().map(({ code }) => code);
  }

  it("is not waited for if an autoscaler removed it once it was empty", async () =>
    assert.deepEqual(await absencesAfter({ isMarkedForRemoval: true }), []));

  it("is not waited for if an autoscaler removed it after its machine had come back, and only then", async () => {
    const stopped = { kind: "instance", id: "i-1", silenced: true } as const;
    assert.deepEqual(await absencesAfter({ isMarkedForRemoval: true }, stopped, true), []);
    assert.deepEqual(await absencesAfter({ isMarkedForRemoval: true }, stopped), ["node"]);
    assert.deepEqual(await absencesAfter({}, stopped, true), ["node"]);
  });

  it("is missed if it was down or cut off by then, or if no autoscaler removed it", async () => {
    assert.deepEqual(await absencesAfter({ isMarkedForRemoval: true, ready: false }), ["node"]);
    assert.deepEqual(await absencesAfter({ isMarkedForRemoval: true }, { silenced: true }), ["node"]);
    assert.deepEqual(await absencesAfter({}), ["node"]);
  });
});
