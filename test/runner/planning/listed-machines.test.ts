import assert from "node:assert/strict";
import type { Target } from "../../../runner/core/index.ts";
import { fromNode } from "../../../runner/faults/kubernetes/containers/signal-from-node.ts";
import { loadKinds, targetOf } from "../../../runner/kinds/index.ts";
import { targetPolicyRefusals } from "../../../runner/planning/target-policy.ts";
import { listedMachines } from "../../../runner/platform/index.ts";
import nodesReady from "../../../runner/probes/kubernetes/nodes-ready/nodes-ready.ts";
import { brokerCaveats } from "../../../runner/planning/broker-caveats.ts";
import { BrokerChecks } from "../../../runner/targets/broker-checks.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { faultOn, kubernetes, nodesOf } from "./sample-plan.ts";

describe("outside AWS, where the file calls the machine of node-1 m1,", () => {
  const machines = [{ name: "m1", address: "10.0.0.1", zone: "", roles: [], tags: { tier: "db" } }];
  const listed = listedMachines(sampleEnvironment({ machines }));
  const cluster = new FakeAws().inventory().kubernetes;
  const nodes = cluster.nodes.map((node, n) => ({ ...node, instanceId: undefined, address: `10.0.0.${n + 1}` }));
  const inventory = { instances: [], groups: [], volumes: [], etcd: undefined, kubernetes: { ...cluster, nodes } };
  const whole = targetOf(listed[0]!, inventory);
  const kubelet: Target = { ...whole, kind: "process", id: "m1/kubelet", name: "kubelet on m1", machine: "m1" };

  function refusals(targets: Target[], deny: object, hasReach = true): string {
    const environment = sampleEnvironment({ aws: undefined, kubernetes, machines, deny });
    const seen = hasReach ? { ...inventory, machines: listed } : inventory;
    return targetPolicyRefusals(faultOn(targets), environment, seen).join("\n");
  }

  it("deny protects the node of a denied machine, with or without reach", () => {
    for (const deny of [{ names: ["m1"] }, { tags: { tier: "db" } }])
      for (const hasReach of [true, false]) {
        assert.match(refusals(nodesOf(inventory, 1), deny, hasReach), /hit machine m1 of node node-1, which .* denies/);
        assert.equal(refusals(nodesOf(inventory, 2), deny, hasReach), "");
      }
  });

  it("deny protects the machine of a denied node, and its processes", () => {
    for (const target of [whole, kubelet]) {
      assert.match(refusals([target], { names: ["node-1"] }), /hit node node-1, which .* denies/);
      assert.equal(refusals([target], { names: ["node-2"] }), "");
    }
  });

  it("deny protects the machine of a denied pod", () =>
    assert.match(refusals([whole], { names: ["web-1"] }), /hit pod web-1 in shop, which .* denies/));

  it("deny keeps container-signal off a denied node", async () => {
    const environment = sampleEnvironment({ kubernetes, machines, reach: { ssh: {} }, deny: { names: ["node-1"] } });
    const pod = cluster.pods.find(({ node }) => node === "node-1");
    const context = { world: { environment }, inventory: { ...inventory, machines: listed } };
    assert.deepEqual(await fromNode.preflight({ pod } as never, context as never), {
      refused: "it runs on m1, which environment staging denies (deny.names: node-1)",
    });
  });

  it("a fault on m1 is predicted to take the node down", () => {
    const input = { inventory: { ...inventory, machines: listed }, hit: [{ ...whole, silenced: true }], killed: [] };
    assert.equal(nodesReady.predict!({} as never, input as never)?.down, "yes");
  });

  it("a run waits for a broker in a pod on m1", async () => {
    const pods = [{ ...cluster.pods.find(({ node }) => node === "node-1")!, address: "10.244.0.1" }];
    const environment = sampleEnvironment({
      kubernetes,
      machines,
      events: { kafka: { brokers: ["10.244.0.1:9092"] } },
    });
    const checks = new BrokerChecks({ world: { environment }, kinds: await loadKinds() } as never);
    await checks.preflight();
    const seen = { ...inventory, kubernetes: { ...cluster, nodes, pods } };
    const requirements = checks.requirements({ targets: [whole] }, seen)(whole);
    assert.deepEqual(
      requirements.map(({ code }) => code),
      ["in-sync"],
    );
  });

  it("a plan says which topics have no replica outside m1", async () => {
    const environment = sampleEnvironment({ machines, events: { kafka: { brokers: ["m1:9092"] } } });
    const topic = (name: string, ...replicas: string[]) => ({ name, partitions: [{ replicas, inSync: replicas }] });
    const log = {
      quorum: async () => ({ unknown: "not asked" }),
      state: async () => ({
        brokers: [{ name: "b1", hosts: [whole.address], port: 9092 }],
        topics: [topic("audit", "b1"), topic("orders", "b1", "b2")],
      }),
    };
    const world = { environment, events: async () => log, dns: async () => ({}) };
    const input = { world, kinds: await loadKinds(), scenario: { probes: {}, faults: [] } };
    const [caveat, ...others] = await brokerCaveats([{ targets: [whole] }] as never, inventory, input as never);
    assert.match(caveat!, /^no failover is possible for audit, because the fault hits every replica/);
    assert.deepEqual(others, []);
    const probing = { ...input, scenario: { probes: { events: { kind: "events", topic: "orders" } }, faults: [] } };
    const [unprobed] = await brokerCaveats([{ targets: [whole] }] as never, inventory, probing as never);
    assert.match(unprobed!, /^the drill sends no events to audit, so it doesn't measure the outage there/);
    const other = { ...whole, kind: "process", machine: whole.id, port: 9093 };
    assert.deepEqual(await brokerCaveats([{ targets: [other] }] as never, inventory, input as never), []);
  });
});
