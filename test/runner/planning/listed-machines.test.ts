import assert from "node:assert/strict";
import type { Target } from "../../../runner/core/index.ts";
import { targetOf } from "../../../runner/kinds/index.ts";
import { targetPolicyRefusals } from "../../../runner/planning/target-policy.ts";
import { listedMachines } from "../../../runner/platform/index.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { faultOn, kubernetes, nodesOf } from "./sample-plan.ts";

describe("deny outside AWS, where the file calls the machine of node-1 m1", () => {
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

  it("protects the node of a denied machine, with or without reach", () => {
    for (const deny of [{ names: ["m1"] }, { tags: { tier: "db" } }])
      for (const hasReach of [true, false]) {
        assert.match(refusals(nodesOf(inventory, 1), deny, hasReach), /hit machine m1 of node node-1, which .* denies/);
        assert.equal(refusals(nodesOf(inventory, 2), deny, hasReach), "");
      }
  });

  it("protects the machine of a denied node, and its processes", () => {
    for (const target of [whole, kubelet]) {
      assert.match(refusals([target], { names: ["node-1"] }), /hit node node-1, which .* denies/);
      assert.equal(refusals([target], { names: ["node-2"] }), "");
    }
  });

  it("protects the machine of a denied pod", () =>
    assert.match(refusals([whole], { names: ["web-1"] }), /hit pod web-1 in shop, which .* denies/));
});
