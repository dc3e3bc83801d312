import assert from "node:assert/strict";
import { isGood } from "../kubelets/cluster/client.ts";
import { kubectl, until, type User } from "../kubelets/cluster/index.ts";
import { afterTest } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { adapter, kedaNamespace, useKeda } from "./platform/install.ts";
import { addShopImages, createShop, type Shop } from "./platform/shop.ts";
import { runWitnessed } from "./platform/witness.ts";

/** With the witness's request a second, from 5 to 17: a load for one pod, and then for three. */
const surge = ["rate=4/s", "to=4x", "availability=10%"];
const inVain = [...surge, "carried-within=15s", "max-duration=30s"];

describe("a service that real KEDA scales on its requests", () => {
  useKeda();
  before(addShopImages);
  let shop: Shop;
  beforeEach(async () => {
    shop = await createShop("web");
  });

  function run(user: User, drill: string, settings: readonly string[]) {
    const sets = ["workload=web", "path=/", ...settings].map((one) => `--set=${one}`);
    return runWitnessed(shop, user, "web", ["run", drill, "--yes", ...sets]);
  }

  /** Runs beside a client, which has to lose requests. In a run that holds, it must lose none once the load is carried. */
  async function overload(exitCode: number, drill: string, settings: readonly string[], someone?: User) {
    const user = someone ?? (await shop.initUser());
    const client = await shop.client("web", { perSecond: 1 });
    const seen = await run(user, drill, settings);
    const { answers, failed, sent } = await client.stop();
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(`the client lost ${failed} of ${sent}`);
    assert.equal(seen.code, exitCode, seen.output);
    const report = user.report();
    if (exitCode === 0) {
      const carriedMs = Date.parse(report.run.firstFaultAt!) + report.slos[0]!.times![0]!.length.max + 1_000;
      assert.deepEqual(
        answers.filter((one) => one.atMs > carriedMs && !isGood(one)),
        [],
      );
    }
    return { ...seen, told: verdictText(report.verdict), scaling: report.scaling![0]! };
  }

  it("holds in a surge, with the pods that kubectl saw", async () => {
    await shop.startWeb();
    const { told, scaling, ready } = await overload(0, "traffic-surge", surge);
    assert.match(told, new RegExp(`the autoscaler scaled web from 1 to ${Math.max(...ready)} pods`));
    assert.equal(scaling.autoscaler, "scaledobject/web");
  });

  it("breaks at its maximum", async () => {
    await shop.startWeb({ maxReplicaCount: 2 });
    const { told, ready } = await overload(1, "traffic-surge", [...inVain, "to=6x", "max-duration=40s"]);
    assert.match(told, /the autoscaler is at its maximum of 2/);
    assert.deepEqual(ready, [1, 2]);
  });

  it("is not surged while it is paused", async () => {
    await shop.startWeb();
    await shop.kubectl("annotate", "scaledobject/web", "autoscaling.keda.sh/paused=true");
    await until("KEDA to delete its autoscaler", async () => {
      return (await shop.names("autoscaling/v2/horizontalpodautoscalers")).length === 0;
    });
    const { code, output } = await run(await shop.initUser(), "traffic-surge", surge);
    assert.equal(code, 2, output);
    assert.match(output, /scaledobject\/web is paused/);
  });

  it("breaks on too small a fallback, and names the missing metric", async () => {
    await shop.startWeb({ fallback: { failureThreshold: 1, replicas: 2 } });
    await shop.kubectl("delete", "deployment/hub");
    await shop.untilCondition("web", "Fallback");
    await until("the fallback's pods", async () => (await shop.pods("app=web")).length === 2);
    await shop.rolledOut("web");
    const { told, desired } = await overload(1, "traffic-surge", [...inVain, "to=6x"]);
    assert.match(told, /left web at 2 pods[^]*Cause: KEDA gets no metric, and uses its fallback replicas/);
    assert.deepEqual(desired, [2]);
  });

  it("scales on one trigger of two", async () => {
    await shop.startWeb({ triggers: [shop.rateTrigger("missing"), shop.rateTrigger()] });
    const { told, output, ready } = await overload(0, "traffic-surge", surge);
    assert.match(told, new RegExp(`the autoscaler scaled web from 1 to ${Math.max(...ready)} pods`));
    assert.doesNotMatch(output, /inactive|gets no metric/);
  });

  it("gets lost capacity back", async () => {
    await shop.startWeb({}, 3);
    const { told, desired } = await overload(0, "capacity-loss-under-load", ["rate=15/s", "availability=10%"]);
    assert.match(told, /the autoscaler scaled web from 1 to 3 pods/);
    assert.deepEqual(desired, [3, 1, 3]);
  });

  it("is woken from zero by the load before a surge", async () => {
    await shop.startWeb({ minReplicaCount: 0, cooldownPeriod: 10 });
    await until("KEDA to scale it to zero", async () => (await shop.pods("app=web")).length === 0);
    const user = await shop.initUser();
    const { code, output, ready } = await run(user, "traffic-surge", [...surge, "service=hub", "path=/forward"]);
    assert.equal(code, 0, output);
    assert.equal(ready[0], 0);
    assert.match(verdictText(user.report().verdict), new RegExp(`scaled web from 1 to ${Math.max(...ready)} pods`));
  });

  it("breaks without KEDA's metrics server, which comes back", async () => {
    await shop.startWeb();
    const inKeda = (...args: string[]) => kubectl(`--namespace=${kedaNamespace}`, ...args);
    afterTest(() => inKeda("label", `deployment/${adapter}`, "drills-"));
    await inKeda("label", `deployment/${adapter}`, "drills=allowed");
    const user = await shop.initUser({ namespaces: [kedaNamespace] });
    const server = [
      `namespace=${shop.name}`,
      `metrics-namespace=${kedaNamespace}`,
      `metrics-server=deployment/${adapter}`,
    ];
    const { told } = await overload(1, "traffic-surge-without-metrics", [...inVain, ...server], user);
    assert.match(told, /the autoscaler gets no metric \(unable to fetch metrics from external metrics API: /);
    assert.equal(await inKeda("get", `deployment/${adapter}`, "--output=jsonpath={.status.readyReplicas}"), "1");
  });
});
