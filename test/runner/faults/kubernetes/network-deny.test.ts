import assert from "node:assert/strict";
import networkDeny from "../../../../runner/faults/kubernetes/network-deny/network-deny.ts";
import { lookupRequirements } from "../../../../runner/targets/lookups.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { kubernetes } from "../../planning/sample-plan.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { injected, planned, selecting, underTest } from "../fault-under-test.ts";

describe("network-deny", () => {
  it("releases the pods if it may not delete its policy, and deletes that later", async () => {
    const [one, plan] = await planned(networkDeny, selecting("web-1"));
    const labels = () => one.kubernetes.get("pods", "web-1").metadata.labels;
    const before = { ...labels() };
    await one.inject(plan);
    one.kubernetes.admits = ({ kind }) => kind !== "NetworkPolicy";
    await assert.rejects(one.undo(plan), { status: 422 });
    assert.deepEqual(labels(), before);
    one.kubernetes.admits = () => true;
    assert.match(await one.undo(plan), /^deleted network policy/);
  });

  it("cuts off only the picked pods, with its own policy", async () => {
    const [one, plan] = await injected(networkDeny, { select: { names: ["web-1", "web-4"] }, direction: "ingress" });
    const [policy] = one.kubernetes.all("networkpolicies");
    const [label, value] = Object.entries(policy.spec.podSelector.matchLabels)[0]!;
    const cut = [...one.kubernetes.objects.values()]
      .filter(({ metadata }) => metadata.labels?.[label] === value)
      .map(({ metadata }) => metadata.name);
    assert.deepEqual(cut, ["web-1", "web-4"]);
    assert.deepEqual(policy.spec.policyTypes, ["Ingress"]);
    assert.match(await one.undo(plan), /^deleted network policy firedrill-[0-9a-f]{16} in shop$/);
  });

  it("has to move its pod's role, whatever the direction", async () => {
    const primary = { among: { namespace: "shop", labels: { app: "web" } }, url: "http://{address}:8008/" };
    const environment = sampleEnvironment({ kubernetes, roleLookups: { primary } });
    const input = { spec: {}, traits: networkDeny.traits, slos: [], live: new FakeAws().inventory(), ignoredRoles: [] };
    for (const direction of ["both", "ingress", "egress"]) {
      const [, plan] = await planned(networkDeny, { ...selecting("web-1"), direction });
      const required = lookupRequirements({ ...input, plan, environment })({ ...plan.targets[0]!, holds: "primary" });
      assert.deepEqual(required, [{ code: "role", name: "primary", mustMove: true }], direction);
    }
  });

  it("refuses host-network pods, which policies ignore, and expects no effect on them", async () => {
    const one = underTest(networkDeny);
    one.kubernetes.get("pods", "web-1").spec.hostNetwork = true;
    const { objections, before, unobservable } = await one.plan(selecting("web-1", "web-2"));
    assert.deepEqual(
      [objections, before?.["states"], unobservable],
      [["web-1 uses the host network, which policies don't apply to"], { all: { checks: {} } }, undefined],
    );
  });

  const policy = (name: string, spec: object) => ({
    metadata: { name, namespace: "shop" },
    spec: { podSelector: {}, ...spec },
  });
  const others: [name: string, policy: object, spec: object, says: readonly RegExp[]][] = [
    [
      "allows what is to be cut",
      policy("open", { ingress: [{}], egress: [{}], policyTypes: ["Ingress", "Egress"] }),
      {},
      [
        /^Ingress of web-1 is allowed by network policy open in shop, and policies are additive: .*; use another fault, such as pod-kill$/,
      ],
    ],
    [
      "allows one way in, where the other can be cut",
      policy("open", { ingress: [{}], policyTypes: ["Ingress"] }),
      {},
      [/cut egress only \(direction: egress\)$/],
    ],
    [
      "cuts it off already",
      policy("none", { policyTypes: ["Ingress", "Egress"] }),
      {},
      [/^web-1 is already cut off by network policy none in shop: nothing would change$/],
    ],
    [
      "is about the other way",
      policy("open", { ingress: [{}], policyTypes: ["Ingress"] }),
      { direction: "egress" },
      [],
    ],
    [
      "is about other pods",
      policy("open", {
        podSelector: { matchExpressions: [{ key: "app", operator: "NotIn", values: ["web"] }] },
        ingress: [{}],
      }),
      {},
      [],
    ],
    [
      "is about pods of this kind",
      policy("open", {
        podSelector: { matchLabels: { app: "web" }, matchExpressions: [{ key: "app", operator: "Exists" }] },
        ingress: [{}],
      }),
      {},
      [/allowed by network policy open/],
    ],
  ];
  for (const [name, other, spec, says] of others) {
    it(`knows that policies add up: another one ${name}`, async () => {
      const one = underTest(networkDeny);
      one.kubernetes.put("networkpolicies", other);
      const { objections } = await one.plan({ select: { names: ["web-1"] }, ...spec });
      assert.equal(objections.length, says.length, objections.join("\n"));
      for (const [index, pattern] of says.entries()) assert.match(objections[index] as string, pattern);
    });
  }

  it("names only its own policy for deletion by hand", async () => {
    const [one, plan] = await injected(networkDeny, selecting("web-1"));
    const own = one.kubernetes.all("networkpolicies")[0].metadata.name;
    const commands = one.byHand(plan);
    assert.match(commands[0]!, new RegExp(`-n shop delete networkpolicy ${own}$`));
    assert.match(commands[1]!, new RegExp(`label pods -l firedrill.dev/cut-off=${own} firedrill.dev/cut-off-$`));
  });

  it("names a finalizer that keeps its policy", async () => {
    const [one, plan] = await injected(networkDeny, selecting("web-1"));
    one.kubernetes.all("networkpolicies")[0].metadata.finalizers = ["example.com/archive"];
    await assert.rejects(one.undo(plan), /can't be deleted until its finalizer example.com\/archive is removed/);
  });

  it("deletes its policy even if the pods are gone", async () => {
    const [one, plan] = await injected(networkDeny, selecting("web-1"));
    one.kubernetes.objects.delete("pods shop/web-1");
    await one.undo(plan);
    assert.equal(one.kubernetes.all("networkpolicies").length, 0);
  });

  it("leaves someone else's policy of the same name alone", async () => {
    const [one, plan] = await injected(networkDeny, selecting("web-1"));
    const [policy] = one.kubernetes.all("networkpolicies");
    policy.metadata.annotations = {};
    await one.undo(plan);
    assert.equal(one.kubernetes.all("networkpolicies").length, 1);
  });
});
