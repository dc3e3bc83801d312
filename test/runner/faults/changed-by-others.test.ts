import assert from "node:assert/strict";
import { loadKinds } from "../../../runner/kinds/index.ts";
import type { FakeAws } from "./aws/fake-aws.ts";
import { injected, selecting } from "./fault-under-test.ts";

const { faults } = await loadKinds();

/** Faults that mark one Kubernetes object: its resource and name, and the command that restores it by hand. */
const onObjects: readonly [kind: string, resource: string, name: string, byHand: RegExp][] = [
  ["container-signal", "pods", "web-1", / -n shop exec web-1 -c app -- /],
  [
    "cpu-throttle",
    "pods",
    "web-1",
    / -n shop patch pod web-1 --subresource resize --patch '.*"limits":\{"cpu":"500m"\},"requests":\{"cpu":"200m"\}/,
  ],
  ["mesh-latency", "pods", "agent-1", / -n shop annotate pod agent-1 firedrill\.dev\/delay-$/],
  ["deployment-scale", "deployments", "web", / -n shop scale deployment\/web --replicas=6$/],
  ["node-drain", "nodes", "node-2", / uncordon node-2$/],
];

describe("an undo", () => {
  for (const [kind, resource, name, byHand] of onObjects) {
    const spec = selecting(name);

    it(`of ${kind} leaves alone a new object with the same name`, async () => {
      const [one, plan] = await injected(faults[kind]!, spec);
      one.kubernetes.get(resource, name).metadata.uid = "another";
      one.aws.changes.length = 0;
      assert.match(await one.undo(plan), /^nothing to .*: no \w+ has the annotations of this run$/);
      assert.deepEqual(one.aws.changes, []);
    });

    it(`of ${kind} can be done by hand`, async () => {
      const [one, plan] = await injected(faults[kind]!, spec);
      assert.match(one.byHand(plan).join(), byHand);
    });
  }

  // test/contracts/whole-lives.test.ts checks that such a change stays, and that the run is not held.
  for (const [kind, resource, name, edit] of [
    ["cpu-throttle", "pods", "web-1", (pod) => (pod.spec.containers[0].resources.limits.cpu = "2")],
    ["mesh-latency", "pods", "agent-1", (pod) => (pod.metadata.annotations["firedrill.dev/delay"] = "{}")],
    ["deployment-scale", "deployments", "web", (deployment) => (deployment.spec.replicas = 9)],
    ["node-drain", "nodes", "node-2", (node) => delete node.spec.unschedulable],
  ] satisfies [string, string, string, (object: ReturnType<FakeAws["kubernetes"]["get"]>) => unknown][]) {
    it(`of ${kind} removes its marks from what someone else has changed`, async () => {
      const [one, plan] = await injected(faults[kind]!, selecting(name));
      edit(one.kubernetes.get(resource, name));
      assert.match(await one.undo(plan), /by someone else/);
      assert.equal(one.kubernetes.get(resource, name).metadata.annotations["firedrill.dev/run"], undefined);
    });
  }
});

describe("what another run has not undone yet", () => {
  for (const [kind, name, own, next] of [
    ["asg-suspend", "peer-2"],
    ["container-signal", "web-1"],
    ["cpu-throttle", "web-1"],
    ["deployment-scale", "web", {}, { to: 1 }],
    ["edge-rule", "web", { acl: "shop", url: "http://shop.example.com/" }],
    ["instance-isolate", "peer-2"],
    ["mesh-latency", "agent-1"],
    ["network-deny", "web-1"],
  ] as [string, string, object?, object?][]) {
    it(`is refused by ${kind}`, async () => {
      const spec = { select: { names: [name] }, ...own };
      const [one] = await injected(faults[kind]!, spec);
      const { objections } = await one.plan({ ...spec, ...next });
      assert.match(objections.join(), /carries the tags of run run-1; undo that first: firedrill recover run-1/);
    });
  }
});
