import assert from "node:assert/strict";
import { lackText } from "../../../reports/words/gate.ts";
import { lacksOf, newLacks, withoutOthersReleases } from "../../../runner/campaigns/health.ts";
import type { EtcdMember, Group, Inventory } from "../../../runner/core/inventory.ts";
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
  it("passes on a healthy platform", () => assert.deepEqual(lacksOf(whole), []));

  it("passes when there is nothing to check", () => {
    assert.deepEqual(lacksOf({ instances: [], groups: [], volumes: [], etcd: undefined }), []);
  });

  it("passes when the instances' weights add up to the desired capacity", () => {
    assert.deepEqual(lacksOf(withGroup({ desired: 6, members: [{ ...member, weight: 6 }] })), []);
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
    it(`reports ${what}`, () => assert.deepEqual(lacksOf(inventory).map(lackText), lines));

  it("excuses a workload that has got better, but not one that has got worse", () => {
    const having = (ready: number) => lacksOf({ ...whole, kubernetes: { ...cluster, workloads: [{ ...web, ready }] } });
    assert.deepEqual(newLacks(having(2), having(1)), []);
    assert.deepEqual(newLacks(having(1), having(2)), having(1));
  });

  it("excuses only what was there before the drill and may be intentional", () => {
    const before = lacksOf({
      ...whole,
      groups: [group(1, { suspended: ["Launch"] })],
      kubernetes: { ...cluster, nodes: [{ ...node, unschedulable: true }] },
    });
    assert.deepEqual(newLacks(before, before), []);
    const after = lacksOf({
      ...whole,
      groups: [group(1, { suspended: ["Launch"], members: [] })],
      kubernetes: { ...cluster, nodes: [{ ...node, unschedulable: true }], workloads: [{ ...web, ready: 2 }] },
    });
    assert.deepEqual(newLacks(after, before).map(lackText), [
      "group peer-1 has 0 of 1 in service",
      "deployment/web in shop has 2 of 3 pods ready",
    ]);
    assert.deepEqual(newLacks(lacksOf(withGroup({ suspended: ["Launch", "Terminate"] })), before).map(lackText), [
      "group peer-1 has Launch, Terminate suspended",
    ]);
  });
});

describe("health between runs, in a shared cluster", () => {
  /** @param releases `namespace/name/revision` of Deployments that have no ready pod */
  function inventoryOf(...releases: string[]): Inventory {
    const workloads = releases.map((release) => {
      const [namespace = "", name = "", revision = ""] = release.split("/");
      const annotations = { "deployment.kubernetes.io/revision": revision };
      return { ...web, namespace, ref: name, uid: name, ready: 0, annotations };
    });
    return { ...samplePlatform(), kubernetes: { uid: "", nodes: [], pods: [], namespaces: [], workloads } };
  }

  it("doesn't blame a drill for another team's release, but counts what it may have broken", () => {
    const first = inventoryOf("shop/web/1", "other/caller/1", "other/released/1", "kube-system/dns/1");
    const now = inventoryOf("shop/web/2", "other/caller/1", "other/released/2", "other/new/1", "kube-system/dns/2");
    const counted = (keys: object): string[] => {
      const environment = sampleEnvironment({ kubernetes: { kubeconfig: "/k", context: "staging", ...keys } });
      return withoutOthersReleases(lacksOf(now), { first, now }, environment).map(({ what }) => what);
    };
    assert.deepEqual(counted({ namespaces: ["shop"] }), ["web in shop", "caller in other", "dns in kube-system"]);
    assert.equal(counted({}).length, 5);
  });
});
