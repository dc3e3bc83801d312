import assert from "node:assert/strict";
import { machineOfNode, nodeOfMachine, runsNode, type NodeIdentity } from "../../../runner/core/index.ts";

const node = (name: string, more: Partial<NodeIdentity> = {}): NodeIdentity => ({
  uid: `uid-${name}`,
  name,
  instanceId: undefined,
  ...more,
});
const listed = (name: string, address?: string) => ({ id: name, name, address });
const instance = (id: string, name: string, address: string) => ({ id, name, address });

describe("the machine of a Kubernetes node", () => {
  const address = "10.0.0.7";
  const onAws = node("web", { instanceId: "i-7", address });

  for (const [how, machine, its] of [
    ["its instance id", instance("i-7", "other", "10.0.9.9"), onAws],
    ["its name", listed("web"), node("web")],
    ["its name in other case", listed("WEB"), node("web")],
    ["its name as the machine's address", listed("m1", "web.example.com"), node("web.example.com")],
    ["its address", listed("m1", address), node("web", { address })],
    ["its address as the machine's name", listed(address), node("web", { address })],
    ["its address, if it names no instance", instance("i-7", "worker", address), node("web", { address })],
    ["its address, if the file lists its instance", listed("m1", address), onAws],
  ] as const)
    it(`is found by ${how}`, () => assert.ok(runsNode(machine, its)));

  for (const [what, machine, its] of [
    ["another instance with its name and address", instance("i-8", "web", address), onAws],
    ["a namesake in another domain", listed("web.dr.example.com"), node("web")],
    ["one that also has no address", listed("db"), node("web")],
  ] as const)
    it(`is not ${what}`, () => assert.ok(!runsNode(machine, its)));

  it("is the most certain of several instances, in any order", () => {
    const web = node("web", { address });
    const ranked = [
      instance("i-1", "web", address),
      instance("i-2", "other", address),
      instance("i-3", "web", "10.9.0.7"),
    ];
    for (const machines of [ranked, ranked.slice(1)])
      for (const order of [machines, machines.toReversed()]) assert.equal(machineOfNode(web, order), machines[0]);
  });

  it("has the node of its name, even if another has its address", () => {
    const nodes = [node("db", { address }), node("web", { address })];
    assert.equal(nodeOfMachine(listed("web", address), nodes), nodes[1]);
  });
});
