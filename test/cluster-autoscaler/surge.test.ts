import assert from "node:assert/strict";
import { eventually } from "../eventually.ts";
import { watchScaling } from "../kubelets/autoscaling/witness.ts";
import { autoscale, ratePerPod } from "../kwok/pod-autoscaler.ts";
import { useMoto } from "../moto/moto.ts";
import { startService, surgeDrill } from "../moto/surged-service.ts";
import type { Raw } from "../raw.ts";
import { verdictText } from "../verdict-text.ts";
import { startCluster } from "./platform.ts";

describe("a surge that needs a node from real Cluster Autoscaler", () => {
  const moto = useMoto();

  async function setUp(withinSeconds: number, maxNodes?: number) {
    const cluster = await startCluster(moto, { replicas: 1, ...(maxNodes && { maxNodes }) });
    const service = await startService(ratePerPod);
    await autoscale(cluster, service.rate);
    const drill: Raw = surgeDrill(service.url, { namespace: "default", owner: "deployment/web" }, withinSeconds);
    const witness = await watchScaling({ name: "default" }, "web", cluster.witnessCommand);
    const run = () => cluster.runWitnessed("run", cluster.user.drill(drill), "--yes");
    const secondPod = () =>
      eventually("a second pod", () => witness.readyMs(2), 150_000).then(() => (service.capacity *= 2));
    return { drill, run, secondPod, report: () => cluster.user.runs.report() };
  }

  it("holds, and names the new node", async () => {
    const { run, secondPod, report } = await setUp(30);
    const [{ code, output, added }] = await Promise.all([run(), secondPod()]);
    assert.equal(code, 0, output);
    assert.deepEqual([report().waterfall[0]!.steps.find(({ step }) => step === "waiting for a node")?.note], added);
  });

  it("says that no node fits if the cluster is at its limit", async () => {
    const { run, report } = await setUp(15, 1);
    const { code, output, added } = await run();
    assert.equal(code, 1, output);
    assert.match(verdictText(report().verdict), /Cause: no node fits the new pods.*Insufficient cpu/);
    assert.deepEqual(added, []);
  });

  it("misses no node when the pod and its node are removed again", async () => {
    const { drill, run, secondPod } = await setUp(30);
    drill.probes.autoscaler.scalesBack = true;
    drill.probes.nodes = { kind: "nodes-ready" };
    drill.probes.workload = { kind: "workload-available", select: { namespace: "default" } };
    drill.slos.push(...["nodes", "workload"].map((probe) => ({ name: `${probe} stays`, probe, always: true })));
    drill.recovery.stableFor = "20s";
    drill.faults[0].for = "60s";
    const [{ code, output, added, scaledIn }] = await Promise.all([run(), secondPod()]);
    assert.equal(code, 0, output);
    assert.deepEqual([added.length, scaledIn.length], [1, 1]);
  });
});
