import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { usualEnvironmentFile } from "../../cli/options.ts";
import type { SurveyPlan, SurveyResult } from "../../runner/campaigns/index.ts";
import type { Forecast } from "../../runner/forecast/index.ts";
import { eventually } from "../eventually.ts";
import { afterTest, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { autoscalerOf, baseRate, deployAutoscaled, useAutoscaling } from "./autoscaling/index.ts";
import {
  api,
  createNamespace,
  kubectl,
  newUser,
  requireNoRequests,
  until,
  type Namespace,
  type User,
} from "./cluster/index.ts";

const set = (...settings: string[]): string[] => settings.flatMap((one) => ["--set", one]);

describe("Kubernetes' own autoscaler:", function () {
  this.timeout("15m");
  useAutoscaling();
  let shop: Namespace;

  beforeEach(async () => {
    shop = await createNamespace("autoscaled", { labels: { drills: "allowed" } });
  });

  /** With more namespaces, it is the cluster's administrator. */
  async function initUser(...more: string[]): Promise<User> {
    const user = newUser({ place: "inside", ...(more.length === 0 && { kubeconfig: await shop.admin() }) });
    await user.expectExit(0, "init", "--name", shop.name, ...[shop.name, ...more].map((name) => `--namespace=${name}`));
    const environment = textAt(user.folder, usualEnvironmentFile);
    user.write(usualEnvironmentFile, environment.replace(/podsOfWorkload: \S*50%["']?/, "podsOfWorkload: all"));
    const keep = process.env["FIREDRILL_TEST_KEEP"];
    if (keep) afterTest(() => cpSync(user.folder, join(keep, shop.name), { recursive: true }));
    return user;
  }

  it("forecast and survey report those that are inactive or at their maximum, without a run", async () => {
    const target = { type: "AverageValue", averageValue: "1" };
    const queue = { type: "External", external: { metric: { name: "queue" }, target } };
    const memory = { type: "Resource", resource: { name: "memory", target } };
    await Promise.all([
      deployAutoscaled(shop, "sound"),
      deployAutoscaled(shop, "blind", { active: false, autoscaler: { metrics: [queue] } }),
      deployAutoscaled(shop, "unsized", { active: false, container: { resources: {} } }),
      deployAutoscaled(shop, "full", { autoscaler: { maxReplicas: 2, metrics: [memory] } }),
    ]);
    await until("the missing request to be noticed", async () =>
      JSON.stringify(await autoscalerOf(shop, "unsized")).includes("missing request"),
    );
    const user = await initUser();
    const { risks } = JSON.parse((await user.expectExit(0, "forecast", "--json")).stdout) as Forecast;
    assert.deepEqual(
      risks.flatMap(({ kind, says }) => (kind.startsWith("autoscaler") ? says.replace(`${shop.name}/`, "") : [])),
      [
        "the autoscaler blind is inactive: it gets no metric",
        "the autoscaler full has reached its maximum of 2",
        "the autoscaler unsized is inactive: a container has no resource request",
      ],
    );
    const { stdout } = await user.expectExit(0, "survey", "--plan");
    assert.deepEqual(stdout.match(/\w+(?= can't scale up)/g), ["blind", "full", "unsized"]);
    assert.doesNotMatch(stdout, /surge/);
    const plan = JSON.parse((await user.expectExit(0, "survey", "--plan", "--json", ...set("sound.surge=2x"))).stdout);
    assert.partialDeepStrictEqual((plan as SurveyPlan).cells.at(-1), {
      id: "sound/surge",
      entry: { set: { to: "2x" } },
    });
  });

  it("restoring the replicas that a drill took counts as recovery", async () => {
    await deployAutoscaled(shop, "checkout", { replicas: 2 });
    const user = await initUser();
    requireNoRequests(user);
    const select = { namespace: shop.name, owner: "deployment/checkout" };
    const drill = user.write("scaled-down.yaml", {
      name: "scaled-down",
      title: "Scale below the minimum",
      why: "The autoscaler should restore it.",
      probes: { pods: { kind: "workload-available", every: "250ms", select } },
      baseline: { for: "2s" },
      faults: [{ id: "down", kind: "deployment-scale", to: 1, for: "30s", select }],
      slos: [{ name: "all replicas are back", probe: "pods", recoversWithin: "60s" }],
      recovery: { timeout: "2m", stableFor: "3s" },
    });
    await user.expectExit(0, "run", drill, "--yes");
    assert.match(verdictText(user.report().verdict), /Fault: .*; the platform reversed that by itself/);
    assert.match(await shop.kubectl("events", "--for=hpa/checkout"), /New size: 2; reason: .*MinReplicas/);
    assert.doesNotMatch(await shop.kubectl("get", "deployment/checkout", "--output=yaml"), /firedrill\.dev/);
  });

  it("a survey's surge tells a service that scales from one that can't, and from one that needn't", async () => {
    await Promise.all([
      deployAutoscaled(shop, "capped", { autoscaler: { maxReplicas: 1 } }),
      deployAutoscaled(shop, "idle"),
      deployAutoscaled(shop, "sound"),
      shop.deploy("fixed", { replicas: 1 }),
    ]);
    const user = await initUser();
    const load = set("path=/", `rate=${baseRate / 2}/s`, "surge=5x", "carried-within=10s", "sound.carried-within=90s");
    const args = ["--yes", "--json", "--only=surge", ...load, ...set("idle.surge=1.2x")];
    const { survey, cells } = JSON.parse((await user.expectExit(1, "survey", ...args)).stdout) as SurveyResult;
    assert.deepEqual(
      cells.map(({ service, state, scaling, skipped }) => `${service} ${state} ${scaling ?? skipped?.code}`),
      ["capped broken stopped", "fixed not-run not-applicable", "idle held not-needed", "sound held scaled"],
    );
    assert.partialDeepStrictEqual(cells[0]!.causes, [{ code: "scaling-stopped", obstacle: { code: "at-maximum" } }]);
    assert.match(String(cells[0]!.fields?.cause), /its maximum of 1/);
    assert.match(String(cells[2]!.fields?.notTested), /autoscaling, as /);
    assert.match((await user.expectExit(1, "report", survey)).stdout, /^idle +○ no scaling/m);
    const rescaled = await shop.kubectl("get", "events", "--field-selector=reason=SuccessfulRescale");
    assert.deepEqual(new Set(rescaled.match(/(?<=horizontalpodautoscaler\/)\w+/g)), new Set(["sound"]));
  });

  for (const [replicas, code, outcome] of [
    [1, 1, "breaks a service that relies on scaling"],
    [3, 0, "is carried by one with spare pods"],
  ] as const)
    it(`a surge without metrics ${outcome}, and they come back`, async () => {
      await deployAutoscaled(shop, "checkout", { replicas });
      const label = (text: string) => kubectl("--namespace=kube-system", "label", "deployment/metrics-server", text);
      afterTest(() => label("drills-"));
      await label("drills=allowed");
      const user = await initUser("kube-system");
      const witness = await shop.client("checkout", { perSecond: 2 });
      const settings = set(
        "workload=checkout",
        "path=/",
        "rate=5/s",
        "to=4x",
        "carried-within=20s",
        "max-duration=40s",
      );
      await user.expectExit(code, "run", "traffic-surge-without-metrics", "--yes", ...settings);
      assert.equal((await witness.stop()).failed > 0, code === 1);
      if (code === 1) assert.equal(user.report().scaling?.[0]?.stoppedBy?.code, "no-metric");
      assert.match(await shop.kubectl("events", "--for=hpa/checkout"), /unable to handle the request/);
      // The API server finds a new metrics server only some time after it is ready.
      const hasAll = async () =>
        (await api<{ items: object[] }>("/apis/metrics.k8s.io/v1beta1/nodes")).items.length === 3;
      await eventually("the metrics of all nodes", hasAll, { everyMs: 500, retryErrors: true });
    });
});
