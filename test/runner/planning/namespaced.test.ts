import assert from "node:assert/strict";
import type { Inventory, Labels, Target } from "../../../runner/core/index.ts";
import { matchPods } from "../../../runner/kinds/index.ts";
import { refusalsFor } from "../../../runner/planning/guard.ts";
import { requireWithinNamespaces } from "../../../runner/planning/namespaced.ts";
import { rightsOf } from "../../../runner/planning/permissions.ts";
import { namespaceLimit } from "../../../runner/platform/kubernetes/namespaced.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { kinds } from "./prepared.ts";
import { faultOn, guardInput, identity, machinesOf, podsOf } from "./sample-plan.ts";

const unidentified = { kubeconfig: "/k", context: "staging", namespaces: ["shop"] };
const kubernetes = { ...unidentified, namespaceUid: "shop-1" };
const optIn = { labels: { drills: "allowed" } };

/** @param labels those of deployment/web */
function inventoryWith(labels: Labels = {}): Inventory {
  const inventory = new FakeAws().inventory();
  const { pods, workloads, namespaces } = inventory.kubernetes;
  return {
    ...inventory,
    kubernetes: {
      uid: "shop-1",
      namespaced: true,
      nodes: [],
      namespaces: namespaces.filter(({ name }) => name === "shop"),
      pods: pods.map((pod) => ({ ...pod, zone: "" })),
      workloads: workloads.map((one) => (one.name === "web" ? { ...one, labels } : one)),
    },
  };
}

describe("a drill with the rights of one namespace", () => {
  const inventory = inventoryWith();
  const environment = sampleEnvironment({ kubernetes });
  const pod = podsOf(inventory, "web-1");
  const refusals = (targets: readonly Target[], { file = {}, labels = {}, input = {} } = {}): string =>
    refusalsFor(
      guardInput(inventoryWith(labels), [faultOn(targets)], {
        environment: sampleEnvironment({ kubernetes, ...file }),
        identity: { ...identity, clusterUid: "shop-1" },
        ...input,
      }),
    ).join("\n");

  it("hits the pods of a workload that has opted in, and no others", () => {
    assert.match(refusals(pod, { file: { optIn } }), /-n shop label deployment\/web drills=allowed\n$/);
    assert.equal(refusals(pod, { file: { optIn }, ...optIn }), "");
    assert.match(refusals(podsOf(inventory, "db-0"), { file: { optIn }, ...optIn }), /label statefulset\/db/);
  });

  it("spares the pods of a workload whose label is denied", () => {
    const labels = { tier: "ledger" };
    assert.match(refusals(pod, { file: { deny: { labels } }, labels }), /deny\.labels tier: ledger/);
  });

  it("treats a workload's labels as a user who sees the whole cluster does", () => {
    const whole = new FakeAws().inventory();
    const { workloads } = inventoryWith(optIn.labels).kubernetes!;
    const seen = { ...whole, kubernetes: { ...whole.kubernetes, workloads } };
    const refusalsOf = (name: string, file: Record<string, unknown>): string =>
      refusalsFor(
        guardInput(seen, [faultOn(podsOf(seen, name))], {
          environment: sampleEnvironment({ kubernetes: { ...unidentified, clusterUid: identity.clusterUid }, ...file }),
        }),
      ).join();
    assert.equal(refusalsOf("web-1", { optIn }), "");
    assert.match(refusalsOf("db-0", { optIn }), /drills=allowed/);
    assert.match(refusalsOf("web-1", { deny: optIn }), /deny\.labels drills: allowed/);
  });

  it("is refused in another cluster's namespace of the same name", () => {
    const input = { identity: { ...identity, clusterUid: "shop-2" } };
    assert.match(refusals(pod, { input }), /namespace shop has uid shop-2, but the environment file names shop-1/);
  });

  it("hits no machine, since it may be a node", () => {
    assert.match(refusals(machinesOf(inventory, 1)), /machines that may be nodes/);
  });

  it("runs in a pod whose node is unknown, and doesn't hit itself", () => {
    const inPod = {
      file: { kubernetes: { ...kubernetes, kubeconfig: "in-cluster" } },
      input: { ownPlace: { node: "unlisted", namespace: "shop", pod: "web-2" } },
    };
    assert.equal(refusals(pod, inPod), "");
    assert.match(refusals(podsOf(inventory, "web-2"), inPod), /which is firedrill itself/);
  });

  for (const [part, spec, says] of [
    ["fault", { kind: "pod-kill", select: { zone: { any: "zone" } } }, /selects by zone/],
    ["fault", { kind: "pod-kill", select: { notZone: "a" } }, /selects by zone/],
    ["fault", { kind: "pod-kill", select: { pick: "one-per-zone" } }, /selects by zone/],
    ["fault", { kind: "node-drain" }, /needs all pods/],
    ["probe", { kind: "pods-ready", atLeast: 1, select: { notZone: "a" } }, /selects by zone/],
    ["probe", { kind: "nodes-ready" }, /needs all nodes/],
    ["probe", { kind: "http", url: "http://web", via: "node-local" }, /needs all nodes/],
  ] as const)
    it(`refuses the ${part} ${JSON.stringify(spec)}`, () => {
      const scenario = sampleScenario(
        part === "fault" ? { faults: [{ id: "f", ...spec }], probes: {} } : { faults: [], probes: { p: spec } },
      );
      assert.throws(() => requireWithinNamespaces(scenario, kinds, { environment, inventory }), says);
    });

  it("doesn't take pods in an unknown zone to be outside a given one", () => {
    assert.throws(() => matchPods(inventory.kubernetes!, { notZone: "a" }), /can't be selected by zone/);
  });

  it("asks for nothing outside the namespace", () => {
    const faults = ["pod-kill", "pod-evict", "deployment-scale", "rollout-restart", "network-deny", "container-signal"];
    const probes = ["pods-ready", "pods-gone", "endpoints", "workload-available"];
    const scenario = sampleScenario({
      faults: faults.map((kind) => ({ id: kind, kind })),
      probes: Object.fromEntries(probes.map((kind) => [kind, { kind }])),
    });
    const { rbac } = rightsOf([scenario], kinds, { environment, looks: true, harness: true });
    assert.deepEqual(
      rbac.filter(({ namespace }) => namespace !== "shop"),
      [],
    );
  });

  it("doesn't lose sight of the nodes when a restarted API server denies them for a moment", async () => {
    const answers = [true, true, false, false, true];
    const request = async () => ({ status: { allowed: answers.shift() } }) as never;
    const limitedTo = namespaceLimit(unidentified, { request });
    assert.equal(await limitedTo(), undefined);
    assert.equal(await limitedTo(), undefined);
  });

  it("needs the namespace whose uid the file gives, and no second identity", () => {
    assert.throws(() => sampleEnvironment({ kubernetes: { ...kubernetes, namespaces: [] } }), /its namespace first/);
    assert.throws(() => sampleEnvironment({ kubernetes: { ...kubernetes, clusterUid: "c" } }), /either this or/);
  });
});
