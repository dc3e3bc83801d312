import assert from "node:assert/strict";
import { absenceInWords } from "../../../reports/words/endings.ts";
import { tagOfPool } from "../../../runner/core/inventory.ts";
import type { Group, Instance, Inventory, Node, Pod, Target } from "../../../runner/core/index.ts";
import { matchInstances, podTarget, targetOf } from "../../../runner/kinds/index.ts";
import { workloadSums } from "../../../runner/planning/blast-radius.ts";
import { recordChecker, type Snapshot } from "../../../runner/targets/check-record.ts";
import { openRecords, type OpenInput } from "../../../runner/targets/open-record.ts";
import { samplePlatform } from "../sample-platform.ts";

const nothing: Inventory = { instances: [], groups: [], volumes: [], etcd: undefined };

function check(
  target: Target,
  before: Inventory,
  now: Inventory,
  { seen = {}, ...open }: Partial<OpenInput> & { seen?: Partial<Snapshot> } = {},
) {
  const [record] = openRecords({
    plan: { targets: [target], undo: null },
    spec: {},
    hasOwnCheck: false,
    baseline: before,
    live: before,
    listed: new Set(),
    ...open,
  });
  const finding = recordChecker({
    inventory: now,
    killed: new Set(target.survives ? [] : [target.id]),
    answers: new Map(),
    completed: new Set(),
    failingGroups: new Set(),
    found: new Map(),
    isMeasured: false,
    ...seen,
  })(target, record!, []);
  return { ...finding, missing: finding.absent.map(absenceInWords), notReplaced: record!.notReplaced };
}

function pod(name: string, more: Partial<Pod> = {}): Pod {
  return {
    namespace: "shop",
    name,
    uid: name,
    labels: {},
    node: "n1",
    zone: "a",
    workload: "cluster/pg",
    phase: "Running",
    ready: true,
    terminating: false,
    mirror: false,
    hostNetwork: false,
    containers: ["app"],
    address: "10.0.0.1",
    ...more,
  };
}

/** @param desired of deployment/web, if there is one */
function cluster(pods: readonly Pod[], desired?: number, nodes: readonly Node[] = []): Inventory {
  const web = {
    kind: "deployment",
    namespace: "shop",
    name: "web",
    uid: "w",
    ref: "deployment/web",
    labels: {},
    annotations: {},
  } as const;
  const workloads = desired === undefined ? [] : [{ ...web, desired, ready: desired }];
  return { ...nothing, kubernetes: { uid: "k", nodes, namespaces: [], pods, workloads } };
}

const pods = (names: string, more: Partial<Pod> = {}): Pod[] => names.split("").map((name) => pod(name, more));

describe("a killed pod", () => {
  const [target, before] = [podTarget(pod("a")), cluster(pods("abc"))];
  const short = ["cluster/pg in shop has 2 of 3 pods ready"];

  it("of an unknown kind of owner is back once as many serve as before", () => {
    assert.deepEqual(check(target, before, cluster(pods("bc"))).missing, short);
    assert.deepEqual(check(target, before, cluster(pods("bcd"))).missing, []);
  });

  it("is not back because the API still lists it", () =>
    assert.deepEqual(check(target, before, before).missing, short));

  it("is counted against the start of the run, not against what earlier kills have left", () => {
    assert.deepEqual(check(target, before, cluster(pods("bd")), { live: cluster(pods("ab")) }).missing, short);
    const unproven = { away: new Set(["c"]), serving: new Map([["shop/cluster/pg", 3]]) };
    for (const listed of ["ab", "abc"])
      assert.deepEqual(workloadSums([target], cluster(pods(listed)).kubernetes!, unproven), [
        { namespace: "shop", ref: "cluster/pg", desired: 3, down: 1, taken: 1 },
      ]);
  });

  it("is not back while its replacement is ready but doesn't answer", () => {
    const asked = (answers: boolean) =>
      check(target, before, cluster(pods("bcd")), { seen: { answers: new Map([["d", answers]]) } });
    assert.deepEqual(asked(false).missing, [
      "cluster/pg in shop has 2 of 3 pods serving (1 more reported ready, but failing the health check)",
    ]);
    assert.equal(asked(true).evidence, "answered");
  });

  it("is not back while its replacement lacks a container or a native sidecar", () => {
    for (const meshed of [{ containers: ["proxy", "app"] }, { sidecars: ["proxy"] }])
      assert.deepEqual(check(target, cluster(pods("ab", meshed)), cluster([pod("b", meshed), pod("d")])).missing, [
        "cluster/pg in shop is missing container proxy in 1 of 2 pods",
      ]);
  });

  it("is replaced by a pod of its Rollout's next ReplicaSet", () => {
    const [old, next] = ["6d4f", "77aa"].map((hash) =>
      pod(hash, { workload: `replicaset/canary-${hash}`, labels: { "rollouts-pod-template-hash": hash } }),
    );
    assert.deepEqual(check(podTarget(old!), cluster([old!]), cluster([next!])).missing, []);
  });

  it("is not missed by a workload that wants fewer by now, unless it wants none or is gone", () => {
    const web = pods("abc", { workload: "deployment/web" });
    const after = (now: Inventory) => check(podTarget(web[0]!), cluster(web, 3), now);
    assert.deepEqual(after(cluster(web.slice(1), 2)).resized, [{ name: "deployment/web", from: 3, to: 2 }]);
    for (const desired of [0, undefined])
      assert.deepEqual(after(cluster([], desired)).missing, ["deployment/web in shop has 0 of 3 pods ready"]);
  });

  it("needn't make up for pods that were down before", () => {
    assert.deepEqual(
      check(target, cluster([...pods("ab"), pod("c", { ready: false })]), cluster(pods("bd"))).missing,
      [],
    );
  });

  it("is gone for good only without an owner, or if the drill says so", () => {
    const bare = pod("a", { workload: undefined });
    assert.equal(check(podTarget(bare), cluster([bare]), cluster([])).notReplaced, "no-workload");
    const { missing, notReplaced } = check(target, before, cluster([]), { spec: { comesBack: false } });
    assert.deepEqual([missing, notReplaced], [[], "drill"]);
  });

  it("has to run elsewhere if its node needn't come back, unless it is a DaemonSet's", () => {
    const node: Target = { kind: "node", id: "n1", name: "n1", zone: "a", roles: [] };
    const lose = (lost: Pod) => {
      const plan = { targets: [podTarget(lost), node], undo: null };
      return check(podTarget(lost), cluster([lost]), cluster([]), { plan, spec: { comesBack: false } }).missing;
    };
    assert.match(lose(pod("a")).join(), /cluster\/pg/);
    assert.deepEqual(lose(pod("a", { workload: "daemonset/agent" })), []);
  });

  it("of a Job that can't be read is back once another of its pods runs", () => {
    const [first, second] = pods("ab", { workload: "job/export", apart: true }) as [Pod, Pod];
    assert.deepEqual(check(podTarget(first), cluster([first]), cluster([])).missing, [
      "job/export in shop has no pod ready",
    ]);
    assert.deepEqual(check(podTarget(first), cluster([first]), cluster([second])).missing, []);
  });
});

function machines(ids: string, more: Partial<Instance> = {}): Inventory {
  const instances = ids.split("").map((id) => ({
    id,
    name: id,
    zone: "a",
    state: "running",
    address: undefined,
    tags: {},
    roles: [],
    group: undefined,
    volumes: [],
    ...more,
  }));
  return { ...nothing, instances };
}

/** @param last the lifecycle state of its last member */
function group(ids: string, more: Partial<Group> = {}, last = "InService"): Inventory {
  const members = ids.split("").map((instanceId) => ({
    instanceId,
    zone: "a",
    lifecycle: ids.endsWith(instanceId) ? last : "InService",
    healthy: true,
  }));
  return {
    ...machines(ids, { group: "app" }),
    groups: [
      { name: "app", min: 0, max: 9, desired: 3, zones: [], tags: {}, roles: [], members, suspended: [], ...more },
    ],
  };
}

const first = (inventory: Inventory): Target => targetOf(inventory.instances[0]!, inventory);

describe("a killed machine", () => {
  const before = group("abc");
  const target = first(before);
  const short = ["group app has 2 of 3 machines in service"];

  it("is back once its replacement is in service, not while its group has yet to notice", () => {
    for (const now of [before, group("bc"), group("bcd", {}, "Pending:Wait")])
      assert.deepEqual(check(target, before, now).missing, short);
    assert.deepEqual(check(target, before, group("bcd")).missing, []);
  });

  it("is not missed by a group that was made smaller, unless its launches fail", () => {
    const smaller = group("bc", { desired: 2 });
    assert.deepEqual(check(target, before, smaller).resized, [{ name: "app", from: 3, to: 2 }]);
    assert.deepEqual(check(target, before, smaller, { seen: { failingGroups: new Set(["app"]) } }).missing, [
      `${short[0]!} (its size was lowered to 2 while its launches failed)`,
    ]);
  });

  it("is gone for good if its group couldn't launch before the run, but not if that began later", () => {
    const suspended = { suspended: ["Launch"] };
    assert.equal(check(target, group("abc", suspended), group("bc", suspended)).notReplaced, "launch-suspended");
    assert.deepEqual(check(target, before, group("bc", suspended)).missing, short);
  });

  for (const key of [
    "karpenter.sh/nodepool",
    "aws:ec2spot:fleet-request-id",
    "spotinst:aws:ec2:group:id",
    "example.com/machine-pool",
  ])
    it(`with the tag ${key} has to be replaced`, () => {
      const pool = (ids: string): Inventory => machines(ids, { tags: { [key]: "x" } });
      assert.deepEqual(check(first(pool("ab")), pool("ab"), pool("b")).missing, [
        `group ${key}=x has 1 of 2 machines in service`,
      ]);
      assert.deepEqual(check(first(pool("ab")), pool("ab"), pool("bc")).missing, []);
    });

  it("of a node pool is not replaced by one of another cluster, although the same tag finds both", () => {
    const tag = { "karpenter.sh/nodepool": "default" };
    const pool = (ids: string, name: string) =>
      machines(ids, { tags: { ...tag, [`kubernetes.io/cluster/${name}`]: "owned" } });
    const own = pool("a", "shop");
    assert.equal(check(first(own), own, pool("b", "bank")).missing.length, 1);
    assert.deepEqual(check(first(own), own, pool("b", "shop")).missing, []);
    assert.deepEqual(tagOfPool(first(own).pool!), tag);
  });

  it("that nothing replaces is gone for good, but its pods and Jobs have to run elsewhere", () => {
    const node = {
      name: "n1",
      uid: "n1",
      instanceId: "a",
      zone: "a",
      ready: true,
      unschedulable: false,
      labels: {},
      annotations: {},
    };
    const onIt = [
      pod("p"),
      pod("q", { workload: "daemonset/agent" }),
      pod("r", { workload: "job/export", apart: true }),
    ];
    const alone = { ...cluster(onIt, undefined, [node]), instances: machines("a").instances };
    const { missing, notReplaced } = check(first(alone), alone, cluster([]));
    assert.equal(notReplaced, "no-group");
    assert.deepEqual(missing, ["cluster/pg in shop has no pod ready", "job/export in shop has no pod ready"]);
  });

  it("is picked among the members in service", () => {
    const warm = machines("w", { group: "app" }).instances;
    const standby = group("abc", {}, "Standby");
    const all = { ...standby, instances: [...standby.instances, ...warm] };
    assert.deepEqual(
      matchInstances(all, { pick: 1 }).map(({ id }) => id),
      ["a", "b"],
    );
    assert.equal(matchInstances(all, {}).length, 4);
  });
});

describe("a target that survives its fault", () => {
  it("is not back while its etcd member is silent, or follows no leader", () => {
    const before = samplePlatform();
    const target = { ...first(before), survives: true as const };
    const { status } = before.etcd!.members[0]!;
    const after = (member: object) =>
      check(target, before, samplePlatform({ member: (n) => (n === 1 ? member : {}) })).missing;
    assert.deepEqual(after({}), []);
    assert.deepEqual(after({ status: undefined, silence: "connection refused" }), [
      "etcd member peer-1 does not answer (connection refused)",
    ]);
    assert.deepEqual(after({ status: { ...status, leader: undefined } }), [
      "etcd member peer-1 answers, but does not follow the leader",
    ]);
  });

  it("is back when it serves again, whatever has happened to others of its group", () => {
    assert.deepEqual(check({ ...first(group("abc")), survives: true }, group("abc"), group("ab")).missing, []);
  });

  it("is never back by default", () => {
    const unknown: Target = { kind: "load-balancer", name: "edge", id: "edge", zone: "", roles: [], survives: true };
    assert.match(check(unknown, nothing, nothing).missing.join(), /^nothing can show whether edge has recovered/);
  });
});
