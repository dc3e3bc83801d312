import assert from "node:assert/strict";
import type { NodeGlance, PodGlance } from "../../lab/kubernetes/cluster.ts";
import { crowdedPod } from "../../lab/world/heal-kubernetes.ts";

const nodes = ["a", "b", "c"].flatMap((zone) =>
  [1, 2].map((n): NodeGlance => ({ name: `${zone}${n}`, zone, instanceId: null, ready: true, unschedulable: false })),
);
const pod = (name: string, node: string, namespace = "bank"): PodGlance => ({
  namespace,
  name,
  node,
  address: null,
  phase: "Running",
  ready: true,
  terminating: false,
  mirror: false,
});
const crowded = (...pods: PodGlance[]): string | undefined => crowdedPod({ nodes, pods })?.name;

describe("a lab's service pods after a reset", () => {
  it("stay put if each zone has one, or none has two", () => {
    assert.equal(
      crowded(
        pod("api-gateway-1", "a1"),
        pod("api-gateway-2", "b1"),
        pod("api-gateway-3", "c2"),
        pod("cards-1", "a1"),
        pod("cards-2", "b2"),
      ),
      undefined,
    );
    assert.equal(
      crowded(...["a1", "a2", "b1", "b2", "c1", "c2"].map((node, n) => pod(`web-${n}`, node, "shop"))),
      undefined,
    );
  });

  it("move from a zone with two to a zone with none", () => {
    assert.equal(
      crowded(pod("api-gateway-1", "a1"), pod("api-gateway-2", "b1"), pod("api-gateway-3", "b2")),
      "api-gateway-3",
    );
    assert.equal(crowded(pod("cards-1", "c1"), pod("cards-2", "c2")), "cards-2");
  });

  it("stay put if a lost zone can't have moved them", () => {
    assert.equal(
      crowded(pod("nats-0", "a1", "events"), pod("nats-1", "a2", "events"), pod("other-1", "a1"), pod("other-2", "a2")),
      undefined,
    );
  });
});
