import assert from "node:assert/strict";
import { managedTarget } from "../../../runner/core/managed.ts";
import { listManaged } from "../../../runner/platform/managed.ts";
import { refusalsFor } from "../../../runner/planning/guard.ts";
import { allowedNamespaces } from "../../../runner/planning/target-policy.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import { nodeTarget, targetOf, workloadTarget } from "../../../runner/kinds/index.ts";
import { limitsSchema, type Limits } from "../../../scenarios/schema.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { faultOn, guardInput, identity, kubernetes, nodesOf, podsOf } from "./sample-plan.ts";

describe("the guard, on Kubernetes", () => {
  let aws: FakeAws;
  beforeEach(() => {
    aws = new FakeAws();
  });

  const pods = (...names: string[]): Target[] => podsOf(aws.inventory(), ...names);
  const web = (...numbers: number[]): Target[] => pods(...numbers.map((n) => `web-${n}`));

  function refusals(
    targets: readonly Target[],
    { limits = {}, environment = {}, clusterUid = "cluster-1", seen = {}, fault = {} } = {},
  ): string[] {
    return refusalsFor(
      guardInput({ ...aws.inventory(), ...seen }, [faultOn(targets, { kind: "pod-kill", ...fault })], {
        scenario: sampleScenario({ limits: { quorumLoss: "refuse", ...limits } }),
        environment: sampleEnvironment({ kubernetes, ...environment }),
        identity: { ...identity, clusterUid },
      }),
    );
  }

  it("lets a drill lift its own share for what only goes with a node, and advises no replica for that", () => {
    aws.kubernetes.pod("redis-0", {}, 1, { kind: "Cache", name: "redis" });
    const drained = [nodeTarget(aws.inventory().kubernetes.nodes[0]!), ...pods("redis-0"), ...web(1)];
    const limits = { podsOfWorkload: "50%", podsOfOtherWorkloads: "all" };
    const environment = { limits: { podsOfWorkload: "all" } };
    assert.deepEqual(refusals(drained, { limits, environment }), []);
    assert.match(
      refusals(drained, { limits: { podsOfWorkload: "50%" }, environment }).join(),
      /^1 of 1 pods of cache\/redis .*; select another node, or change the limit there/,
    );
  });

  it("exempts Jobs and a drain's other workloads from the environment's share, if that says so, and nothing else", () => {
    for (const [n, node] of [1, 1, 2].entries())
      aws.kubernetes.pod(`redis-${n}`, {}, node, { kind: "Cache", name: "redis" });
    aws.kubernetes.pod("batch-0", {}, 2, { kind: "Job", name: "batch" });
    const limits = { podsOfWorkload: "50%", podsOfOtherWorkloads: "all" };
    const drained = [nodeTarget(aws.inventory().kubernetes.nodes[0]!), ...pods("redis-0", "redis-1")];
    for (const [targets, fault] of [
      [drained, { isMaintenance: true }],
      [pods("batch-0"), {}],
    ] as const) {
      assert.deepEqual(refusals(targets, { limits, fault, environment: { limits } }), []);
      assert.match(
        refusals(targets, { limits, fault, environment: { limits: { podsOfWorkload: "50%" } } }).join(),
        /^(2 of 3|1 of 1) pods .* is 50% in environment staging; add podsOfOtherWorkloads: all to the environment's limits/,
      );
    }
    for (const killed of [drained, pods("redis-0", "redis-1"), web(1, 2, 3, 4)])
      assert.match(refusals(killed, { limits, environment: { limits } }).join(), /is 50% in environment staging/);
  });

  it("keeps a drill's own share for the workload that it watches", () => {
    const scenario = sampleScenario({
      probes: { pods: { kind: "pods-ready", select: { namespace: "shop", owner: "deployment/web" } } },
      limits: { quorumLoss: "refuse", podsOfWorkload: "50%", podsOfOtherWorkloads: "all" },
    });
    const input = guardInput(aws.inventory(), [faultOn(web(1, 2, 3, 4))], {
      scenario,
      environment: sampleEnvironment({ kubernetes }),
    });
    assert.match(refusalsFor(input).join(), /4 of 6 pods of deployment\/web/);
  });

  it("allows hitting some replicas", () => {
    assert.deepEqual(refusals(web(1, 2, 3)), []);
    assert.deepEqual(refusals(web(1, 2, 3, 4, 5)), []);
  });

  it("refuses to hit every replica, unless the drill allows it", () => {
    const [refusal] = refusals(web(1, 2, 3, 4, 5, 6));
    assert.match(
      refusal!,
      /^6 of 6 pods of deployment\/web in shop would be down, leaving none; .*limits\.podsOfWorkload: all/,
    );
    assert.deepEqual(refusals(web(1, 2, 3, 4, 5, 6), { limits: { podsOfWorkload: "all" } }), []);
  });

  it("counts unready replicas as down, once each", () => {
    aws.kubernetes.get("pods", "web-6").status.conditions = [];
    assert.match(refusals(web(1, 2, 3, 4, 5))[0]!, /6 of 6 pods .* \(1 is already not ready\)/);
    assert.deepEqual(refusals(web(1, 2, 3, 4, 6)), []);
  });

  it("counts one at a time of a rolling fault", () => {
    assert.deepEqual(refusals(web(1, 2, 3, 4, 5, 6), { fault: { rolling: true } }), []);
  });

  it("enforces a count and a share per workload", () => {
    assert.match(refusals(web(1, 2, 3), { limits: { podsOfWorkload: 2 } })[0]!, /3 of 6 .*limits\.podsOfWorkload is 2/);
    assert.match(
      refusals(web(1, 2, 3, 4), { limits: { podsOfWorkload: "50%" } })[0]!,
      /4 of 6 .*limits\.podsOfWorkload is 50%/,
    );
    assert.deepEqual(refusals(web(1, 2, 3), { limits: { podsOfWorkload: "50%" } }), []);
  });

  it("refuses the only pod of a workload, and one that nothing replaces", () => {
    aws.kubernetes.pod("lonely", {}, 8);
    assert.match(refusals(pods("db-0"))[0]!, /1 of 1 pods of statefulset\/db/);
    assert.match(refusals(pods("lonely"))[0]!, /1 of 1 pods of pod\/lonely/);
  });

  it("refuses to scale to zero", () => {
    const [deployment] = aws.kubernetes.cluster().workloads;
    assert.match(refusals([workloadTarget(deployment!, 6)])[0]!, /6 of 6 pods of deployment\/web/);
    assert.deepEqual(refusals([workloadTarget(deployment!, 4)]), []);
  });

  /** For each limit: the loosest value that a drill can give, an environment that forbids the hit, and the refusal. */
  const loosened: { [Key in keyof Limits]-?: [Limits[Key], object, RegExp] } = {
    zones: [99, { limits: { zones: 0 } }, /limits\.zones is 0 in environment/],
    instances: [99, { limits: { instances: 0 } }, /limits\.instances is 0 in environment/],
    groupPercent: ["100%", { limits: { groupPercent: "1%" } }, /limits\.groupPercent is 1% in environment/],
    etcdMembersDown: [99, { limits: { etcdMembersDown: 0 } }, /limits\.etcdMembersDown is 0 in environment/],
    pods: [99, { limits: { pods: 0 } }, /limits\.pods is 0 in environment/],
    podsOfWorkload: ["all", { limits: { podsOfWorkload: 1 } }, /limits\.podsOfWorkload is 1 in environment/],
    podsOfOtherWorkloads: ["all", { limits: { podsOfWorkload: 1 } }, /limits\.podsOfWorkload is 1 in environment/],
    nodes: [99, { limits: { nodes: 0 } }, /limits\.nodes is 0 in environment/],
    databases: [99, { limits: { databases: 0 } }, /limits\.databases is 0 in environment/],
    caches: [99, { limits: { caches: 0 } }, /limits\.caches is 0 in environment/],
    tasks: [99, { limits: { tasks: 0 } }, /limits\.tasks is 0 in environment/],
    external: [99, { limits: { external: 0 } }, /limits\.external is 0 in environment/],
    tasksOfService: ["all", { limits: { tasksOfService: 1 } }, /limits\.tasksOfService is 1 in environment/],
    quorumLoss: ["expected", { limits: { quorumLoss: "never" } }, /says limits\.quorumLoss: never/],
    namespaces: [["shop"], { kubernetes: { ...kubernetes, namespaces: ["bank"] } }, /environment staging allows bank/],
    bystanders: [["etcd", "pods"], { deny: { names: ["*"] } }, /which environment staging denies/],
  };
  for (const key of limitsSchema.keyof().options) {
    it(`doesn't let a drill's limits.${key} loosen the environment`, async () => {
      aws.managed.populate();
      const managed = await Promise.all(
        (["rds", "elasticache", "ecs"] as const).map((one) => listManaged(aws.world(), one)),
      );
      const [loosest, environment, refusal] = loosened[key];
      const inventory = aws.inventory();
      const everything = [
        ...inventory.instances.map((instance) => targetOf(instance, inventory)),
        ...inventory.kubernetes.nodes.map(nodeTarget),
        ...managed.flat().map(managedTarget),
        {
          kind: "external" as const,
          id: "proxy/db",
          name: "db",
          zone: "",
          roles: [],
          external: { noun: "proxy", id: "db", inZone: 1 },
        },
        ...web(1, 2),
      ];
      assert.match(refusals(everything, { environment, limits: { [key]: loosest } }).join("\n"), refusal);
    });
  }

  it("allows an extra namespace only if both files name it, and says which line is missing", () => {
    const toEnvironment = "kubernetes.extraNamespaces: [shop] to the environment file";
    const toDrill = "limits.namespaces: [shop] to the drill";
    for (const [extraNamespaces, added, remedy] of [
      [undefined, undefined, `${toEnvironment} and ${toDrill}`],
      [undefined, ["shop"], toEnvironment],
      [["kube-*"], ["shop", "*"], toEnvironment],
      [["shop"], ["*"], toDrill],
      [["shop"], ["shop"], undefined],
      [["*"], ["shop"], undefined],
    ] as const) {
      const environment = { kubernetes: { ...kubernetes, namespaces: ["bank"], extraNamespaces } };
      const limits = { namespaces: added && [...added] };
      const refusal = `fault f would hit web-1, web-2 in shop, but environment staging allows bank; if that is intended, add ${remedy}`;
      assert.deepEqual(refusals(web(1, 2), { environment, limits }), remedy ? [refusal] : []);
      // The printed roles follow the same rule.
      assert.deepEqual(allowedNamespaces(sampleEnvironment(environment), limits)!.includes("shop"), !remedy);
    }
  });

  it("refuses a namespace that is terminating", () => {
    aws.kubernetes.objects.get("namespaces /shop").status.phase = "Terminating";
    assert.match(refusals(web(1))[0]!, /^namespace shop is terminating/);
  });

  it("refuses the wrong cluster, and one that can't be identified", () => {
    assert.match(
      refusals(web(1), { clusterUid: "other" })[0]!,
      /^context staging leads to Kubernetes cluster other, but the environment file names cluster-1/,
    );
    assert.match(refusals(web(1), { clusterUid: "" })[0]!, /cluster \(unknown\)/);
  });

  it("refuses targets that the cluster doesn't list, and all of them if it wasn't read", () => {
    const cluster = aws.inventory().kubernetes;
    for (const [targets, known, says] of [
      [
        web(1),
        { ...cluster, pods: [] },
        /fault f would hit web-1, about which Kubernetes reports too little; look again/,
      ],
      [web(1), { ...cluster, namespaces: [] }, /would hit pods in shop, a namespace that Kubernetes does not list/],
      [
        [workloadTarget(cluster.workloads[0]!, 1)],
        { ...cluster, workloads: [] },
        /would hit web, about which Kubernetes/,
      ],
      [web(1), { ...cluster, workloads: [] }, /would hit web-1, about which Kubernetes/],
      [nodesOf(aws.inventory(), 1), undefined, /would hit node-1, about which Kubernetes/],
    ] as const)
      assert.match(refusals(targets, { seen: { kubernetes: known } }).join("\n"), says);
  });

  it("counts pods and nodes", () => {
    const nodes = aws.kubernetes.cluster().nodes.slice(0, 2).map(nodeTarget);
    assert.match(refusals(web(1, 2, 3), { limits: { pods: 2 } })[0]!, /^3 pods would be hit, limits\.pods is 2/);
    assert.match(refusals(nodes, { limits: { nodes: 1 } })[0]!, /^2 nodes would be hit, limits\.nodes is 1/);
  });

  it("counts the machine of a node against instances, zones and the quorum of the etcd that it hosts", () => {
    const inventory = aws.inventory();
    const machines = inventory.instances
      .slice(0, 5)
      .map((instance) => ({ ...targetOf(instance, inventory), node: `node-${instance.id.slice(2)}` }));
    const said = refusals(machines, { limits: { instances: 1, nodes: 4, zones: 0 } }).join("\n");
    for (const expected of [
      /1 zone would be lost \(eu-west-1a\)/,
      /5 instances would be hit/,
      /5 nodes would be hit/,
      /etcd would lose quorum: 4 of 9 voters would be left/,
    ]) {
      assert.match(said, expected);
    }
  });
});
