import assert from "node:assert/strict";
import { eventually } from "../eventually.ts";
import { zoneKey } from "../kwok/cloud.ts";
import { useMoto, zones } from "../moto/moto.ts";
import type { Raw } from "../raw.ts";
import { verdictText } from "../verdict-text.ts";
import { startCluster, type Cluster } from "./platform.ts";

const keptKey = "cluster-autoscaler.kubernetes.io/scale-down-disabled";

const run = ({ runWitnessed }: Cluster, drill: string, ...settings: string[]) =>
  runWitnessed("run", drill, "--yes", ...["namespace=default", ...settings].map((one) => `--set=${one}`));

const nodesOf = async ({ get }: Cluster): Promise<Raw[]> => (await get("/api/v1/nodes")).items;

/** Once a node is lost, the pod of `batch` ends, which leaves its node idle. */
async function endBatchAfterLoss(cluster: Cluster): Promise<void> {
  const { length } = await nodesOf(cluster);
  await eventually("a lost node", async () => (await nodesOf(cluster)).length < length, {
    withinMs: 300_000,
    everyMs: 500,
  });
  await cluster.kubectl("scale", "deployment/batch", "--replicas=0");
}

describe("drills on nodes beside real Cluster Autoscaler:", () => {
  const moto = useMoto();

  it("node-loss holds once the node is replaced", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    const { code, output, lost, added } = await run(cluster, "node-loss");
    assert.equal(code, 0, output);
    assert.deepEqual([lost.length, added.length, await cluster.readyPods()], [1, 1, 3]);
  });

  it("node-loss holds although an idle node is removed meanwhile", async () => {
    const cluster = await startCluster(moto, { replicas: 3, batch: true });
    const [{ code, output, lost, added, scaledIn }] = await Promise.all([
      run(cluster, "node-loss"),
      endBatchAfterLoss(cluster),
    ]);
    assert.equal(code, 0, output);
    assert.deepEqual([lost.length, added.length], [1, 1]);
    assert.match(scaledIn.join(), /^batch-[\w-]+$/);
  });

  it("node-loss breaks without capacity, and an idle node's removal doesn't excuse that", async () => {
    const cluster = await startCluster(moto, { replicas: 3, batch: true });
    for (const zone of zones) cluster.deadZones.add(zone);
    const drill = cluster.user.drill(nodeLoss({ pick: 1 }, 30));
    const [{ code, output, lost, added, scaledIn }] = await Promise.all([
      cluster.runWitnessed("run", drill, "--yes"),
      endBatchAfterLoss(cluster),
    ]);
    assert.equal(code, 1, output);
    assert.deepEqual([lost.length, added.length, scaledIn.length], [1, 0, 1]);
    assert.equal(cluster.user.runs.report().slos.find(({ probe }) => probe === "nodes")?.verdict, "broken");
  });

  it("a zone's loss holds once the other zones have made up for it", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    const zone = (await nodesOf(cluster))[0].metadata.labels[zoneKey];
    cluster.deadZones.add(zone);
    const { code, output } = await cluster.runWitnessed("run", cluster.user.drill(nodeLoss({ zone }, 180)), "--yes");
    assert.equal(code, 0, output);
    const nodes = await nodesOf(cluster);
    assert.equal(nodes.filter(({ metadata }) => metadata.labels[zoneKey] !== zone).length, 3);
  });

  it("node-drain holds when the drained node is replaced", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    // The autoscaler has time to remove the empty node before it is uncordoned.
    await cluster.kubectl("patch", "deployment/web", '--patch={"spec":{"minReadySeconds":20}}');
    await eventually(
      "available pods",
      async () => {
        const { status } = await cluster.get("/apis/apps/v1/namespaces/default/deployments/web");
        return status.observedGeneration === 2 && status.availableReplicas === 3;
      },
      { withinMs: 60_000, everyMs: 500 },
    );
    const { code, output, added, scaledIn } = await run(cluster, "node-drain", "addresses=2");
    assert.equal(code, 0, output);
    assert.deepEqual([added.length, scaledIn.length], [1, 1]);
    assert.deepEqual(
      (await nodesOf(cluster)).filter(({ spec }) => spec.unschedulable),
      [],
    );
  });

  it("a drain doesn't hold if somebody else deletes the node", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    await cluster.kubectl("annotate", "nodes", "--all", `${keptKey}=true`);
    const drill = cluster.user.drill({
      probes: { workload: { kind: "workload-available", select: { namespace: "default" } } },
      baseline: { for: "3s" },
      faults: [{ id: "drain", kind: "node-drain", for: "25s", select: { pick: 1 } }],
      slos: [{ name: "the pods run elsewhere", probe: "workload", recoversWithin: "25s" }],
      recovery: { timeout: "25s", stableFor: "3s" },
    });
    async function deleteDrainedNode(): Promise<string> {
      const replaced = async () => (await nodesOf(cluster)).length > 3;
      await eventually("a node for the evicted pod", replaced, { withinMs: 300_000, everyMs: 500 });
      const { name } = (await nodesOf(cluster)).find(({ spec }) => spec.unschedulable).metadata;
      await cluster.kubectl("delete", "node", name);
      return name;
    }
    const [{ code, output }, name] = await Promise.all([
      cluster.runWitnessed("run", drill, "--yes"),
      deleteDrainedNode(),
    ]);
    assert.equal(code, 4, output);
    assert.match(
      verdictText(cluster.user.runs.report().verdict),
      new RegExp(`Not everything had recovered [^]*Recovery: not recovered .*${name}`),
    );
  });

  it("node-drain breaks if the evicted pod gets no node", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    for (const zone of zones) cluster.deadZones.add(zone);
    await cluster.kubectl("annotate", "nodes", "--all", `${keptKey}=true`);
    const { code, output, added } = await run(cluster, "node-drain", "addresses=2", "recovers-within=20s");
    assert.equal(code, 1, output);
    assert.deepEqual(added, []);
  });

  it("during doesn't blame a command for a scale-down that evicts a pod", async () => {
    const cluster = await startCluster(moto, { replicas: 2 });
    // Each pod is left on a node of its own, although both would now fit on one.
    await cluster.kubectl("annotate", "nodes", "--all", `${keptKey}=true`);
    const status = { allocatable: { cpu: "8" }, capacity: { cpu: "8" } };
    for (const { metadata } of await nodesOf(cluster))
      await cluster.api.call("PATCH", `/api/v1/nodes/${metadata.name}/status`, { status });
    const kubectl = ["kubectl", ...cluster.access].join(" ");
    const script = `${kubectl} annotate nodes --all ${keptKey}-
      until [ $(${kubectl} get nodes --output=name | wc -l) = 1 ]; do sleep 2; done`;
    const { code, output, scaledIn } = await cluster.runWitnessed("during", "--", "sh", "-ec", script);
    assert.equal(code, 0, output);
    assert.deepEqual([scaledIn.length, await cluster.readyPods()], [1, 2]);
  });
});

/** `node-loss` from the catalogue, for other nodes and with less patience. */
function nodeLoss(select: object, withinSeconds: number): object {
  const recoversWithin = `${withinSeconds}s`;
  const web = { namespace: "default", owner: "deployment/web" };
  const probes = { workload: { kind: "workload-available", select: web }, nodes: { kind: "nodes-ready" } };
  return {
    probes,
    baseline: { for: "3s" },
    faults: [{ id: "node", kind: "node-loss", select }],
    slos: Object.keys(probes).map((probe) => ({ name: `${probe} recovers`, probe, recoversWithin })),
    recovery: { timeout: `${withinSeconds + 15}s`, stableFor: "3s" },
  };
}
