import assert from "node:assert/strict";
import type { Cluster, Inventory } from "../../../runner/core/inventory.ts";
import type { Expectation } from "../../../runner/core/shapes.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import type { World } from "../../../runner/platform/world.ts";
import { foresee } from "../../../runner/planning/foresee.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";

const kinds = await loadKinds();

const node = (n: number) => ({
  name: `node-${n}`,
  uid: `n-${n}`,
  instanceId: undefined,
  zone: "",
  ready: true,
  unschedulable: false,
  labels: {},
  annotations: {},
});
const pod = (n: number) => ({
  namespace: "bank",
  name: `pay-${n}`,
  uid: `pod-${n}`,
  labels: {},
  node: `node-${n}`,
  zone: "",
  workload: "deployment/pay",
  phase: "Running",
  ready: true,
  terminating: false,
  mirror: false,
  hostNetwork: false,
  containers: ["pay"],
  address: undefined,
});
const kubernetes: Cluster = {
  uid: "c",
  nodes: [node(1), node(2)],
  pods: [pod(1), pod(2)],
  workloads: [],
  namespaces: [],
};

describe("what follows from a plan", () => {
  const probes = {
    quorum: { kind: "etcd-quorum", election: 0 },
    writes: { kind: "etcd-write", via: "any" },
    members: { kind: "etcd-members", behind: 50 },
    machines: { kind: "instances-running", select: { role: "etcd" } },
    pay: { kind: "workload-available", select: { namespace: "bank" } },
    one: { kind: "pods-ready", select: { namespace: "bank" }, atLeast: 1 },
    most: { kind: "pods-ready", select: { namespace: "bank" }, atLeast: "90%" },
  };
  const slos: Scenario["slos"] = Object.keys(probes).map((probe) =>
    probe === "quorum" || probe === "pay"
      ? { name: probe, probe, always: true }
      : { name: probe, probe, recoversWithin: 60_000 },
  );

  async function of(
    fault: object,
    inventory: Inventory = { ...samplePlatform(), kubernetes },
  ): Promise<Map<string, Expectation>> {
    const scenario = sampleScenario({
      faults: [{ id: "some", at: 0, ...fault } as Scenario["faults"][number]],
      probes: probes as unknown as Scenario["probes"],
      slos,
    });
    const world = {
      environment: sampleEnvironment(),
      ec2: async () => ({ isProtected: async () => false }),
    } as unknown as World;
    const plan = await makePlan({ scenario, world, kinds, inventory, seed: 7 });
    return new Map(foresee(scenario, kinds, { plan, inventory }).map((one) => [one.slo, one]));
  }

  it("a follower that is lost takes neither the quorum nor a write, but itself until it is replaced", async () => {
    const expected = await of({ kind: "instance-terminate", select: { names: ["i-5"] } });
    assert.deepEqual(expected.get("quorum"), {
      slo: "quorum",
      runs: 0,
      verdict: "held",
      says: "8 of 9 voters are left, and 5 are needed",
    });
    assert.equal(expected.get("writes")!.verdict, "held");
    for (const one of ["members", "machines"])
      assert.deepEqual(
        [expected.get(one)!.verdict, expected.get(one)!.says],
        [undefined, "down until peer-5 is replaced"],
      );
    assert.equal(expected.get("pay")!.verdict, "held");
  });

  it("with the leader lost, writes wait for an election", async () => {
    const expected = await of({ kind: "instance-terminate", select: { names: ["i-1"] } });
    assert.deepEqual(
      [expected.get("writes")!.verdict, expected.get("writes")!.says],
      [undefined, "the leader may be hit, which would force an election"],
    );
  });

  it("what is only cut off is down for as long as the drill says", async () => {
    const scenario = sampleScenario({
      faults: [{ id: "some", at: 0, kind: "network-cut", for: 30_000 }] as Scenario["faults"],
      probes: probes as unknown as Scenario["probes"],
      slos,
    });
    const target = {
      kind: "instance" as const,
      name: "peer-5",
      id: "i-5",
      zone: "",
      roles: [],
      group: undefined,
      etcdMember: "555",
    };
    const plan = {
      faults: [{ id: "some", kind: "network-cut", when: "0s", targets: [target], says: "", undo: {}, objections: [] }],
      zones: {},
      quorum: null,
      blastRadius: { instances: 1, zonesLost: [], etcdMembersDown: 1 },
    };
    const members = foresee(scenario, kinds, { plan, inventory: samplePlatform() }).find(
      ({ slo }) => slo === "members",
    )!;
    assert.deepEqual([members.verdict, members.says], [undefined, "hit: peer-5, for 30s"]);
  });

  it("while etcd refuses writes, every member is there and nothing is written", async () => {
    const expected = await of({ kind: "etcd-space", for: 20_000 });
    assert.deepEqual(
      [expected.get("writes")!.verdict, expected.get("writes")!.says],
      [undefined, "etcd refuses all writes, for 20s"],
    );
    for (const one of ["quorum", "members"]) assert.equal(expected.get(one)!.verdict, "held");
  });

  it("with a majority killed, the quorum is lost", async () => {
    const expected = await of({ kind: "instance-terminate", select: { role: "etcd", pick: 5 } });
    assert.deepEqual(
      [expected.get("quorum")!.verdict, expected.get("quorum")!.says],
      ["broken", "4 of 9 voters are left, and 5 are needed"],
    );
  });

  it("one pod of two is one less than all, and enough for who needs one", async () => {
    const expected = await of({ kind: "pod-kill", graceSeconds: 0, select: { namespace: "bank", names: ["pay-1"] } });
    assert.deepEqual(
      [expected.get("pay")!.verdict, expected.get("pay")!.says],
      ["broken", "1 of 2 pods is not hit; down until 2 are ready"],
    );
    assert.deepEqual(
      [expected.get("one")!.verdict, expected.get("one")!.says],
      ["held", "1 of 2 pods is not hit, which is enough"],
    );
  });

  it("pods of Jobs and static ones stand in for none", async () => {
    const job = (n: number) => ({
      ...pod(n),
      name: `backup-${n}`,
      uid: `job-${n}`,
      workload: "job/backup",
      apart: true as const,
    });
    const inventory = {
      ...samplePlatform(),
      kubernetes: { ...kubernetes, pods: [pod(1), pod(2), pod(3), ...Array.from({ length: 10 }, (_, n) => job(n))] },
    };
    const expected = await of(
      { kind: "pod-kill", graceSeconds: 0, select: { namespace: "bank", names: ["pay-1"] } },
      inventory,
    );
    assert.deepEqual(
      [expected.get("most")!.verdict, expected.get("most")!.says],
      [undefined, "2 of 3 pods are not hit; down until 3 are ready"],
    );
  });
});
