import assert from "node:assert/strict";
import { workOfCommand, type Inventory, type PlannedFault, type Target } from "../../../runner/core/index.ts";
import { safeguardRefusals } from "../../../runner/planning/safeguards.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { faultOn, kubernetes, machinesOf, planOf } from "./sample-plan.ts";

const platform = samplePlatform();
const [member] = machinesOf(platform, 1) as [Target];
const target = (kind: Target["kind"], more: Partial<Target> = {}): Target => ({
  kind,
  id: kind,
  name: kind,
  zone: "",
  roles: [],
  ...more,
});
const optIn = { tags: { chaos: "allowed" } };

async function refusals(keys: object, fault: PlannedFault, inventory: Inventory = platform): Promise<string[]> {
  const found = await safeguardRefusals({
    scenario: { ...sampleScenario(), faults: [{ ...sampleScenario().faults[0]!, kind: fault.kind }] },
    environment: sampleEnvironment({ ...keys }),
    inventory,
    plan: planOf(fault),
    propose: () => "limits:\n  instances: 1\n",
  });
  return found.map(({ message }) => message);
}

describe("an environment file", () => {
  const kill = faultOn([member]);

  it("that is protected lets nothing be hit without a shared lock, and is given the line to add", async () => {
    const keys = { protected: true, optIn, limits: { instances: 1 } };
    const onlyAws = { ...keys, etcd: undefined };
    assert.match((await refusals(onlyAws, kill)).join(), /its lock is on this machine alone.*\nstore: s3:/);
    assert.deepEqual(await refusals({ ...onlyAws, store: "/mnt/team" }, kill), []);
    assert.deepEqual(await refusals(keys, kill), [], "etcd keeps the lock");
  });

  it("without limits or an opt-in lets nothing be hit, and is given the lines to add", async () => {
    const [both] = await refusals({}, kill);
    assert.match(both!, /has no limits and no optIn, .*:\nlimits:\n {2}instances: 1\n$/);
    assert.match((await refusals({ optIn, limits: { quorumLoss: "never" } }, kill)).join(), /has no limits, /);
    assert.match((await refusals({ limits: { instances: 1 } }, kill)).join(), /has no optIn, /);
    assert.deepEqual(await refusals({ optIn, limits: { instances: 1 } }, kill), []);
  });

  it("has to identify its Kubernetes cluster, and is given the uid that the context leads to", async () => {
    const keys = { optIn, limits: { instances: 1 }, kubernetes: { ...kubernetes, clusterUid: undefined } };
    const seeing = (cluster: object) => ({ ...platform, kubernetes: cluster as Inventory["kubernetes"] });
    assert.match((await refusals(keys, kill, seeing({ uid: "u-1" }))).join(), /\n {2}clusterUid: u-1\n$/);
    const namespaced = seeing({ uid: "u-2", namespaced: true });
    assert.match((await refusals(keys, kill, namespaced)).join(), /\n {2}namespaceUid: u-2\n$/);
    assert.match((await refusals(keys, kill)).join(), /\n\tkubectl .*get namespace kube-system/);
    assert.deepEqual(await refusals({ ...keys, kubernetes }, kill), []);
  });

  const kinds: [what: string, hit: Target[], enough: object[], notEnough: object, missing: string][] = [
    ["a machine", [target("instance")], [{ instances: 1 }], { pods: 1, zones: 1, etcdMembersDown: 1 }, "instances"],
    ["an etcd member's machine", [member], [{ instances: 1 }, { etcdMembersDown: 1 }], { zones: 1 }, "instances"],
    ["a process", [target("process")], [{ instances: 1 }], { nodes: 1 }, "instances"],
    ["a pod", [target("pod")], [{ pods: 1 }, { podsOfWorkload: "50%" }], { podsOfWorkload: "all" }, "pods"],
    ["a workload's pods", [target("workload", { takes: 2 })], [{ pods: 2 }], { instances: 1 }, "pods"],
    ["a node with its pods", [target("node"), target("pod")], [{ nodes: 1 }], { pods: 9 }, "nodes"],
    ["a database", [target("database")], [{ databases: 1 }], { instances: 1 }, "databases"],
    ["a cache", [target("cache")], [{ caches: 1 }], { databases: 1 }, "caches"],
    ["a task", [target("task")], [{ tasks: 1 }, { tasksOfService: 1 }], { instances: 1 }, "tasks"],
  ];
  for (const [what, hit, enough, notEnough, missing] of kinds) {
    it(`needs a limit that counts ${what}`, async () => {
      for (const limits of enough) assert.deepEqual(await refusals({ optIn, limits }, faultOn(hit)), []);
      const [said, ...more] = await refusals({ optIn, limits: notEnough }, faultOn(hit));
      assert.match(said!, new RegExp(`:\\n {2}${missing}: \\d+\\n$`));
      assert.deepEqual(more, []);
    });
  }

  it("needs no opt-in for what its own command declares, unlike for what a plugin lists", async () => {
    const external = { noun: "service", id: "cdn", inZone: 1 };
    const hitting = (more: object) => faultOn([target("external", { external: { ...external, ...more } })]);
    assert.deepEqual(await refusals({ limits: { external: 1 } }, hitting({ isDeclared: true })), []);
    assert.match((await refusals({ limits: { external: 1 } }, hitting({}))).join(), /has no optIn/);
  });

  it("needs none of this for a lab, or to measure the user's own command", async () => {
    assert.deepEqual(await refusals({ enter: { pid: 1, startTime: 1 } }, kill), []);
    assert.deepEqual(await refusals({}, faultOn([], { kind: workOfCommand.kind })), []);
  });
});
