import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { afterTest } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { baseRate, deployAutoscaled, useAutoscaling, type AutoscaledOptions } from "./autoscaling/index.ts";
import { usageRise, watchScaling } from "./autoscaling/witness.ts";
import { createNamespace, images, newUser, nodes, until, type Namespace } from "./cluster/index.ts";

/** kubectl gets each event on a connection of its own, and has to print it. */
const kubectlDelayMs = 100;

async function newShop(prefix: string, options?: AutoscaledOptions): Promise<Namespace> {
  const shop = await createNamespace(prefix, { labels: { drills: "allowed" } });
  await deployAutoscaled(shop, "checkout", options);
  return shop;
}

/** With FIREDRILL_TEST_KEEP=<folder>, the run is kept there. */
async function surge(shop: Namespace, exitCode: number, settings: Record<string, string>) {
  const user = newUser({ kubeconfig: await shop.admin() });
  const keep = process.env["FIREDRILL_TEST_KEEP"];
  if (keep) afterTest(() => cpSync(user.folder, join(keep, shop.name), { recursive: true }));
  await user.expectExit(0, "init", "--namespace", shop.name);
  const all = { workload: "checkout", to: "3x", path: "/", rate: `${baseRate}/s`, availability: "10%", ...settings };
  const sets = Object.entries(all).map(([key, value]) => `--set=${key}=${value}`);
  const { stdout } = await user.expectExit(exitCode, "run", "traffic-surge", "--yes", ...sets);
  return { stdout, report: user.report() };
}

/** No node fits a new pod of checkout while the pod `blocker` exists. */
async function blockedShop(prefix: string): Promise<Namespace> {
  const labels = { app: "blocker" };
  const rule = { labelSelector: { matchLabels: labels }, topologyKey: "kubernetes.io/os" };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [rule] } };
  const shop = await newShop(prefix, { pod: { affinity } });
  await shop.apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "blocker", labels },
    spec: {
      nodeName: nodes[0]!.name,
      terminationGracePeriodSeconds: 0,
      containers: [{ name: "app", image: images.app }],
    },
  });
  return shop;
}

function assertSteps(
  report: JudgedRun,
  witness: Awaited<ReturnType<typeof watchScaling>>,
  rise: [number, number],
): void {
  const zeroMs = Date.parse(report.run.firstFaultAt!);
  const steps = report.waterfall[0]!.steps.filter(({ source }) => source === "kubernetes");
  steps.forEach(({ step, at, note }, index) => {
    const printedMs = step.startsWith("autoscaler decided")
      ? witness.desiredMs(Number.parseInt(note) + 1)
      : step.startsWith("pod ready")
        ? witness.readyMs(Number.parseInt(note))
        : witness.scheduledMs(Number.parseInt(steps[index + 1]!.note));
    const [fromMs, toMs] = (step === "metric rose" ? rise : [printedMs! - kubectlDelayMs, printedMs!]).map(
      (ms) => ms - zeroMs,
    );
    const both = `${step}: ${Math.round(at!.min)} to ${Math.round(at!.max)} ms, witness at ${toMs} ms`;
    console.log(`      ${both}`);
    assert.ok(at!.min <= toMs! && fromMs! <= at!.max, both);
  });
}

describe("traffic-surge on real kubelets", function () {
  this.timeout("8m");
  useAutoscaling();

  it("holds for a sound autoscaler, with the times that kubectl saw", async () => {
    const shop = await newShop("sound");
    const witness = await watchScaling(shop, "checkout");
    const [{ report }, rise] = await Promise.all([
      surge(shop, 0, { "carried-within": "100s" }),
      usageRise(shop, "checkout", 78),
    ]);
    assert.match(verdictText(report.verdict), /Recovery: the autoscaler scaled checkout from 1 to [34] pods/);
    assert.match(
      verdictText(report.verdict),
      /it took .* for the metric to rise, .* for the autoscaler to decide.* for the new pods to become ready/,
    );
    assertSteps(report, witness, rise);
  });

  it("breaks if a node comes late, and shows the wait", async () => {
    const shop = await blockedShop("late");
    const witness = await watchScaling(shop, "checkout");
    const [{ report }, rise] = await Promise.all([
      surge(shop, 1, { "carried-within": "20s", "max-duration": "150s" }),
      usageRise(shop, "checkout", 78),
      until("a pod to wait for 15 s", () => Date.now() - (witness.desiredMs(2) ?? Infinity) > 15_000, 300_000).then(
        () => shop.kubectl("delete", "pod", "blocker"),
      ),
    ]);
    assert.match(
      verdictText(report.verdict),
      /^Broken: The service took .* to carry the higher load \(limit 20 s\)\.[^]*Impact: \d+ of \d+ requests failed/,
    );
    assert.match(
      verdictText(report.verdict),
      /it took .* for the metric to rise, .* to decide, .* for a node to have room.* to become ready/,
    );
    assert.equal(report.scaling![0]!.stoppedBy, undefined);
    assertSteps(report, witness, rise);
  });

  async function expectObstacle(shop: Namespace, code: string, words: RegExp, settings: Record<string, string>) {
    const { report } = await surge(shop, 1, { "carried-within": "10s", "settles-within": "60s", ...settings });
    assert.equal(report.scaling![0]!.stoppedBy?.code, code);
    assert.match(report.verdict.summary, /^The service still could not carry the higher load/);
    assert.match(String(report.verdict.fields?.cause), words);
  }

  it("names a missing resource request", async () => {
    const sidecars = [{ name: "logs", image: images.app, args: ["--port=8081"] }];
    const shop = await newShop("no-request", { active: false, sidecars });
    await expectObstacle(shop, "no-resource-request", /cpu in container logs/, { "max-duration": "20s" });
  });

  it("names a quota", async () => {
    // A quota on pods or CPU would keep the observers out too.
    const resources = { limits: { cpu: "100m" }, requests: { "ephemeral-storage": "1Mi" } };
    const shop = await newShop("quota", { container: { resources } });
    const spec = { hard: { "requests.ephemeral-storage": "1Mi" } };
    await shop.apply({ apiVersion: "v1", kind: "ResourceQuota", metadata: { name: "team" }, spec });
    await expectObstacle(shop, "quota", /a quota allows no more \(team, requested: /, { "max-duration": "45s" });
  });

  it("names that no node fits", async () => {
    const shop = await blockedShop("no-node");
    await expectObstacle(shop, "no-node-fits", /0\/3 nodes are available: .*anti-affinity/, { "max-duration": "45s" });
  });

  it("names kept connections", async () => {
    const settings = { connection: "keep-alive", "max-duration": "80s" };
    const shop = await newShop("kept");
    // The probe opens another connection whenever all are busy, and one that reaches a new pod would end the overload.
    await shop.kubectl("patch", "service/checkout", '--patch={"spec":{"sessionAffinity":"ClientIP"}}');
    await expectObstacle(shop, "kept-connections", /the new pods stay idle/, settings);
  });
});
