import assert from "node:assert/strict";
import * as fc from "fast-check";
import { raised } from "../../../runner/campaigns/margin/limits.ts";
import type { Inventory, PlannedFault, Target } from "../../../runner/core/index.ts";
import { refusalsFor, type GuardInput } from "../../../runner/planning/guard.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import type { FaultSpec } from "../../../scenarios/schema.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { awsWorld, kinds, prepared } from "./prepared.ts";
import { faultOn, guardInput, kubernetes, machinesOf, nodesOf, planOf, podsOf } from "./sample-plan.ts";

// The sample's nine machines are nodes. Nodes 1 to 6 each have a pod of web, and node 7 has the only pod of db.
type Fault = Pick<FaultSpec, "kind" | "select"> & Record<string, unknown>;
interface Rules {
  readonly limits?: object;
  readonly deny?: object;
  readonly kubernetes?: object;
}

const environmentWith = (rules: Rules = {}) =>
  sampleEnvironment({ etcd: undefined, kubernetes, reach: { ssh: {} }, ...rules });

function refusals(inventory: Inventory, fault: PlannedFault, rules?: Rules, more: Partial<GuardInput> = {}): string[] {
  const scenario = sampleScenario({ limits: { quorumLoss: "refuse" } });
  return refusalsFor(guardInput(inventory, [fault], { scenario, environment: environmentWith(rules), ...more }));
}

/** @param found what the machines report about the processes that the fault selects */
async function planned(fault: Fault, found = "process: 100 1 kubelet", aws = new FakeAws()) {
  const seen = aws.inventory();
  const inventory = { ...seen, etcd: undefined, machines: seen.instances };
  const machines = async () => ({ run: async () => ({ exitCode: 0, output: found }) });
  const world = { ...awsWorld({ machines }, aws), environment: environmentWith() };
  const scenario = sampleScenario({ probes: {}, slos: [], faults: [{ id: "f", ...fault }] });
  const { faults, blastRadius } = await makePlan({ scenario, world, kinds, inventory, seed: 1 });
  return { inventory, fault: { ...faults[0]!, objections: [] }, blastRadius };
}

const on = (...numbers: number[]) => ({ select: { names: numbers.map((n) => `i-${n}`) } });

describe("the same harm", () => {
  const lasting = { for: 10_000 };
  const ways: readonly ((numbers: number[]) => Fault)[] = [
    (numbers) => ({ kind: "node-loss", select: { names: numbers.map((n) => `node-${n}`) } }),
    ...[
      { kind: "instance-terminate", how: "abrupt" },
      { kind: "instance-reboot" },
      { kind: "network-cut", peers: "everything", direction: "both", ...lasting },
      { kind: "network-slow", loss: "90%", ...lasting },
      { kind: "disk-fill", path: "/var", to: 1, ...lasting },
      { kind: "process-pause", process: { name: "kubelet" }, ...lasting },
      { kind: "process-kill", process: { name: "kubelet" } },
      { kind: "service-stop", process: { unit: "kubelet.service" }, ...lasting },
    ].map((fault) => (numbers: number[]) => ({ ...fault, ...on(...numbers) })),
  ];
  const rules = fc.oneof(
    fc.record({ nodes: fc.nat(3) }).map((limits) => ({ limits })),
    fc.record({ pods: fc.nat(7) }).map((limits) => ({ limits })),
    fc.record({ zones: fc.nat(1) }).map((limits) => ({ limits })),
    fc.record({ podsOfWorkload: fc.constantFrom(1, 2, "34%") }).map((limits) => ({ limits })),
    fc.constantFrom<Rules>(
      {},
      { deny: { names: ["web-2"] } },
      { deny: { names: ["deployment/web"] } },
      { deny: { names: ["node-8"] } },
      { deny: { labels: { app: "db" } } },
      { deny: { namespaces: ["bank"] } },
      { kubernetes: { ...kubernetes, namespaces: ["bank"] } },
    ),
  );

  it("has the same blast radius, and gets the same answer, through every kind of fault", async () => {
    const answers = new Set<boolean>();
    const nodes = fc.subarray([1, 2, 3, 4, 5, 6, 7, 8, 9], { minLength: 1, maxLength: 4 });
    const property = fc.asyncProperty(nodes, rules, async (numbers, rule) => {
      const results = [];
      for (const way of ways) {
        const { inventory, fault, blastRadius } = await planned(way(numbers));
        results.push({ kind: fault.kind, blastRadius, isRefused: refusals(inventory, fault, rule).length > 0 });
      }
      const [first] = results;
      for (const result of results) assert.deepEqual(result, { ...first, kind: result.kind });
      assert.equal(first!.blastRadius.nodes, numbers.length);
      assert.equal(first!.blastRadius.pods, numbers.length + numbers.filter((n) => n <= 7).length);
      answers.add(first!.isRefused);
    });
    await fc.assert(property, {
      numRuns: 60,
      examples: [
        [[1], {}],
        [[7], {}],
      ],
    });
    assert.equal(answers.size, 2);
  });
});

describe("a fault inside a node", () => {
  const listening = (port: number): string => `state: 100 1 S :${port.toString(16)}`;
  const pause = { kind: "process-pause", process: { name: "x" } };
  const uid = "0c1e5d4f-1111-2222-3333-444455556666";
  const inPod = `cgroup: 0::/kubepods.slice/kubepods-pod${uid.replaceAll("-", "_")}.slice/cri-containerd-1.scope`;
  const rows: [what: string, fault: Fault, found: string, nodes: number, pods: number][] = [
    ["CPU pressure", { kind: "cpu-pressure", take: 1 }, "", 1, 0],
    ["half of the memory", { kind: "memory-pressure", take: 0.5 }, "", 1, 0],
    ["nearly all memory", { kind: "memory-pressure", take: 0.95 }, "", 1, 3],
    ["a disk that is 70% full", { kind: "disk-fill", path: "/var", to: 0.7 }, "", 1, 0],
    ["a delay of 200 ms", { kind: "network-slow", delay: 200 }, "", 1, 0],
    ["a delay of 2 s", { kind: "network-slow", delay: 2_000 }, "", 1, 3],
    ["a cut of a port that nothing there uses", { kind: "network-cut", ports: [5432] }, "", 1, 0],
    ["a cut of a pod's port", { kind: "network-cut", ports: [7000] }, "", 1, 1],
    ["a cut of the API server's port", { kind: "network-cut", ports: [6443] }, "", 1, 3],
    ["a frozen database", pause, `process: 100 1 postgres\n${listening(5432)}`, 0, 0],
    ["a frozen process of a pod", pause, `process: 100 1 java\n${inPod}`, 0, 1],
    ["a frozen runtime that has a port", pause, `process: 100 1 containerd\n${listening(1338)}`, 1, 3],
    ["a frozen proxy for the API server", pause, `process: 100 1 haproxy\n${listening(6443)}`, 1, 3],
    ["a frozen daemon that nobody knows", pause, "process: 100 1 iscsid", 1, 3],
  ];
  for (const [what, fault, found, nodes, pods] of rows)
    it(`counts ${what} as ${nodes} nodes and ${pods} pods`, async () => {
      const aws = new FakeAws();
      const containers = [{ name: "app", ports: [{ containerPort: 7000 }] }];
      aws.kubernetes.pod("cart", {}, 1, undefined, { metadata: { uid }, spec: { containers } });
      const { blastRadius } = await planned({ ...fault, for: 10_000, ...on(1) }, found, aws);
      assert.deepEqual([blastRadius.nodes ?? 0, blastRadius.pods ?? 0], [nodes, pods]);
    });

  it("may freeze a database beside a denied pod, but not the kubelet", async () => {
    const answer = async (found: string): Promise<string> => {
      const { inventory, fault } = await planned({ ...pause, for: 10_000, ...on(1) }, found);
      return refusals(inventory, fault, { deny: { names: ["deployment/web"] } }).join();
    };
    assert.equal(await answer(`process: 100 1 postgres\n${listening(5432)}`), "");
    assert.match(await answer("process: 100 1 kubelet"), /would hit pod web-1 in shop, which .* denies/);
  });
});

describe("a replica", () => {
  const half = { limits: { podsOfWorkload: "50%" } };
  const killing = (inventory: Inventory) => faultOn(podsOf(inventory, "web-1", "web-2", "web-3"));
  const oneIsDown = /^4 of 6 pods of deployment\/web in shop would be down \(1 is already not ready\)/;

  it("is available on a ready node", () => {
    const inventory = new FakeAws().inventory();
    assert.deepEqual(refusals(inventory, killing(inventory), half), []);
  });

  it("is down on a node that isn't ready, or is gone, whatever its own status says", () => {
    const [silent, deleted] = [new FakeAws(), new FakeAws()];
    silent.kubernetes.get("nodes", "node-6").status.conditions = [{ type: "Ready", status: "Unknown" }];
    deleted.kubernetes.drop("nodes", deleted.kubernetes.get("nodes", "node-6"));
    for (const inventory of [silent.inventory(), deleted.inventory()])
      assert.match(refusals(inventory, killing(inventory), half).join(), oneIsDown);
  });

  it("still counts when it is hit on a node that isn't ready, as it may be serving", () => {
    const aws = new FakeAws();
    aws.kubernetes.get("nodes", "node-7").status.conditions = [{ type: "Ready", status: "Unknown" }];
    const inventory = aws.inventory();
    assert.match(refusals(inventory, faultOn(podsOf(inventory, "db-0"))).join(), /^1 of 1 pods of statefulset\/db/);
  });

  it("is down on a machine that is stopped, or that an earlier fault took, before Kubernetes notices", () => {
    const inventory = new FakeAws().inventory();
    const instances = inventory.instances.map((one) => (one.id === "i-6" ? { ...one, state: "stopped" } : one));
    assert.match(refusals({ ...inventory, instances }, killing(inventory), half).join(), oneIsDown);
    const earlier = {
      hit: [faultOn(machinesOf(inventory, 6))],
      unproven: { away: new Set(["i-6"]), serving: new Map() },
    };
    assert.match(refusals(inventory, killing(inventory), half, earlier).join(), oneIsDown);
  });
});

describe("the last pod of a workload that the drill doesn't name", () => {
  const inventory = new FakeAws().inventory();
  const drain = faultOn([...nodesOf(inventory, 7), ...podsOf(inventory, "db-0")], { isMaintenance: true });
  const asInit = { podsOfWorkload: "50%", podsOfOtherWorkloads: "all" } as const;
  const scenario = sampleScenario({ limits: { quorumLoss: "refuse", ...asInit } });

  for (const [how, fault] of [
    ["drained", drain],
    ["lost with its machine", faultOn(machinesOf(inventory, 7))],
  ] as const)
    it(`is only ${how} if the environment accepts that, with the line that the refusal prints`, () => {
      for (const limits of [asInit, { nodes: 1 }]) {
        const [refusal = ""] = refusals(inventory, fault, { limits }, { scenario });
        assert.match(refusal, /^1 of 1 pods of statefulset\/db in shop would be down, leaving none/);
        const exemptWorkloads: unknown = JSON.parse(refusal.split("exemptWorkloads: ")[1]!);
        assert.deepEqual(refusals(inventory, fault, { limits: { ...limits, exemptWorkloads } }, { scenario }), []);
      }
    });

  it("is not covered by limits that a search for a margin has raised", () => {
    const plan = {
      ...planOf(drain),
      blastRadius: { instances: 0, nodes: 1, pods: 1, zonesLost: [], etcdMembersDown: 0 },
    };
    const search = { ...scenario, limits: raised({ quorumLoss: "refuse" }, plan) };
    assert.match(refusals(inventory, drain, {}, { scenario: search }).join(), /leaving none/);
  });

  it("is not covered by the exemption of another workload", () => {
    const limits = { ...asInit, exemptWorkloads: ["linkerd/*"] };
    assert.match(
      refusals(inventory, drain, { limits }, { scenario }).join(),
      /\["linkerd\/\*","shop\/statefulset\/db"\]$/,
    );
  });
});

describe("machines that are hit in turn, or drawn by another tool,", () => {
  const inventory = new FakeAws().inventory();
  const harmless = machinesOf(inventory, 1, 2, 3);
  const withDb = [...harmless, ...machinesOf(inventory, 7)];
  const drawing = (targets: Target[]) =>
    faultOn(targets, { draws: [{ by: "t", of: targets.map(({ id }) => id), most: 1 }] });
  const limits = { podsOfWorkload: 1 };

  it("count one at a time, at the worst one for each workload", () => {
    for (const faultWith of [drawing, (targets: Target[]) => faultOn(targets, { rolling: true })]) {
      assert.deepEqual(refusals(inventory, faultWith(harmless), { limits }), []);
      assert.match(refusals(inventory, faultWith(withDb), { limits }).join(), /^1 of 1 pods of statefulset\/db/);
    }
  });

  it("count the nodes and pods that every repeat destroys", () => {
    const repeat = { maxTimes: 3, candidates: harmless, scope: [] };
    const answer = (limits: object) =>
      refusals(inventory, faultOn(harmless.slice(0, 1), { repeat }), { limits }).join();
    assert.equal(answer({ nodes: 3, pods: 6 }), "");
    assert.match(answer({ nodes: 2, pods: 5 }), /^6 pods would be hit along with peer-1, .*3 nodes would be hit/);
  });
});

describe("etcd's quorum", () => {
  const inventory = { ...new FakeAws().inventory(), kubernetes: undefined };
  const all = machinesOf(inventory, 1, 2, 3, 4, 5, 6, 7, 8, 9);
  const alone = all.map((target) => ({ ...target, group: undefined }));
  const answer = (fault: PlannedFault) => refusals(inventory, fault, {}, { environment: sampleEnvironment() }).join();
  const repeating = (candidates: Target[], maxTimes: number) =>
    faultOn(candidates.slice(0, 1), { repeat: { maxTimes, candidates, scope: [] } });

  it("is lost in the plan of a rolling or repeated fault on machines that nothing replaces", () => {
    for (const fault of [faultOn(alone.slice(0, 5), { rolling: true }), repeating(alone, 5)])
      assert.match(answer(fault), /^etcd would lose quorum: 4 of 9 voters would be left/);
  });

  it("holds if few enough are hit, or they are replaced or survive", () => {
    const rebooted = alone.map((target) => ({ ...target, survives: true as const }));
    const rolling = [alone.slice(0, 4), all, rebooted].map((targets) => faultOn(targets, { rolling: true }));
    for (const fault of [...rolling, repeating(alone, 4), repeating(all, 9)]) assert.equal(answer(fault), "");
  });

  for (const where of ["static pods", "nodes"] as const)
    it(`is protected without an etcd section, if the cluster's ${where} show its members`, () => {
      const aws = new FakeAws();
      const metadata = { annotations: { "kubernetes.io/config.mirror": "x" } };
      for (const n of [1, 2, 3])
        if (where === "nodes")
          aws.kubernetes.get("nodes", `node-${n}`).metadata.labels["node-role.kubernetes.io/etcd"] = "true";
        else
          aws.kubernetes.pod(`etcd-${n}`, { component: "etcd" }, n, { kind: "Node", name: `node-${n}` }, { metadata });
      const seen = { ...aws.inventory(), etcd: undefined };
      assert.deepEqual(refusals(seen, faultOn(machinesOf(seen, 1, 4))), []);
      assert.deepEqual(refusals(seen, faultOn(nodesOf(seen, 1, 2))), []);
      assert.match(
        refusals(seen, faultOn(machinesOf(seen, 1, 2))).join(),
        /would lose quorum: 1 of 3 voters would be left/,
      );
    });
});

describe("the ECS tasks on a machine", () => {
  async function answer(rules: Record<string, unknown>, machine: number, clients = {}): Promise<string> {
    const aws = new FakeAws();
    for (const id of ["i-1", "i-2", "i-2"]) aws.managed.addTask("eu-west-1a", { containerInstanceArn: id, tags: [] });
    const world = { ...awsWorld(clients, aws), environment: sampleEnvironment(rules) };
    const faults = [{ id: "f", kind: "instance-reboot", ...on(machine) }];
    const { refusals } = await prepared(world, { kinds, scenario: sampleScenario({ probes: {}, slos: [], faults }) });
    return refusals.filter((refusal) => refusal.includes("task")).join();
  }

  it("protect it if they are denied", async () => {
    const rules = { deny: { names: ["web"] } };
    assert.match(await answer(rules, 1), /would hit task web\/t1, which environment staging denies/);
    assert.equal(await answer(rules, 3), "");
  });

  it("count towards the limits, and need no opt-in of their own", async () => {
    const rules = { limits: { tasks: 1, tasksOfService: 1 } };
    assert.equal(await answer(rules, 1), "");
    assert.match(await answer(rules, 2), /^2 tasks would be hit along with peer-2, .*2 of 3 tasks of service web/);
  });

  it("are not assumed to be absent if IAM hides them", async () => {
    const ecs = async () => ({
      list: () => Promise.reject(Object.assign(new Error("no"), { name: "AccessDeniedException" })),
    });
    assert.match(
      await answer({ deny: { names: ["web"] } }, 1, { ecs }),
      /tasks there are unknown; allow .* ecs:ListTasks/,
    );
    assert.equal(await answer({}, 1, { ecs }), "");
  });
});
