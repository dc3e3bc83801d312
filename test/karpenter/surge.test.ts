import assert from "node:assert/strict";
import { eventually } from "../eventually.ts";
import { watchScaling } from "../kubelets/autoscaling/witness.ts";
import { autoscale, ratePerPod } from "../kwok/pod-autoscaler.ts";
import { useMoto } from "../moto/moto.ts";
import { startService, surgeDrill } from "../moto/surged-service.ts";
import type { Raw } from "../raw.ts";
import { verdictText } from "../verdict-text.ts";
import { bootMs, poolPath, startCluster } from "./platform.ts";

/** kubectl gets each event on a connection of its own, and has to print it. */
const kubectlDelayMs = 100;

describe("a surge that needs a node from real Karpenter", () => {
  const moto = useMoto();

  async function setUp() {
    const [cluster, service] = [await startCluster(moto, 1), await startService(ratePerPod)];
    await autoscale(cluster, service.rate);
    const surge = async (exitCode: number, withinSeconds: number) => {
      const { user } = cluster;
      const drill = user.drill(
        surgeDrill(service.url, { namespace: "default", owner: "deployment/web" }, withinSeconds),
      );
      const { stdout } = await user.expectExit(exitCode, "run", drill, "--env", "env.yaml", "--yes");
      if (process.env["FIREDRILL_TEST_SHOW"]) console.log(stdout);
      return user.runs.report();
    };
    return { ...cluster, service, surge };
  }

  it("holds, names the new node, and has the times that kubectl saw", async () => {
    const { access, get, service, surge } = await setUp();
    const nodeNames = async (): Promise<string[]> =>
      (await get("/api/v1/nodes")).items.map(({ metadata }: Raw) => metadata.name);
    const [old] = await nodeNames();
    const witness = await watchScaling({ name: "default" }, "web", (...args) => ["kubectl", ...access, ...args]);
    const [{ run, waterfall, scaling }] = await Promise.all([
      surge(0, 45),
      eventually("a second pod", () => witness.readyMs(2), 150_000).then(() => (service.capacity *= 2)),
    ]);
    const stepOf = (name: string) => waterfall[0]!.steps.find(({ step }) => step === name)!;
    const printed = {
      "autoscaler decided": witness.desiredMs(2),
      "waiting for a node": witness.scheduledMs(2),
      "pod ready": witness.readyMs(2),
    };
    for (const [step, wallMs] of Object.entries(printed)) {
      const [{ min, max }, ms] = [stepOf(step).at!, wallMs! - Date.parse(run.firstFaultAt!)];
      const both = `${step}: ${Math.round(min)} to ${Math.round(max)} ms, witness at ${ms} ms`;
      console.log(`      ${both}`);
      assert.ok(min <= ms && ms - kubectlDelayMs <= max, both);
    }
    const { note, tookMs } = stepOf("waiting for a node");
    assert.ok(tookMs! >= bootMs);
    assert.deepEqual(
      [note],
      (await nodeNames()).filter((name) => name !== old),
    );
    const { outcome, readings } = scaling![0]!;
    assert.deepEqual([outcome, readings[0]!.nodes, readings.at(-1)!.nodes], ["scaled", 1, 2]);
  });

  it("says that no node fits if the pool is at its limit", async () => {
    const { api, surge } = await setUp();
    await api.call("PATCH", poolPath, { spec: { limits: { cpu: "2" } } });
    assert.match(verdictText((await surge(1, 20)).verdict), /Cause: no node fits the new pods.*Insufficient cpu/);
  });
});
