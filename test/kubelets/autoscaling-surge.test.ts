import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { followPage } from "../e2e/follow-page.ts";
import { baseRate, deployAutoscaled, useAutoscaling, type AutoscaledOptions } from "./autoscaling/index.ts";
import { isGood, type Seen } from "./cluster/client.ts";
import { createNamespace, images, newUser, type Namespace, type User } from "./cluster/index.ts";
import { clusterAdmin, programPath } from "./cluster/layout.ts";
import { from } from "./cluster/processes.ts";

describe("load on real pods with an autoscaler:", function () {
  this.timeout("12m");
  useAutoscaling();
  let shop: Namespace;
  let user: User;

  async function setUp(options: AutoscaledOptions = {}, kubeconfig?: string): Promise<void> {
    shop = await createNamespace("surge", { labels: { drills: "allowed" } });
    user = newUser({ kubeconfig: kubeconfig ?? (await shop.admin()), place: "inside" });
    await deployAutoscaled(shop, "checkout", options);
    await user.expectExit(0, "init", "--namespace", shop.name, "--name", shop.name);
  }

  async function runWitnessed(code: number, drill: string, ...settings: string[]): Promise<[JudgedRun, Seen]> {
    const witness = await shop.client("checkout", { perSecond: 1 });
    const ended = await user.firedrill("run", drill, "--yes", ...settings.flatMap((one) => ["--set", one]));
    const keep = process.env["FIREDRILL_TEST_KEEP"];
    if (keep) cpSync(user.folder, join(keep, shop.name), { recursive: true });
    assert.equal(ended.code, code, ended.stdout + ended.stderr);
    return [user.report(), await witness.stop()];
  }

  /** An overloaded pod turns only some requests away, maybe none of the witness's, and queues the rest for longer. */
  const queuedMs = 500;

  /** The witness met the overload, but lost no request after the load is said to have been carried. */
  function assertCarried({ run, slos }: JudgedRun, { answers }: Seen): void {
    const faultMs = Date.parse(run.firstFaultAt!);
    const carriedMs = faultMs + slos[0]!.times![0]!.length.max + 1_000;
    const meanwhile = answers.filter(({ atMs }) => atMs > faultMs && atMs < carriedMs);
    assert.ok(
      meanwhile.some((one) => !isGood(one) || one.tookMs > queuedMs),
      "the witness met no overload",
    );
    assert.deepEqual(
      answers.filter((one) => one.atMs >= carriedMs && !isGood(one)),
      [],
    );
  }

  const checkout = ["workload=checkout", "path=/", "carried-within=60s"];
  const countPods = async (): Promise<number> => (await shop.pods("app=checkout")).length;

  it("a surge is carried, and the extra pods go again without a loss", async () => {
    await setUp();
    const surge = [`rate=${baseRate / 2}/s`, "to=5x", "scale-back=true"];
    const [run, seen] = await runWitnessed(0, "traffic-surge", ...checkout, ...surge);
    assertCarried(run, seen);
    assert.equal(await countPods(), 1);
  });

  it("the autoscaler replaces lost capacity", async () => {
    // Without load, it would scale down before the drill begins.
    await setUp({ replicas: 2, autoscaler: { minReplicas: 1, maxReplicas: 2, behavior: {} } });
    const [run, seen] = await runWitnessed(0, "capacity-loss-under-load", ...checkout, `rate=${2 * baseRate}/s`);
    assertCarried(run, seen);
    assert.equal(await countPods(), 2);
  });

  it("a zone's pods are lost at the peak, and the surge lasts until the load is carried again", async () => {
    const labelSelector = { matchLabels: { app: "checkout" } };
    const spread = { maxSkew: 1, topologyKey: "topology.kubernetes.io/zone", whenUnsatisfiable: "DoNotSchedule" };
    const pod = { topologySpreadConstraints: [{ ...spread, labelSelector }] };
    // Zones are labels of nodes.
    await setUp({ replicas: 2, args: ["--start-ms=10000"], pod }, clusterAdmin);
    const { name } = shop;
    const select = { namespace: name, owner: "deployment/checkout" };
    const drill = user.write("peak.yaml", {
      name: "zone-at-peak",
      title: "Lose a zone's pods at the peak",
      why: "It may happen.",
      probes: {
        requests: { kind: "http", service: `${name}/checkout`, path: "/", rate: "8/s", every: "500ms", timeout: "2s" },
        autoscaler: { kind: "autoscaler", select },
      },
      baseline: { for: "5s", within: "3m" },
      faults: [
        { id: "surge", kind: "surge", probe: "requests", to: "3x", ramp: "3s" },
        { id: "zone", kind: "pod-kill", after: "surge", at: "4s", graceSeconds: 0, select: { ...select, zone: "any" } },
      ],
      slos: [{ name: "the load is carried", probe: "requests", recoversWithin: "45s", from: "surge" }],
      recovery: { timeout: "4m", stableFor: "5s" },
    });
    const [run, seen] = await runWitnessed(0, drill);
    assertCarried(run, seen);
  });

  it("the example holds from a laptop, through an observer", async () => {
    const namespace = await createNamespace("example");
    await followPage("examples/autoscaling/README.md", {
      shell: from("laptop", "bash"),
      variables: { KUBECONFIG: await namespace.admin(), PATH: programPath },
      replace: { "node:26-slim": images.node, shop: namespace.name },
    });
  });
});
