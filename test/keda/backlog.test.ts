import assert from "node:assert/strict";
import { api, until } from "../kubelets/cluster/index.ts";
import type { Raw } from "../raw.ts";
import { verdictText } from "../verdict-text.ts";
import { useKeda } from "./platform/install.ts";
import { addShopImages, createShop, type Shop } from "./platform/shop.ts";
import { runWitnessed } from "./platform/witness.ts";

describe("a worker that real KEDA scales on its backlog in NATS", () => {
  useKeda();
  before(addShopImages);
  let shop: Shop;
  beforeEach(async () => {
    shop = await createShop("worker");
  });

  /** KEDA leaves it alone for an hour, until this command shortens that. */
  const sleepy = { minReplicaCount: 0, initialCooldownPeriod: 3_600, cooldownPeriod: 1 };
  const endCooldown = `kubectl patch scaledobject/worker --type=merge --patch='{"spec":{"initialCooldownPeriod":0}}'`;

  /** Without a drill, `during` would wait ten minutes for a pod. */
  async function during(script: string) {
    const user = await shop.initUser();
    const drill = user.write("worker.yaml", {
      ...{ name: "worker", title: "Watch the worker", why: "It should stay available." },
      probes: { worker: { kind: "workload-available", select: { namespace: shop.name, owner: "deployment/worker" } } },
      baseline: { for: "3s" },
      faults: [{ id: "pod", kind: "pod-kill", select: { namespace: shop.name, owner: "deployment/worker" } }],
      slos: [{ name: "the worker recovers", probe: "worker", recoversWithin: "40s" }],
      recovery: { timeout: "45s", stableFor: "3s" },
    });
    return runWitnessed(shop, user, "worker", ["during", `--drill=${drill}`, "--", "sh", "-ec", script]);
  }

  it("has no outage when it is idle and scaled to zero", async () => {
    await shop.startWorker(sleepy);
    const { code, output, desired } = await during(`${endCooldown}; kubectl wait --for=delete pod -l app=worker`);
    assert.equal(code, 0, output);
    assert.deepEqual(desired, [1, 0]);
    assert.match(output, /deployment\/worker was scaled from 1 to 0 replicas/);
  });

  it("has not recovered when it crashes and is scaled to zero", async () => {
    await shop.startWorker(sleepy);
    const crashing = { name: "app", args: ["no-such-role"] };
    const release = {
      spec: { strategy: { rollingUpdate: { maxUnavailable: 1 } }, template: { spec: { containers: [crashing] } } },
    };
    const { code, output, desired, ready } = await during(
      `kubectl patch deployment/worker --patch='${JSON.stringify(release)}'
      until kubectl get pods -l app=worker | grep -qE 'Error|CrashLoopBackOff'; do sleep 1; done
      ${endCooldown}`,
    );
    assert.equal(code, 4, output);
    assert.match(
      output,
      /INCONCLUSIVE [^]*Recovery .* was scaled down with 0 of 1 ready, and no pod has become ready since/,
    );
    assert.deepEqual([desired, ready].map(String), ["1,0", "1,0"]);
  });

  it("is started again by KEDA when the backlog drill stops it", async () => {
    await shop.startWorker({ minReplicaCount: 0, initialCooldownPeriod: 3_600 });
    // The drill posts its payments to a proxy on each node.
    const labels = { app: "proxy" };
    const containers = [{ name: "app", image: shop.image, args: ["hub"], env: [{ name: "PORT", value: "4140" }] }];
    await shop.apply({
      ...{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "proxy" } },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { hostNetwork: true, containers } },
      },
    });
    await until("the proxies", async () => {
      return (await shop.pods("app=proxy")).filter(({ status }) => status?.phase === "Running").length === 3;
    });
    const { spec } = await api<Raw>(`/api/v1/namespaces/${shop.name}/services/nats`);
    const user = await shop.initUser({
      namespaces: [],
      edit(environment) {
        environment.events = { nats: { servers: `${spec.clusterIP}:4222` }, topics: ["payments.*"], maxRate: "20/s" };
        environment.traffic.hosts.push("api-gateway");
      },
    });
    const sets = [`namespace=${shop.name}`, "workload=deployment/worker", "away-for=30s"].map((one) => `--set=${one}`);
    const { code, output, desired } = await runWitnessed(shop, user, "worker", ["run", "backlog", "--yes", ...sets]);
    assert.equal(code, 0, output);
    assert.deepEqual(desired.slice(0, 3), [1, 0, 1]);
    assert.match(verdictText(user.report().verdict), /Fault: .*; the platform reversed that by itself/);
  });
});
