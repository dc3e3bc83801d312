import assert from "node:assert/strict";
import type { ManagedResource } from "../../../../runner/core/index.ts";
import type { World } from "../../../../runner/platform/index.ts";
import fisExperiment from "../../../../runner/faults/aws/fis-experiment/fis-experiment.ts";
import { resourceClasses } from "../../../../runner/faults/aws/fis-experiment/actions.ts";
import { actionsFor } from "../../../../runner/kinds/fault.ts";
import { refusalsFor } from "../../../../runner/planning/guard.ts";
import type { Fault } from "../../../../runner/kinds/index.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import { sampleAws, sampleEnvironment } from "../../sample-platform.ts";
import { sampleScenario } from "../../sample-scenario.ts";
import type { FakeAws } from "./fake-aws.ts";
import { sampleTemplate } from "./fake-fis.ts";
import { front } from "./fake-shifts.ts";
import { injected, onPlatform, planned, refuses, undoesEverything } from "../fault-under-test.ts";
import { aimAt, powerInterruption, templateOf, useTemplate } from "./fis-templates.ts";
import { verdictText } from "../../../verdict-text.ts";

type Parts = Parameters<typeof templateOf>[0];
type Change = (aws: FakeAws) => unknown;

const minuteMs = 60_000;
const zone = "eu-west-1b";
const { database: _database, cache, ...parts } = powerInterruption(zone);
const { launches, scaling, network } = parts;
const [pause, pauseParameters, volumes] = parts.disk;
const disk = (target: object = {}, parameters: object = {}): Parts => ({
  disk: [pause, { ...pauseParameters, ...parameters }, { ...volumes, ...target }],
});
const shift = (target: object): Parts[string] => [
  "aws:arc:start-zonal-autoshift",
  { duration: "PT25M", availabilityZoneIdentifier: zone },
  { resourceType: "aws:arc:zonal-shift-managed-resource", ...target },
];
const spec = { template: sampleTemplate.id, allow: resourceClasses, for: 5 * minuteMs };

function having(some: Parts, change?: Change): Fault {
  return onPlatform(fisExperiment, (aws) => {
    const tag = (one: { tags?: object } | undefined, AzImpairmentPower: string) =>
      (one!.tags = { ...one!.tags, AzImpairmentPower });
    for (const n of [1, 4])
      for (const one of [aws.instances.get(`i-${n}`), aws.groups.get(`peer-${n}`)]) tag(one, "IceAsg");
    for (const n of [2, 5, 6]) tag(aws.volumes.get(`vol-${n}`), "ApiPauseVolume");
    aws.subnetTags = {
      "subnet-a": { AzImpairmentPower: "DisruptSubnet" },
      "subnet-b": { AzImpairmentPower: "DisruptSubnet" },
    };
    useTemplate(aws, templateOf(some, "skip"));
    change?.(aws);
  });
}

async function refusalsOf(fault: Fault, policy: Record<string, unknown>): Promise<string> {
  const [one, plan] = await planned(fault, spec);
  const inventory = one.aws.inventory();
  const refusals = refusalsFor({
    scenario: sampleScenario({ limits: { quorumLoss: "refuse" } }),
    environment: sampleEnvironment(policy),
    inventory: { ...inventory, kubernetes: undefined },
    before: inventory,
    faults: [{ ...plan, id: "f", kind: "k", when: "0s" }],
    hit: [],
    identity: {
      accountId: sampleAws.accountId,
      regions: [sampleAws.region],
      groupAccounts: [],
      etcdClusterId: "cafe",
    },
  });
  return refusals.join("\n");
}

/** Its databases are in test/moto/fis.test.ts. */
describe("fis-experiment with AWS's scenario of a power interruption", () => {
  const whole = { ...parts, shift: shift({ resourceArns: [front.arn] }) };
  const wholeSpec = { ...spec, for: 35 * minuteMs };
  const live = async (fault: Fault, lastsMs: number, meanwhile: Change = ({ fis }) => fis.proceed()) =>
    (await liveThrough({ fault, spec: { template: spec.template, allow: spec.allow }, lastsMs, meanwhile })).run
      .verdict;

  it("says what each action hits, and when", async () => {
    const [, { says, objections, groups, subnets }] = await planned(having(whole), wholeSpec);
    assert.deepEqual([objections, groups, subnets], [[], ["peer-1", "peer-4"], ["subnet-b"]]);
    assert.deepEqual(/: (.*) \(undone/.exec(says)![1]!.split("; "), [
      "stop peer-4 for 30m",
      "deny capacity to role karpenter in eu-west-1b for 30m",
      "deny capacity to group peer-1, peer-4 in eu-west-1b for 30m",
      "cut off subnet-b from everything for 2m",
      "shift traffic of front away from eu-west-1b for 25m",
      "after 30m pause 1 of vol-5 of peer-5, vol-6 of peer-6 in eu-west-1b for 30m",
    ]);
    assert.match(says, /; nothing matches the targets of stop$/);
  });

  it("is held once every action was seen, and says which only FIS reports", async () => {
    const { value, ...told } = await live(having(whole), wholeSpec.for);
    assert.equal(value, "held", verdictText(told));
    assert.match(verdictText(told), /only AWS FIS reports action launches on karpenter/);
  });

  for (const [actionId] of [parts.stopMembers, scaling, network, parts.disk, whole.shift])
    it(`is inconclusive if FIS reports ${actionId}, but AWS doesn't show it`, async () => {
      const { value, ...told } = await live(
        having(whole, ({ fis }) => fis.duds.add(actionId)),
        wholeSpec.for,
      );
      assert.equal(value, "inconclusive", verdictText(told));
    });

  for (const [actionId, says] of [
    [network[0], /subnet-b still has a network ACL of AWS FIS/],
    [pause, /the status of vol-6 is not ok/],
    [whole.shift[0], /traffic of .*front.* is still shifted/],
  ] as const)
    it(`is not undone while the effect of ${actionId} stays`, async () => {
      const [one, plan] = await injected(
        having({ ...whole, ...disk() }, ({ fis }) => fis.stuck.add(actionId)),
        spec,
      );
      await assert.rejects(one.undo(plan), says);
      assert.match(one.byHand(plan).join("\n"), /replace-network-acl-association .* --network-acl-id acl-main/);
    });

  it("is inconclusive if a stop condition ends it early", async () => {
    const { value, ...told } = await live(having(disk()), spec.for, ({ fis }) => fis.client().stop("EXP1"));
    assert.equal(value, "inconclusive", verdictText(told));
  });

  for (const [name, some] of Object.entries<Parts>({
    "a role's launches": { launches },
    "a slow volume": { slow: ["aws:ebs:volume-io-latency", { duration: "PT9M", readIOPercentage: "50" }, volumes] },
  }))
    it(`needs a probe to notice ${name}`, async () => {
      const { value, ...told } = await live(having(some), spec.for);
      assert.equal(value, "inconclusive", verdictText(told));
      assert.match(verdictText(told), /only AWS FIS reports/);
    });

  it("takes the id of a zone, and spares the machine whose volume was not chosen", async () => {
    const [one, plan] = await injected(having(disk({ parameters: { availabilityZoneIdentifier: "euw1-az2" } })), spec);
    assert.deepEqual(
      [one.spared, await one.seen(plan)],
      [["i-5"], [[true, "the status of vol-6 of peer-6 is impaired"]]],
    );
  });

  for (const [name, target, parameters, says] of [
    ["another volume", { parameters: {} }, {}, /chose vol-2, which the plan did not count/],
    [
      "fewer volumes",
      { selectionMode: "COUNT(1)" },
      {},
      /chose 1 of the volumes of target disk, but the plan counted 2/,
    ],
    ["another duration", {}, { duration: "PT1S" }, /action disk has changed/],
  ] as const)
    it(`stops an experiment that starts with ${name}`, async () => {
      const [one, plan] = await planned(having(disk({ selectionMode: "ALL" })), spec);
      useTemplate(one.aws, templateOf(disk({ selectionMode: "ALL", ...target }, parameters)));
      await assert.rejects(one.inject(plan), says);
      assert.equal(await one.undo(plan), "stopped experiment EXP1");
      assert.equal(one.aws.fis.pausedVolumes.size, 0);
    });

  const spot: Change = (aws) => aimAt(aws, "i-4", "spot-instances");
  for (const [state, said, missed] of [
    ["terminated", "", /^$/],
    ["stopped", "; started peer-4", /^$/],
    ["running", "", /cannot be withdrawn/],
  ] as const)
    it(`ends the interruption of a Spot Instance that is ${state}`, async () => {
      const [one, plan] = await injected(having({}, spot), spec);
      one.aws.instances.get("i-4")!.state = state;
      assert.deepEqual(await one.took(plan), [state !== "running"]);
      assert.equal(await one.undo(plan), `experiment EXP1 had already ended: completed${said}`);
      assert.match(one.missed.join(), missed);
    });

  const using =
    (some: Parts): Change =>
    (aws) =>
      useTemplate(aws, templateOf(some));
  const asItIs: Change = () => {};
  refuses(having(whole), wholeSpec, [
    [
      "what the drill doesn't allow",
      using({ scaling, ...disk() }),
      /hits groups \(action scaling\), volumes .* allow: \[groups, volumes\]/,
      { allow: undefined },
    ],
    [
      "an unknown filter",
      using(disk({ filters: [{ path: "Iops", values: ["3"] }] })),
      /action disk has the filter Iops/,
    ],
    ["an unknown parameter of a target", using(disk({ parameters: { rack: "1" } })), /has the parameter rack/],
    ["an unknown parameter of an action", using(disk({}, { erase: "true" })), /has the parameter erase/],
    [
      "an unknown zone",
      using(disk({ parameters: { availabilityZoneIdentifier: "use1-az1" } })),
      /zone use1-az1, which this region/,
    ],
    [
      "a zone outside select",
      using({ launches }),
      /action launches hits eu-west-1b/,
      { select: { zone: "eu-west-1a" } },
    ],
    ["an empty target that would fail it", using(whole), /target stop of action stop matches nothing/],
    ["a shared volume", (aws) => (aws.volumes.get("vol-5")!.isMultiAttach = true), /attached to several instances/],
    [
      "a subnet that is already cut off",
      (aws) => (aws.acls.get("acl-main")!.tags = { managedByFIS: "true" }),
      /already cut off/,
    ],
    [
      "an autoshift of more than load balancers",
      using({ launches, shift: shift({ resourceTags: { a: "b" } }) }),
      /set managedResourceTypes to ALB,NLB/,
    ],
    ["an end before the last action", asItIs, /action disk may only take effect after 30m/, { for: 20 * minuteMs }],
    ["an end before a Spot Instance's", spot, /may only take effect after 4m/, { for: 2 * minuteMs }],
    ["an end that FIS forestalls", asItIs, /ends the last action after 1h/, { for: 60 * minuteMs }],
    ["a fault without a duration", asItIs, /give the fault a "for"/, { for: undefined }],
  ]);

  refuses(
    having(whole, ({ fis }) => (fis.environment = {})),
    wholeSpec,
    [
      ["a role that has not opted in", asItIs, /add karpenter to aws.fis.roles/],
      ["what a sweep might not find", asItIs, /add aws.fis: {}/],
    ],
  );

  /** A cache whose first node is the primary; `nodes` can be reordered. */
  const withCache = (nodes: string[], change?: Change): Fault => {
    const arn = "arn:aws:elasticache:eu-west-1:123456789012:replicationgroup:sessions";
    const find = async (): Promise<ManagedResource> => ({
      service: "elasticache",
      type: "cache-shard",
      id: `${arn}/0001`,
      arn,
      name: "sessions",
      tags: {},
      vpc: "vpc-1",
      owners: [],
      status: "available",
      members: nodes.map((name, index) => ({
        name,
        zone: `eu-west-1${name}`,
        isPrimary: index === 0,
        isAvailable: true,
      })),
    });
    return having({ cache: [cache[0], cache[1], { ...cache[2], resourceTags: {}, resourceArns: [arn] }] }, (aws) => {
      const world = { ...aws.world(), elasticache: async () => ({ find, list: async () => [await find()] }) };
      aws.world = () => world as unknown as World;
      change?.(aws);
    });
  };

  it("sees a cache lose power when its primary has changed", async () => {
    const nodes = ["b", "a"];
    const [one, plan] = await injected(withCache(nodes), spec);
    assert.deepEqual(await one.seen(plan), [[false, "sessions has not failed over"]]);
    nodes.reverse();
    assert.deepEqual(await one.seen(plan), [[true, "sessions has failed over to a"]]);
  });

  it("has only FIS's word for a cache that loses a replica, which has to opt in too", async () => {
    const [one, plan] = await injected(withCache(["a", "b"]), spec);
    assert.deepEqual(await one.seen(plan), [[true, "only AWS FIS reports action cache on sessions"]]);
    assert.match(await refusalsOf(withCache(["a", "b"]), {}), /cache sessions, without the opt-in/);
  });

  /** Of the groups, only peer-1 is in it. */
  const scopedTo =
    (vpc: string): Change =>
    (aws) => {
      const [world, inventory] = [aws.world(), aws.inventory()];
      const environment = { ...world.environment, aws: { ...world.environment.aws!, scope: { vpcs: [vpc] } } };
      aws.world = () => ({ ...world, environment });
      aws.inventory = () => ({
        ...inventory,
        scope: vpc,
        groups: inventory.groups.filter(({ name }) => name === "peer-1"),
      });
    };

  for (const [name, fault, says] of [
    ["accepts a cache in", withCache(["b", "a"], scopedTo("vpc-1")), /^$/],
    [
      "refuses a cache outside",
      withCache(["b", "a"], scopedTo("vpc-2")),
      /choose sessions, outside aws.scope \(vpc-2\)/,
    ],
    ["refuses a group outside", having({ scaling }, scopedTo("vpc-1")), /choose peer-4, outside aws.scope/],
  ] as const)
    it(`${name} aws.scope`, async () => assert.match((await planned(fault, spec))[1].objections.join(), says));

  const optIn = { tags: { chaos: "allowed" } };
  const withNatGateway: Change = ({ interfaces }) =>
    interfaces.set("eni-nat", {
      id: "eni-nat",
      instance: undefined,
      vpc: "vpc-1",
      groups: [],
      subnet: "subnet-b",
      type: "nat_gateway",
    });
  const guarded: [name: string, some: Parts, policy: Record<string, unknown>, says: RegExp][] = [
    ["lets an opted-in role pass", { launches }, { optIn }, /^$/],
    ["denies a role", { launches }, { deny: { names: ["karp*"] } }, /role karpenter, which .* denies/],
    ["denies a volume", disk(), { deny: { tags: { AzImpairmentPower: "Api*" } } }, /volume vol-5, .* denies/],
    ["asks a volume's machine to opt in", disk(), { optIn }, /hit peer-5 \(i-5\), peer-6 \(i-6\), without the opt-in/],
    ["asks a group to opt in", { scaling }, { optIn }, /group peer-1, group peer-4, without the opt-in/],
    [
      "asks a load balancer to opt in",
      { launches, shift: whole.shift },
      { optIn: { tags: { drills: "allowed" } } },
      /load balancer front, without the opt-in/,
    ],
    [
      "counts a paused volume against the quorum",
      disk({ resourceTags: {}, parameters: {}, selectionMode: "COUNT(5)" }),
      {},
      /quorum/,
    ],
    [
      "counts the machines of a subnet",
      { network, launches },
      { limits: { instances: 2 } },
      /3 instances would be hit/,
    ],
    ["asks to allow what else is in a subnet", { network, launches }, {}, /nat-gateways.*limits.bystanders/],
  ];
  for (const [name, some, policy, says] of guarded)
    it(name, async () => assert.match(await refusalsOf(having(some, withNatGateway), policy), says));

  it("needs more permissions only for what the drill allows", () => {
    const added = (more: object) =>
      actionsFor(fisExperiment, { id: "f", kind: "k", ...more }).filter(
        (one) => !fisExperiment.permissions.iam.includes(one),
      );
    assert.deepEqual(
      [added({}), added({ allow: ["volumes"] })],
      [[], ["ec2:DescribeVolumes", "ec2:DescribeVolumeStatus"]],
    );
  });

  describe("the undo of all its actions", () => undoesEverything(having({ ...whole, ...disk() }), spec));
  describe("the undo of one that hits no machine", () => undoesEverything(having({ launches, scaling }), spec));
});
