import assert from "node:assert/strict";
import { ExpectedError, type Cluster, type Expectation, type Inventory } from "../../../runner/core/index.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import type { World } from "../../../runner/platform/world.ts";
import { predict } from "../../../runner/planning/predict.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { sampleEnvironment, samplePlatform, samplePod } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { faultOn, machinesOf, planOf } from "./sample-plan.ts";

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
const pod = (n: number) => samplePod(`pay-${n}`, { namespace: "bank", node: `node-${n}`, workload: "deployment/pay" });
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

  const drillOf = (fault: object) => sampleScenario({ faults: [{ id: "f", at: 0, ...fault }] as never, probes, slos });

  /** For each SLO, the expected verdict (or "open") and why. */
  const told = (expected: readonly Expectation[]) =>
    Object.fromEntries(expected.map(({ slo, verdict = "open", says }) => [slo, `${verdict}: ${says}`]));

  async function of(fault: object, inventory: Inventory = { ...samplePlatform(), kubernetes }) {
    const scenario = drillOf(fault);
    const world = {
      environment: sampleEnvironment(),
      ec2: async () => ({ isProtected: async () => false }),
      kubernetes: () => Promise.reject(new ExpectedError("the Leases can't be read")),
    } as unknown as World;
    const plan = await makePlan({ scenario, world, kinds, inventory, seed: 7 });
    return told(predict(scenario, kinds, { plan, inventory }));
  }

  const terminate = (select: object) => ({ kind: "instance-terminate", select });
  const killPod = { kind: "pod-kill", graceSeconds: 0, select: { namespace: "bank", names: ["pay-1"] } };
  const replaced = "open: down until peer-5 is replaced";
  const rows: [what: string, fault: object, expected: Record<string, string>][] = [
    [
      "a lost follower is down until it is replaced, and costs neither the quorum nor a write",
      terminate({ names: ["i-5"] }),
      {
        quorum: "held: 8 of 9 voters are left, and 5 are needed",
        writes: "held",
        pay: "held",
        members: replaced,
        machines: replaced,
      },
    ],
    [
      "with the leader lost, writes wait for an election",
      terminate({ names: ["i-1"] }),
      { writes: "open: the leader may be hit, which would force an election" },
    ],
    [
      "while etcd refuses writes, every member is there",
      { kind: "etcd-space", for: 20_000 },
      { writes: "open: etcd refuses all writes, for 20s", quorum: "held", members: "held" },
    ],
    [
      "with a majority killed, the quorum is lost",
      terminate({ role: "etcd", pick: 5 }),
      { quorum: "broken: 4 of 9 voters are left, and 5 are needed" },
    ],
    [
      "one pod of two is enough only where one is needed",
      killPod,
      {
        pay: "broken: 1 of 2 pods is not hit; down until 2 are ready",
        one: "held: 1 of 2 pods is not hit, which is enough",
      },
    ],
  ];
  for (const [what, fault, expected] of rows) {
    it(what, async () => {
      const found = await of(fault);
      for (const [slo, text] of Object.entries(expected)) assert.equal(found[slo]!.slice(0, text.length), text);
    });
  }

  it("a target that is only cut off is down for the fault's duration", () => {
    const inventory = samplePlatform();
    const plan = planOf(faultOn(machinesOf(inventory, 5), { kind: "network-cut", undo: {} }));
    const expected = predict(drillOf({ kind: "network-cut", for: 30_000 }), kinds, { plan, inventory });
    assert.equal(told(expected)["members"], "open: hit: peer-5, for 30s");
  });

  it("Job pods and static pods don't count as replicas", async () => {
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
    assert.equal((await of(killPod, inventory))["most"], "open: 2 of 3 pods are not hit; down until 3 are ready");
  });
});
