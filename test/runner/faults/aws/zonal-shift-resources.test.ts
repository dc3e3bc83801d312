import assert from "node:assert/strict";
import type { FaultPlan, Inventory } from "../../../../runner/core/index.ts";
import zonalShift from "../../../../runner/faults/aws/zonal-shift/zonal-shift.ts";
import { loadKinds } from "../../../../runner/kinds/kinds.ts";
import { rightsOf, statementsFor } from "../../../../runner/planning/index.ts";
import { namespacesHit, targetPolicyRefusals } from "../../../../runner/planning/target-policy.ts";
import { drillOf } from "../../planning/every-kind.ts";
import { sampleEnvironment, zones } from "../../sample-platform.ts";
import { FakeAws } from "./fake-aws.ts";
import { eksCluster } from "./fake-shifts.ts";
import { injected, planned, refuses, underTest, undoesEverything, type UnderTest } from "../fault-under-test.ts";

const kinds = await loadKinds();
const zone = "eu-west-1a";
const kubernetes = { kubeconfig: "/etc/kubeconfig", context: "staging" };
const optIn = { tags: { drills: "allowed" } };

function refusals({ aws }: UnderTest, plan: FaultPlan, keys: object, inventory: Inventory = aws.inventory()): string {
  const environment = sampleEnvironment({ kubernetes, ...keys });
  return targetPolicyRefusals({ ...plan, id: "f", kind: "k", when: "" }, environment, inventory).join("\n");
}

/** The resources and conditions with which the printed policy lets a shift start. */
function mayStart(spec: object): unknown[] {
  const drills = [drillOf({ kind: "zonal-shift", ...spec })];
  return statementsFor(rightsOf(drills, kinds), drills, kinds, sampleEnvironment())
    .filter(({ Action }) => Action.includes("arc-zonal-shift:StartZonalShift"))
    .map(({ Resource, Condition }) => [Resource, Condition?.["StringLike"]?.["arc-zonal-shift:ResourceIdentifier"]]);
}

describe("zonal-shift of an Auto Scaling Group", () => {
  const spec = { resource: "group", select: { names: ["peer-1"], zone } };

  it("takes effect once the group launches elsewhere, and not if it launches in the zone", async () => {
    const one = underTest(zonalShift);
    const group = one.aws.groups.get("peer-1")!;
    const launch = (instanceId: string, where: string): void => {
      group.members = [...group.members, { instanceId, zone: where, lifecycle: "Pending", healthy: true }];
    };
    group.zones = [...zones];
    const plan = await one.plan(spec);
    assert.deepEqual(plan.objections, []);
    assert.match(plan.says, /^move new capacity of group peer-1 away from eu-west-1a /);
    assert.deepEqual(await one.seen(plan), [[false, "AWS has not applied the shift to group peer-1"]]);
    await one.inject(plan);
    assert.deepEqual(await one.took(plan), [false]);
    launch("i-b", "eu-west-1b");
    assert.deepEqual(await one.seen(plan), [[true, "group peer-1 launched 1 machine, none in eu-west-1a"]]);
    launch("i-a", zone);
    assert.deepEqual(await one.seen(plan), [[false, "group peer-1 still launched i-a in eu-west-1a"]]);
    assert.equal(await one.undo(plan), "new capacity of group peer-1 may go to eu-west-1a again");
  });

  refuses(zonalShift, spec, [
    ["a group of one zone", () => {}, /nowhere else to launch/],
    ["a group outside the zone", (aws) => (aws.groups.get("peer-1")!.zones = zones.slice(1)), /does not launch in/],
    ["a group without shifts", (aws) => aws.shifts.closed.add(aws.groups.get("peer-1")!.arn!), /set ZonalShiftEnabled/],
  ]);

  undoesEverything(zonalShift, spec, () => {
    const aws = new FakeAws();
    aws.groups.get("peer-1")!.zones = [...zones];
    return aws;
  });

  it("needs names, and reports one that is mistyped", async () => {
    await assert.rejects(planned(zonalShift, { ...spec, select: { zone } }), /select\.names is missing/);
    await assert.rejects(
      planned(zonalShift, { ...spec, select: { zone, names: ["peer-1", "pear"] } }),
      /no Auto Scaling Group named pear/,
    );
  });

  it("is refused if the group is denied, or hasn't opted in", async () => {
    const [one, plan] = await planned(zonalShift, spec);
    assert.match(refusals(one, plan, { deny: { names: ["peer-*"] } }), /would hit group peer-1/);
    assert.match(refusals(one, plan, { optIn }), /aws autoscaling create-or-update-tags --tags '?ResourceId=peer-1,/);
    one.aws.groups.get("peer-1")!.tags = optIn.tags;
    assert.equal(refusals(one, await one.plan(spec), { optIn }), "");
  });

  it("gets a policy that shifts only this group", () => {
    assert.deepEqual(mayStart(spec), [
      ["*", ["arn:aws:autoscaling:eu-west-1:123456789012:autoScalingGroup:*:autoScalingGroupName/peer-1"]],
    ]);
  });
});

describe("zonal-shift of an EKS cluster", () => {
  const spec = { resource: "eks-cluster", select: { names: ["staging"], zone } };
  const taints = [{ key: "eks-arc-zonal-shift/impaired-zone", effect: "NoSchedule" }];
  const setNodes = (platform: Pick<UnderTest, "kubernetes">, numbers: number[], fields: object): void => {
    for (const number of numbers) Object.assign(platform.kubernetes.get("nodes", `node-${number}`).spec, fields);
  };

  it("takes effect once the zone's nodes are cordoned, and is undone only when their taints are gone", async () => {
    const [one, plan] = await injected(zonalShift, spec);
    assert.deepEqual(plan.objections, []);
    setNodes(one, [1, 2], { taints });
    assert.deepEqual(await one.seen(plan), [[false, "node node-3 in eu-west-1a is not cordoned"]]);
    setNodes(one, [3], { unschedulable: true });
    assert.deepEqual(await one.took(plan), [true]);
    await assert.rejects(one.undo(plan), /EKS still keeps pods off the nodes in eu-west-1a/);
    assert.deepEqual(one.aws.shifts.inForce(), []);
    setNodes(one, [1, 2], { taints: [] });
    await one.undo(plan);
  });

  it("doesn't take earlier cordons for its effect", async () => {
    const one = underTest(zonalShift);
    setNodes(one, [1, 2, 3], { unschedulable: true });
    const plan = await one.plan(spec);
    await one.inject(plan);
    assert.deepEqual(await one.took(plan), [false]);
  });

  refuses(zonalShift, spec, [
    [
      "a cluster without shifts",
      (aws) => aws.shifts.closed.add(eksCluster.arn),
      /set enabled to true in its zonalShiftConfig/,
    ],
    [
      "a cluster without room elsewhere",
      (aws) => setNodes(aws, [4, 5, 6, 7, 8, 9], { unschedulable: true }),
      /no node outside/,
    ],
  ]);

  undoesEverything(zonalShift, spec);

  it("refuses another cluster than the environment's, but recognises that one through a tunnel", async () => {
    const { aws } = underTest(zonalShift);
    const eks = { cluster: async () => ({ ...eksCluster, endpoint: "https://other.example.com" }), close() {} };
    const one = underTest(zonalShift, aws, { ...aws.world(), eks: async () => eks });
    assert.match((await one.plan(spec)).objections.join(), /is not the cluster that the environment reaches/);
    Object.assign(aws.instances.get("i-4")!.tags, { "aws:eks:cluster-name": "staging" });
    assert.deepEqual((await one.plan(spec)).objections, []);
  });

  it("is refused without an opt-in, with a denied pod in the zone, or if the pods are unknown", async () => {
    const [one, plan] = await planned(zonalShift, spec);
    assert.match(refusals(one, plan, { optIn }), /EKS cluster staging, without the opt-in.*\n\taws eks tag-resource/);
    assert.match(refusals(one, plan, { deny: { namespaces: ["shop"] } }), /pod web-1 in shop.*deny.namespaces/);
    const deny = { namespaces: ["payments"] };
    assert.equal(refusals(one, plan, { deny }), "");
    assert.match(
      refusals(one, plan, { deny }, { ...one.aws.inventory(), kubernetes: undefined }),
      /pods running there are unknown/,
    );
  });

  it("reads the pods of all namespaces, even if the drill's fault is about one", () => {
    const drill = drillOf({ kind: "pod-kill", select: { namespace: "shop" } });
    const respond = [{ id: "r", kind: "zonal-shift", after: "f0", ...spec }] as never;
    const environment = sampleEnvironment({ kubernetes, deny: { namespaces: ["payments"] } });
    assert.deepEqual(namespacesHit(drill, kinds, environment), ["shop"]);
    assert.equal(namespacesHit({ ...drill, respond }, kinds, environment), undefined);
  });

  it("gets a policy that shifts only this cluster", () => {
    assert.deepEqual(mayStart(spec), [["*", [eksCluster.arn]]]);
  });
});
