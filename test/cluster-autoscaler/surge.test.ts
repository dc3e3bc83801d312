import assert from "node:assert/strict";
import { parse } from "yaml";
import { findDrill } from "../../scenarios/find.ts";
import { autoscale, ratePerPod } from "../kwok/pod-autoscaler.ts";
import { useMoto } from "../moto/moto.ts";
import type { Raw } from "../raw.ts";
import { startCluster } from "./platform.ts";

const web = ["namespace=default", "workload=deployment/web", "path=/", "availability=10%"];
/** A load for one pod, and then for two. Each pod needs a node of its own. */
const surge = [...web, "rate=4/s", "to=3x"];
const inVain = [...surge, "carried-within=15s", "max-duration=25s"];

describe("the autoscaling drills beside real Cluster Autoscaler:", () => {
  const moto = useMoto();

  async function setUp(options: Parameters<typeof startCluster>[1], behavior?: object) {
    const cluster = await startCluster(moto, options);
    const { service, user, watchReady } = cluster;
    service.capacity = ratePerPod;
    const metricsPods = options.metrics ? await watchReady("metrics") : () => 1;
    function rate(): number {
      if (metricsPods() === 0) throw new Error("the metrics server has no pod");
      return service.rate();
    }
    await autoscale(cluster, rate, behavior);
    return { ...cluster, metricsPods, report: () => user.runs.report() };
  }

  it("traffic-surge holds, and names the new node", async () => {
    const { run, report } = await setUp({ replicas: 1 });
    const { code, output, added } = await run("traffic-surge", ...surge, "carried-within=30s");
    assert.equal(code, 0, output);
    assert.deepEqual([report().waterfall[0]!.steps.find(({ step }) => step === "waiting for a node")?.note], added);
    assert.equal(report().scaling![0]!.outcome, "scaled");
  });

  it("traffic-surge says that no node fits if the cluster is at its limit", async () => {
    const { run, report } = await setUp({ replicas: 1, maxNodes: 1 });
    const { code, output, added } = await run("traffic-surge", ...inVain);
    assert.equal(code, 1, output);
    const { stoppedBy } = report().scaling![0]!;
    assert.equal(stoppedBy?.code, "no-node-fits");
    assert.match(stoppedBy.detail!, /Insufficient cpu/);
    assert.deepEqual(added, []);
  });

  it("traffic-surge, with probes of nodes and pods, misses neither when they are removed again", async () => {
    const { run, user } = await setUp({ replicas: 1 });
    const drill: Raw = parse((await findDrill("traffic-surge")).text);
    drill.probes.nodes = { kind: "nodes-ready" };
    drill.probes.workload = { kind: "workload-available", select: { namespace: "default" } };
    drill.slos.push(...["nodes", "workload"].map((probe) => ({ name: `${probe} stays`, probe, always: true })));
    // Long enough for the empty node to be removed.
    drill.recovery.stableFor = "20s";
    const settings = [...surge, "carried-within=30s", "scale-back=true"];
    const { code, output, added, scaledIn } = await run(user.drill(drill), ...settings);
    assert.equal(code, 0, output);
    assert.deepEqual([added.length, scaledIn.length], [1, 1]);
  });

  it("traffic-surge-without-metrics breaks, and the metrics come back", async () => {
    const { run, report, metricsPods } = await setUp({ replicas: 1, metrics: true });
    const server = ["metrics-namespace=default", "metrics-server=deployment/metrics"];
    const { code, output } = await run("traffic-surge-without-metrics", ...inVain, ...server);
    assert.equal(code, 1, output);
    assert.equal(report().scaling![0]!.stoppedBy?.code, "no-metric");
    assert.equal(metricsPods(), 1);
  });

  it("capacity-loss-under-load holds although a node is removed before its pod is back", async () => {
    const slowly = {
      scaleUp: { policies: [{ type: "Pods", value: 1, periodSeconds: 20 }] },
      // There is no load until the drill starts.
      scaleDown: { selectPolicy: "Disabled" },
    };
    const { run, report, readyPods } = await setUp({ replicas: 3 }, slowly);
    const { code, output, added, scaledIn } = await run("capacity-loss-under-load", ...web);
    assert.equal(code, 0, output);
    assert.ok(scaledIn.length > 0, output);
    assert.deepEqual([added.length, await readyPods(), report().scaling![0]!.outcome], [scaledIn.length, 3, "scaled"]);
  });
});
