import assert from "node:assert/strict";
import { parse } from "yaml";
import { findDrill } from "../../scenarios/find.ts";
import { eventually } from "../eventually.ts";
import { zoneKey } from "../kwok/cloud.ts";
import { useMoto, zones } from "../moto/moto.ts";
import type { Raw } from "../raw.ts";
import { startCluster, type Cluster } from "./platform.ts";

const keptKey = "cluster-autoscaler.kubernetes.io/scale-down-disabled";

const web = "namespace=default";
const drain = [web, "addresses=2"];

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

/** A new pod of `web` only becomes available 20 s after its start, and a drain lasts until then. */
async function delayAvailability({ kubectl, get }: Cluster): Promise<void> {
  await kubectl("patch", "deployment/web", '--patch={"spec":{"minReadySeconds":20}}');
  const areAvailable = async () => {
    const { status } = await get("/apis/apps/v1/namespaces/default/deployments/web");
    return status.observedGeneration === 2 && status.availableReplicas === 3;
  };
  await eventually("available pods", areAvailable, { withinMs: 60_000, everyMs: 500 });
}

describe("drills on nodes beside real Cluster Autoscaler:", () => {
  const moto = useMoto();

  it("node-loss holds once the node is replaced", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    const { code, output, lost, added } = await cluster.run("node-loss", web);
    assert.equal(code, 0, output);
    assert.deepEqual([lost.length, added.length, await cluster.readyPods()], [1, 1, 3]);
  });

  it("node-loss holds although an idle node is removed meanwhile", async () => {
    const cluster = await startCluster(moto, { replicas: 3, batch: true });
    const [{ code, output, lost, added, scaledIn }] = await Promise.all([
      cluster.run("node-loss", web),
      endBatchAfterLoss(cluster),
    ]);
    assert.equal(code, 0, output);
    assert.deepEqual([lost.length, added.length], [1, 1]);
    assert.match(scaledIn.join(), /^batch-[\w-]+$/);
  });

  it("node-loss breaks without capacity, and an idle node's removal doesn't excuse that", async () => {
    const cluster = await startCluster(moto, { replicas: 3, batch: true });
    for (const zone of zones) cluster.deadZones.add(zone);
    const [{ code, output, lost, added, scaledIn }] = await Promise.all([
      cluster.run("node-loss", web, "recovers-within=30s", "--recovery-timeout=45s"),
      endBatchAfterLoss(cluster),
    ]);
    assert.equal(code, 1, output);
    assert.deepEqual([lost.length, added.length, scaledIn.length], [1, 0, 1]);
    assert.equal(cluster.user.runs.report().slos.find(({ probe }) => probe === "nodes")?.verdict, "broken");
  });

  async function loseZone(cluster: Cluster, drill: string) {
    const zone = (await nodesOf(cluster))[0].metadata.labels[zoneKey];
    cluster.deadZones.add(zone);
    const settings = [`zone=${zone}`, "power-is-back-after=40s", "refill-within=30s", "recovers-within=90s"];
    const seen = await cluster.run(drill, ...settings, "--recovery-timeout=90s");
    assert.equal(seen.code, 0, seen.output);
    assert.equal(cluster.user.runs.report().slos.find(({ probe }) => probe === "deployments")?.verdict, "held");
    const elsewhere = (await nodesOf(cluster)).filter(({ metadata }) => metadata.labels[zoneKey] !== zone);
    assert.deepEqual([seen.lost.length, elsewhere.length], [1, 3]);
    return seen;
  }

  it("aws-zone-loss holds once the other zones have made up for it", async () => {
    await loseZone(await startCluster(moto, { replicas: 3 }), "aws-zone-loss");
  });

  it("aws-zone-loss, if it watches for longer, doesn't miss a node that is back, idle and then removed", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    const drill: Raw = parse((await findDrill("aws-zone-loss")).text);
    drill.recovery.stableFor = "20s";
    const { lost, scaledIn } = await loseZone(cluster, cluster.user.drill(drill));
    assert.deepEqual(scaledIn, lost);
  });

  it("node-drain holds when the drained node is replaced", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    // The autoscaler has time to remove the empty node before it is uncordoned.
    await delayAvailability(cluster);
    const { code, output, added, scaledIn } = await cluster.run("node-drain", ...drain);
    assert.equal(code, 0, output);
    assert.deepEqual([added.length, scaledIn.length], [1, 1]);
    assert.deepEqual(
      (await nodesOf(cluster)).filter(({ spec }) => spec.unschedulable),
      [],
    );
  });

  it("node-drain doesn't hold if somebody else deletes the node", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    await cluster.kubectl("annotate", "nodes", "--all", `${keptKey}=true`);
    await delayAvailability(cluster);
    async function deleteDrainedNode(): Promise<string> {
      const replaced = async () => (await nodesOf(cluster)).length > 3;
      await eventually("a node for the evicted pod", replaced, { withinMs: 300_000, everyMs: 500 });
      const { name } = (await nodesOf(cluster)).find(({ spec }) => spec.unschedulable).metadata;
      await cluster.kubectl("delete", "node", name);
      return name;
    }
    const [{ code, output }, name] = await Promise.all([
      cluster.run("node-drain", ...drain, "recovers-within=40s", "--recovery-timeout=40s"),
      deleteDrainedNode(),
    ]);
    assert.equal(code, 4, output);
    const doubts = cluster.user.runs.report().verdict.doubts ?? [];
    assert.partialDeepStrictEqual(doubts, [{ code: "left-missing", absent: [{ code: "node", name, state: "gone" }] }]);
  });

  it("node-drain breaks if the evicted pod gets no node", async () => {
    const cluster = await startCluster(moto, { replicas: 3 });
    for (const zone of zones) cluster.deadZones.add(zone);
    await cluster.kubectl("annotate", "nodes", "--all", `${keptKey}=true`);
    const { code, output, added } = await cluster.run("node-drain", ...drain, "recovers-within=20s");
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
