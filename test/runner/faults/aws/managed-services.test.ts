import assert from "node:assert/strict";
import { groupOf } from "../../../../runner/campaigns/schedule/hits.ts";
import { NothingSelected } from "../../../../runner/core/index.ts";
import { checkFault, loadKinds } from "../../../../runner/kinds/index.ts";
import { refusalsFor } from "../../../../runner/planning/guard.ts";
import { findExamples, simulate } from "../../../../runner/planning/iam/checks.ts";
import { rightsOf, statementsFor } from "../../../../runner/planning/index.ts";
import { makePlan } from "../../../../runner/planning/plan.ts";
import { proposeLimits } from "../../../../runner/planning/propose-limits.ts";
import type { SimulatedCalls, World } from "../../../../runner/platform/index.ts";
import type { Scenario } from "../../../../scenarios/schema.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import { identity } from "../../planning/sample-plan.ts";
import { sampleEnvironment, zones } from "../../sample-platform.ts";
import { sampleScenario } from "../../sample-scenario.ts";
import { FakeAws } from "./fake-aws.ts";
import { underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const kinds = await loadKinds();
const [a, b, c] = zones;
const faultOf =
  (kind: string) =>
  (select: object = {}, more: object = {}) => ({ kind, select, ...more });
const [rds, cache, ecs] = [faultOf("rds-failover"), faultOf("elasticache-failover"), faultOf("ecs-task-stop")];

describe("faults on managed services", () => {
  let aws: FakeAws;
  /** The nodes whose metric IsMaster is 1. */
  let primaries: string[];
  beforeEach(() => {
    aws = new FakeAws();
    aws.managed.populate();
    primaries = [];
  });

  async function planned(faults: object | object[], file: Record<string, unknown> = {}, limits: object = {}) {
    const environment = sampleEnvironment(file);
    const points = async ({ dimensions }: { dimensions: { CacheClusterId: string } }) => [
      { atMs: aws.managed.wall(), value: Number(primaries.includes(dimensions.CacheClusterId)) },
    ];
    const world = { ...aws.world(), environment, cloudWatch: async () => ({ points }) } as unknown as World;
    const scenario = sampleScenario({
      probes: {},
      faults: [faults].flat().map((one, index) => ({ id: `f${index}`, ...one })) as Scenario["faults"],
      limits: { quorumLoss: "refuse", ...limits },
    });
    const input = { scenario, environment, world, kinds, inventory: aws.inventory(), identity, seed: 1 };
    const plan = await makePlan(input);
    const { kubernetes: _kubernetes, ...inventory } = input.inventory;
    const refusals = refusalsFor({ ...input, inventory, before: inventory, faults: plan.faults, hit: [] }).join("\n");
    return { input, plan, refusals, names: plan.faults.flatMap(({ targets }) => targets.map(({ name }) => name)) };
  }
  async function hits(...args: Parameters<typeof planned>): Promise<string[]> {
    const { names, refusals } = await planned(...args);
    assert.equal(refusals, "");
    return names;
  }
  const refuses = async (why: RegExp, ...args: Parameters<typeof planned>) =>
    assert.match((await planned(...args)).refusals, why);

  it("hit what has its primary or task in the zone, and count it", async () => {
    const { names, plan } = await planned([rds({ zone: b }), cache({ zone: b }), ecs({ zone: b })]);
    assert.deepEqual(names, ["ledger", "orders", "carts", "sessions", "web/t2"]);
    assert.partialDeepStrictEqual(plan.blastRadius, { instances: 0, databases: 2, caches: 2, tasks: 1 });
    await assert.rejects(
      planned(rds({ zone: c })),
      /matches no database; there are ledger, orders \(zone: eu-west-1b\)/,
    );
  });

  it("say that a cache is being backed up, not that it lacks its opt-in or a replica", async () => {
    aws.managed.groups[0]!.Status = "snapshotting";
    for (const select of [{}, { optedIn: true }, { tags: { team: "shop" } }])
      await assert.rejects(planned(cache({ names: ["carts"], ...select })), /carts is snapshotting, and AWS withholds/);
    assert.equal((await (await aws.world().elasticache()).list())[0]!.noFailover, undefined);
  });

  it("say that RDS has abandoned a failover", async () => {
    const { plan, input } = await planned(rds({ names: ["ledger"] }));
    aws.managed.log(
      "ledger",
      "Abandoning user requested failover since a failover recently occurred on the database instance.",
    );
    const [seen] = await checkFault(kinds.faults["rds-failover"]!, plan.faults[0]!, input as never);
    assert.match(seen!.says, /RDS abandoned the failover of ledger, as it had one recently/);
  });

  it("draw zone: any among the zones of their own targets", async () => {
    assert.deepEqual((await planned(rds({ names: ["orders"], zone: { any: "z" } }))).plan.zones, { z: b });
  });

  it("don't hit the same target twice, or anything outside aws.scope", async () => {
    assert.deepEqual(await hits([rds({ names: ["orders"] }), rds()]), ["orders", "ledger"]);
    aws.managed.instances[0]!.DBSubnetGroup = { VpcId: "vpc-2" };
    assert.deepEqual(await hits(rds(), { aws: { ...sampleEnvironment().aws, scope: { vpcs: ["vpc-2"] } } }), [
      "ledger",
    ]);
  });

  it("need an opt-in even where the environment asks for none", async () => {
    aws.managed.clusters[0]!.TagList = [];
    await refuses(/database orders, without the opt-in.*aws rds add-tags-to-resource .*Key=chaos,Value=allowed/, rds());
    await refuses(/database ledger.*optIn.tags drills: yes/, rds(), { optIn: { tags: { drills: "yes" } } });
    for (const select of [{ optedIn: true }, { pick: 1 }]) assert.deepEqual(await hits(rds(select)), ["ledger"]);
  });

  it("respect deny, also of a member or an owner", async () => {
    await refuses(/database orders, which .* denies/, rds(), { deny: { names: ["orders-3"] } });
    await refuses(/deny.tags tier: front/, ecs({ zone: a }), { deny: { tags: { tier: "front" } } });
    assert.deepEqual(await hits(cache({ optedIn: true }), { deny: { names: ["carts"] } }), ["sessions"]);
  });

  const obstacles: [RegExp, typeof rds, string, (managed: FakeAws["managed"]) => unknown][] = [
    [/solo is in a single zone/, rds, "solo", (managed) => managed.addInstance("solo", b)],
    [/near has no available reader in another zone/, rds, "near", (managed) => managed.addCluster("near", [b, b])],
    [/orders is upgrading/, rds, "orders", ({ clusters }) => (clusters[0]!.Status = "upgrading")],
    [
      /ledger may have its primary in another zone/,
      rds,
      "ledger",
      (managed) => managed.log("ledger", "Multi-AZ instance failover completed"),
    ],
    [
      /carts has automatic failover turned off/,
      cache,
      "carts",
      ({ groups }) => (groups[0]!.AutomaticFailover = "disabled"),
    ],
    [
      /carts is replacing a node/,
      cache,
      "carts",
      (managed) => managed.log("carts", "Test Failover API called for node group 0001"),
    ],
    [/belongs to no service/, ecs, "shop/t4", (managed) => managed.addTask(b, { group: "family:migration" })],
  ];
  for (const [why, fault, name, arrange] of obstacles)
    it(`refuse, or leave out with optedIn: ${why.source}`, async () => {
      arrange(aws.managed);
      await refuses(why, fault({ zone: b }));
      assert.ok(!(await hits(fault({ zone: b, optedIn: true }))).includes(name));
      await assert.rejects(
        planned(fault({ zone: b, names: [name], optedIn: true })),
        (error) => error instanceof NothingSelected && why.test(error.message),
      );
    });

  it("stay within the limits of drill and environment, counting tasks that are already missing", async () => {
    await refuses(/2 databases would be hit, limits.databases is 1 in environment/, rds(), {
      limits: { databases: 1 },
    });
    await refuses(/2 caches would be hit, limits.caches is 0 in drill/, cache(), {}, { caches: 0 });
    await refuses(/3 of 3 tasks of service web .* leaving none/, ecs());
    assert.equal((await hits(ecs(), {}, { tasksOfService: "all" })).length, 3);
    aws.managed.tasks.pop();
    await refuses(/1 not running now \+ 1 to be stopped/, ecs({ pick: 1 }), { limits: { tasksOfService: "50%" } });
  });

  it("get limits proposed, and a policy that only allows what has opted in", async () => {
    const { input } = await planned([rds(), cache({ pick: 1 }), ecs({ pick: 2 })], { limits: {} });
    const scenarios = [input.scenario];
    assert.match(
      await proposeLimits({ ...input, scenarios }),
      /databases: 2\s+caches: 1\s+tasks: 2\s+tasksOfService: 2.*tags:\s+chaos: allowed\n$/s,
    );
    const narrowed = statementsFor(rightsOf(scenarios, kinds), scenarios, kinds, input.environment).filter(
      ({ Condition }) => Condition?.["StringLike"]?.["aws:ResourceTag/chaos"] === "allowed",
    );
    assert.deepEqual(
      narrowed.flatMap(({ Action }) => Action),
      ["ecs:StopTask", "elasticache:TestFailover", "rds:FailoverDBCluster", "rds:RebootDBInstance"],
    );
  });

  it("have doctor ask the policy simulator about a resource with the opt-in tag", async () => {
    const { input } = await planned(rds());
    const iam = {
      simulate: async (_user: string, { actions, resources, context }: SimulatedCalls) =>
        actions.map((action) => ({
          action,
          missing: [],
          isAllowed: resources[0]!.includes(":cluster:") && context["aws:ResourceTag/chaos"] === "allowed",
        })),
    };
    const sts = { accountId: async () => "1", callerArn: () => "arn:aws:iam::1:user/tester" };
    const world = { ...input.world, iam: async () => iam, sts: async () => sts } as unknown as World;
    const examples = await findExamples([input.scenario], kinds, world);
    const answers = await simulate(["rds:FailoverDBCluster", "rds:RebootDBInstance"], examples, world);
    assert.deepEqual(
      [...answers.values()].map(({ answer }) => answer),
      ["allowed", "denied"],
    );
  });

  it("count towards their service or replication group in a schedule's later runs", async () => {
    aws.managed.addCache("big", ["0001", "0002"]);
    const { plan } = await planned([ecs(), cache({ names: ["big"] })]);
    const groups = new Set(plan.faults.flatMap(({ targets }) => targets.map(groupOf)));
    assert.deepEqual([...groups], ["service web in shop", "cache big"]);
  });

  it("promote a reader in another zone, and name none for a MySQL Multi-AZ cluster", async () => {
    aws.managed.addCluster("stock", [a, b, c], "mysql");
    const one = underTest(kinds.faults["rds-failover"]!, aws);
    await one.inject(await one.plan());
    assert.deepEqual(aws.changes, [
      "RebootDBInstance ledger true",
      "FailoverDBCluster orders orders-3",
      "FailoverDBCluster stock",
    ]);
  });

  it("take neither an earlier failover, its late change of zone, nor a reboot for their effect", async () => {
    aws.managed.log("ledger", "Multi-AZ instance failover completed");
    const one = underTest(kinds.faults["rds-failover"]!, aws);
    const plan = await one.plan({ select: { names: ["ledger"] } });
    Object.assign(aws.managed.instances[0]!, { AvailabilityZone: c, DBInstanceStatus: "rebooting" });
    assert.deepEqual(await one.seen(plan), [[false, "ledger is rebooting, and has not failed over"]]);
  });

  it("fail over one shard of a group at a time, within the daily quota", async () => {
    aws.managed.addCache("big", ["0001", "0002"]);
    const names = ["big"];
    await refuses(/big\/0002 would have to wait; add rolling/, cache({ names }));
    assert.deepEqual(await hits(cache({ names }, { rolling: true })), ["big/0001", "big/0002"]);
    assert.deepEqual(await hits(cache({ names, optedIn: true })), ["big/0001"]);
    for (let n = 0; n < 14; n += 1) aws.managed.log("other", "Test Failover API called for node group 0001");
    await refuses(/has had 14, so 2 more would be too many/, cache({ names }, { rolling: true }));
  });

  it("find a primary in cluster mode by its metric, and its failover by the shard's own event", async () => {
    aws.managed.addCache("big", ["0001", "0002"]);
    await refuses(/may have its primary in another zone/, cache({ names: ["big"], zone: c }));
    primaries = ["big-0001-001", "big-0002-002"];
    assert.deepEqual(await hits(cache({ names: ["big"], zone: c })), ["big/0002"]);
    const one = underTest(kinds.faults["elasticache-failover"]!, aws);
    const plan = await one.plan({ select: { names: ["big"] } });
    aws.managed.log("big", "Failover from primary node big-0002-002 to replica node big-0002-001 completed");
    assert.deepEqual(await one.took(plan), [false, true]);
    assert.deepEqual(await one.missing(plan), ["the old primary of big/0002 has not been replaced"]);
  });

  for (const [kind, headline, step] of [
    [
      "rds-failover",
      /^Held.*^Fault: databases ledger and orders in eu-west-1b were made to fail over/ms,
      "failover reported",
    ],
    ["ecs-task-stop", /^Held.*^Fault: task web\/t2 \(1 of 3\) was stopped/ms, "task stopped"],
  ] as const)
    it(`name what ${kind} hit in the headline and the recovery table`, async () => {
      const { run } = await liveThrough({ fault: kinds.faults[kind]!, spec: { select: { zone: b } } });
      assert.match(verdictText(run.verdict), headline);
      assert.partialDeepStrictEqual(
        run.waterfall[0]!.steps.map((one) => one.step),
        [step, "proven back"],
      );
    });
});
