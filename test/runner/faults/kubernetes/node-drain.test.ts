import assert from "node:assert/strict";
import nodeDrain from "../../../../runner/faults/kubernetes/node-drain/node-drain.ts";
import { names, selecting, underTest } from "../fault-under-test.ts";

const node2 = { select: { node: "node-2" } };

describe("node-drain", () => {
  it("cordons, and evicts all but DaemonSet and static pods", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.pod("etcd-node-2", {}, 2, undefined, {
      metadata: { annotations: { "kubernetes.io/config.mirror": "x" } },
    });
    const plan = await one.plan(node2);
    assert.deepEqual(
      plan.targets.map(({ kind, name, survives }) => [kind, name, survives]),
      [
        ["node", "node-2", true],
        ["pod", "web-2", undefined],
      ],
    );
    await one.inject(plan);
    assert.deepEqual(one.aws.changes, ["patch nodes node-2", "create pods/eviction web-2"]);
    assert.equal(one.kubernetes.get("nodes", "node-2").spec.unschedulable, true);
    assert.equal(await one.undo(plan), "uncordoned node-2");
    assert.equal(one.kubernetes.get("nodes", "node-2").spec.unschedulable, undefined);
  });

  it("kills only the pods of the given workloads, past their budget, and closes the other selected nodes too", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.pod("db-0", {}, 2, { kind: "StatefulSet", name: "db" });
    one.kubernetes.pod("cache-0", {}, 2, { kind: "StatefulSet", name: "cache" });
    one.kubernetes.budgetRefusals.set("db-0", 1_000);
    const select = { names: ["node-2", "node-3"] };
    const plan = await one.plan({ select, workloads: ["shop/statefulset/db"], kill: true });
    await one.inject(plan);
    assert.deepEqual(one.aws.changes, ["patch nodes node-2", "patch nodes node-3", "delete pods db-0 grace 0"]);
    assert.deepEqual([plan.objections, one.spared, await one.finalCheck(plan)], [[], [], []]);
    one.kubernetes.pod("db-1", {}, 3, { kind: "StatefulSet", name: "db" });
    assert.deepEqual(await one.finalCheck(plan), ["db-1 in shop started on node-3"]);
    assert.equal(await one.undo(plan), "uncordoned node-2; uncordoned node-3");
  });

  it("leaves an already cordoned node cordoned", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.get("nodes", "node-2").spec.unschedulable = true;
    const plan = await one.plan(node2);
    await one.inject(plan);
    assert.equal(await one.undo(plan), "nothing to uncordon: all were already cordoned");
    assert.equal(one.kubernetes.get("nodes", "node-2").spec.unschedulable, true);
  });

  it("has nothing to restore on a node that was removed once it was empty", async () => {
    const one = underTest(nodeDrain);
    const plan = await one.plan(node2);
    await one.inject(plan);
    one.kubernetes.drop("nodes", one.kubernetes.get("nodes", "node-2"));
    assert.match(await one.undo(plan), /^nothing to uncordon/);
    assert.deepEqual(one.missed, []);
  });

  it("fails if a budget keeps a pod, names that budget, and still uncordons", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.budgetRefusals.set("web-2", 1_000);
    for (const app of ["web", "db"])
      one.kubernetes.put("poddisruptionbudgets", {
        metadata: { name: `keep-${app}`, namespace: "shop" },
        spec: { maxUnavailable: 0, selector: { matchLabels: { app } } },
      });
    const plan = await one.plan({ ...node2, within: "5s" });
    await one.inject(plan);
    assert.deepEqual(one.blockers, [{ id: plan.targets[1]!.id, by: "budget", names: ["keep-web"], afterMs: 5_000 }]);
    assert.equal(await one.undo(plan), "uncordoned node-2");
  });

  it("is complete if a budget only delays an eviction", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.budgetRefusals.set("web-2", 4);
    await one.inject(await one.plan(node2));
    assert.deepEqual([one.blockers, one.spared], [[], []]);
  });

  it("has not failed if the run is stopped while a budget refuses", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.budgetRefusals.set("web-2", 1_000);
    await one.inject(await one.plan(node2), "run-1", { stopping: AbortSignal.abort() });
    assert.deepEqual([one.blockers, one.spared.length], [[], 2]);
  });

  it("fails if an evicted pod doesn't go away", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.keepsPods = true;
    one.kubernetes.get("pods", "web-2").metadata.finalizers = ["example.com/backup"];
    const plan = await one.plan(node2);
    await one.inject(plan);
    assert.deepEqual(one.blockers, [
      { id: plan.targets[1]!.id, by: "termination", names: ["example.com/backup"], afterMs: 90_000 },
    ]);
  });

  it("picks a node that can be drained", async () => {
    const one = underTest(nodeDrain);
    for (const n of [1, 2, 3, 4, 6]) one.kubernetes.pod(`by-hand-${n}`, {}, n);
    const plan = await one.plan({ select: { pick: 1 } });
    assert.deepEqual([names(plan), plan.objections], [["node-5", "web-5"], []]);
  });

  it("only counts as maintenance if it evicts whatever is on the node", async () => {
    const specs = [{}, { kill: true }, { workloads: ["shop/deployment/web"] }];
    const plans = await Promise.all(specs.map((spec) => underTest(nodeDrain).plan({ select: { pick: 1 }, ...spec })));
    assert.deepEqual(
      plans.map(({ isMaintenance }) => isMaintenance),
      [true, undefined, undefined],
    );
  });

  it("names the pods that a disruption budget currently protects", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.budgetRefusals.set("web-2", 1_000);
    assert.match(
      (await one.plan(node2)).says,
      /; right now, nothing would be evicted: its disruption budget protects web-2 in shop$/,
    );
    assert.match(
      (await one.plan(selecting("node-1", "node-2"))).says,
      /; right now, its disruption budget protects web-2 in shop$/,
    );
  });

  it("refuses a node with a pod that has no controller, unless the drill says otherwise", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.pod("by-hand", {}, 2);
    const plan = await one.plan(node2);
    assert.match(plan.objections.join(), /^no controller would recreate by-hand in shop; .* or set force to true$/);
    const forced = await one.plan({ ...node2, force: true });
    assert.deepEqual([names(forced), forced.objections], [["node-2", "by-hand", "web-2"], []]);
    assert.match(forced.says, /; nothing replaces by-hand in shop$/);
  });

  it("says whose emptyDir volumes are lost, and refuses where the drill forbids that", async () => {
    const one = underTest(nodeDrain);
    one.kubernetes.get("pods", "web-2").spec.volumes = [{ name: "cache", emptyDir: {} }];
    const plan = await one.plan(node2);
    assert.deepEqual(plan.objections, []);
    assert.match(plan.says, /; the emptyDir volumes of web-2 in shop are lost$/);
    const { objections } = await one.plan({ ...node2, deleteEmptyDirData: false });
    assert.deepEqual(objections, [
      "the emptyDir volumes of web-2 in shop would be lost, which deleteEmptyDirData: false forbids",
    ]);
  });

  it("doesn't drain a node with nothing to evict, which would prove nothing", async () => {
    const { aws, plan } = underTest(nodeDrain);
    aws.kubernetes.objects.delete("pods shop/web-2");
    await assert.rejects(plan(node2), /matches no node with a pod to evict/);
    const { targets } = await plan({ select: { pick: "all" } });
    assert.ok(!targets.some(({ name }) => name === "node-2"));
  });
});
