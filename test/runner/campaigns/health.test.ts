import assert from "node:assert/strict";
import { problemText } from "../../../reports/words/gate.ts";
import {
  describeProblem,
  healthProblems,
  newProblems,
  withoutRoutineChanges,
} from "../../../runner/campaigns/health.ts";
import type { EtcdMember, Group, Inventory, Workload } from "../../../runner/core/inventory.ts";
import { daemonSetOf, deploymentOf, replicaSetOf, statefulSetOf } from "../../../runner/platform/kubernetes/objects.ts";
import { mergeReplicaSets } from "../../../runner/platform/kubernetes/owners.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";

const group = (n: number, changes: Partial<Group> = {}): Group => ({
  name: `peer-${n}.etcd3`,
  min: 1,
  max: 1,
  desired: 1,
  zones: [],
  tags: {},
  roles: [],
  suspended: [],
  members: [{ instanceId: `i-${n}`, zone: "eu-west-1a", lifecycle: "InService", healthy: true }],
  ...changes,
});
const member = { instanceId: "i-1", zone: "eu-west-1a", lifecycle: "InService", healthy: true };
const node = {
  name: "n1",
  uid: "u",
  instanceId: undefined,
  zone: "",
  ready: true,
  unschedulable: false,
  labels: {},
  annotations: {},
};
const web = {
  kind: "deployment" as const,
  namespace: "shop",
  name: "web",
  uid: "u",
  ref: "deployment/web",
  desired: 3,
  ready: 3,
  labels: {},
  annotations: {},
};
const cluster = { uid: "c", nodes: [node], pods: [], workloads: [web], namespaces: [] };
const whole: Inventory = { ...samplePlatform(), groups: [group(1), group(2)], kubernetes: cluster };

const withGroup = (change: Partial<Group>): Inventory => ({ ...whole, groups: [group(1, change)] });
const withCluster = (change: object): Inventory => ({ ...whole, kubernetes: { ...cluster, ...change } });

describe("a platform's health check", () => {
  it("passes on a healthy platform", () => assert.deepEqual(healthProblems(whole), []));

  it("passes when there is nothing to check", () => {
    assert.deepEqual(healthProblems({ instances: [], groups: [], volumes: [], etcd: undefined }), []);
  });

  it("passes when the instances' weights add up to the desired capacity", () => {
    assert.deepEqual(healthProblems(withGroup({ desired: 6, members: [{ ...member, weight: 6 }] })), []);
  });

  const peer3 = (change: Partial<EtcdMember>): Inventory => ({
    ...whole,
    etcd: samplePlatform({ member: (n) => (n === 3 ? change : {}) }).etcd,
  });
  const status = whole.etcd!.members[0]!.status!;
  const alarms = [{ name: "NOSPACE", memberId: "beef" }] as const;
  const cases: [what: string, inventory: Inventory, lines: string[]][] = [
    [
      "a silent member",
      peer3({ status: undefined, silence: "connection refused" }),
      ["etcd member peer-3 is not healthy: connection refused"],
    ],
    [
      "a member without a leader",
      peer3({ status: { ...status, leader: undefined } }),
      ["etcd member peer-3 does not follow the leader"],
    ],
    ["a learner", peer3({ learner: true }), ["etcd member peer-3 is only a learner"]],
    [
      "an alarm once, though several members report it",
      { ...whole, etcd: samplePlatform({ member: () => ({ status: { ...status, alarms } }) }).etcd },
      [
        "etcd has raised the alarm NOSPACE at member beef: it refuses writes because it is out of space: compact and defragment it, then disarm the alarm",
      ],
    ],
    ["an empty group", withGroup({ members: [] }), ["group peer-1 has 0 of 1 in service"]],
    [
      "a group whose member is still starting",
      withGroup({ members: [{ ...member, lifecycle: "Pending" }] }),
      ["group peer-1 has 0 of 1 in service"],
    ],
    [
      "a group that hasn't noticed that its machine is gone",
      { ...whole, instances: [] },
      ["group peer-1 has 0 of 1 in service", "group peer-2 has 0 of 1 in service"],
    ],
    [
      "a group whose instances weigh too little",
      withGroup({ desired: 6, members: [{ ...member, weight: 3 }] }),
      ["group peer-1 has 3 of 6 in service"],
    ],
    [
      "a group that may not launch",
      withGroup({ suspended: ["Terminate", "Launch"] }),
      ["group peer-1 has Launch, Terminate suspended"],
    ],
    ["a node that is not ready", withCluster({ nodes: [{ ...node, ready: false }] }), ["node n1 is not ready"]],
    ["a cordoned node", withCluster({ nodes: [{ ...node, unschedulable: true }] }), ["node n1 is cordoned"]],
    [
      "a workload that lacks pods",
      withCluster({ workloads: [{ ...web, ready: 2 }] }),
      ["deployment/web in shop has 2 of 3 pods ready"],
    ],
  ];
  for (const [what, inventory, lines] of cases)
    it(`reports ${what}`, () =>
      assert.deepEqual(healthProblems(inventory).map(describeProblem).map(problemText), lines));

  it("excuses a workload that has got better, but not one that has got worse", () => {
    const having = (ready: number) =>
      healthProblems({ ...whole, kubernetes: { ...cluster, workloads: [{ ...web, ready }] } });
    assert.deepEqual(newProblems(having(2), having(1)), []);
    assert.deepEqual(newProblems(having(1), having(2)), having(1));
  });

  it("doesn't miss a node that an autoscaler is removing", () => {
    const leaving = { ...node, ready: false, unschedulable: true, isMarkedForRemoval: true };
    assert.deepEqual(healthProblems(withCluster({ nodes: [leaving] })), []);
  });

  it("doesn't excuse a group because another one has the same short name", () => {
    const suspended = (name: string) => healthProblems(withGroup({ name, suspended: ["Launch"] }));
    assert.equal(newProblems(suspended("nodes.blue"), suspended("nodes.green")).length, 1);
  });

  it("excuses a workload that lacks as many pods as before at another size", () => {
    const having = (ready: number, desired: number) =>
      healthProblems(withCluster({ workloads: [{ ...web, ready, desired }] }));
    assert.deepEqual(newProblems(having(3, 4), having(2, 3)), []);
    assert.deepEqual(newProblems(having(1, 2), having(2, 3)), []);
  });

  it("excuses only what was there before the drill and may be intentional", () => {
    const before = healthProblems({
      ...whole,
      groups: [group(1, { suspended: ["Launch"] })],
      kubernetes: { ...cluster, nodes: [{ ...node, unschedulable: true }] },
    });
    assert.deepEqual(newProblems(before, before), []);
    const after = healthProblems({
      ...whole,
      groups: [group(1, { suspended: ["Launch"], members: [] })],
      kubernetes: { ...cluster, nodes: [{ ...node, unschedulable: true }], workloads: [{ ...web, ready: 2 }] },
    });
    assert.deepEqual(newProblems(after, before).map(describeProblem).map(problemText), [
      "group peer-1 has 0 of 1 in service",
      "deployment/web in shop has 2 of 3 pods ready",
    ]);
    assert.deepEqual(
      newProblems(healthProblems(withGroup({ suspended: ["Launch", "Terminate"] })), before)
        .map(describeProblem)
        .map(problemText),
      ["group peer-1 has Launch, Terminate suspended"],
    );
  });
});

describe("health between runs, in a shared cluster", () => {
  interface State {
    readonly namespace?: string;
    readonly revision?: string;
    readonly desired?: number;
    readonly ready?: number;
    /** One pod still runs an older version. */
    readonly hasOldPod?: boolean;
    readonly spec?: object;
  }
  const rawOf = (state: State) => {
    const { namespace = "other", revision = "1", desired = 3, ready = desired, hasOldPod = false, spec } = state;
    const updated = desired - Number(hasOldPod);
    const annotations = {
      "deployment.kubernetes.io/revision": revision,
      "deprecated.daemonset.template.generation": revision,
    };
    return {
      metadata: { namespace, name: "app", uid: "u", annotations },
      spec: { replicas: desired, ...spec },
      status: {
        ...{ replicas: desired, readyReplicas: ready, updatedReplicas: updated },
        ...{ updateRevision: revision, currentRevision: hasOldPod ? "0" : revision },
        ...{ desiredNumberScheduled: desired, currentNumberScheduled: desired },
        ...{ numberReady: ready, updatedNumberScheduled: updated },
      },
    } as never;
  };
  function isCounted(first: Workload[], now: Workload[], keys: object = { namespaces: ["shop"] }): boolean {
    const environment = sampleEnvironment({ kubernetes: { kubeconfig: "/k", context: "staging", ...keys } });
    const inventories = { first: withCluster({ workloads: first }), now: withCluster({ workloads: now }) };
    return withoutRoutineChanges(healthProblems(inventories.now), inventories, environment).length > 0;
  }

  const onDelete = { updateStrategy: { type: "OnDelete" } };
  for (const [kind, read, held] of [
    ["Deployment", deploymentOf, { paused: true }],
    ["StatefulSet", statefulSetOf, onDelete],
    ["DaemonSet", daemonSetOf, onDelete],
  ] as const) {
    const counts = (first: State, now: State, keys?: object): boolean =>
      isCounted([read(rawOf(first))], [read(rawOf({ ...first, ...now }))], keys);

    it(`doesn't blame a drill for another team's release of a ${kind}`, () => {
      assert.equal(counts({}, { revision: "2", ready: 2 }), false);
      assert.equal(counts({ hasOldPod: true }, { ready: 1 }), false, "it began before the first check");
      assert.equal(isCounted([], [read(rawOf({ ready: 0 }))]), false, "it is new");
    });

    it(`counts a ${kind} that a drill may have broken`, () => {
      assert.ok(counts({}, { ready: 2 }));
      assert.ok(counts({ hasOldPod: true, spec: held }, { ready: 2 }), "its rollout stands still");
      for (const namespace of ["shop", "kube-system"]) assert.ok(counts({ namespace }, { revision: "2", ready: 2 }));
      assert.ok(counts({}, { revision: "2", ready: 2 }, {}), "drills may change every namespace");
    });

    it(`excuses a ${kind} that is scaled up, unless it has lost pods`, () => {
      assert.equal(counts({ namespace: "shop" }, { desired: 6, ready: 3 }), false);
      assert.ok(counts({ namespace: "shop" }, { desired: 6, ready: 2 }));
    });
  }

  it("recognises the release of an Argo Rollout by its ReplicaSets", () => {
    const ownerReferences = [
      { apiVersion: "argoproj.io/v1alpha1", kind: "Rollout", name: "app", uid: "r", controller: true },
    ];
    const set = (hash: string, replicas: number, readyReplicas: number) =>
      replicaSetOf({
        metadata: { namespace: "other", name: `app-${hash}`, uid: hash, ownerReferences },
        spec: { replicas, selector: {}, template: { metadata: { labels: { "rollouts-pod-template-hash": hash } } } },
        status: { replicas, readyReplicas },
      })!;
    const first = mergeReplicaSets([set("a", 0, 0), set("b", 3, 3)]);
    assert.equal(isCounted(first, mergeReplicaSets([set("b", 2, 2), set("c", 1, 0)])), false);
    assert.ok(isCounted(first, mergeReplicaSets([set("b", 3, 2)])));
  });
});
