import assert from "node:assert/strict";
import { objectionText, realClock } from "../../runner/core/index.ts";
import { watchPlatform } from "../../runner/execution/platform-watch.ts";
import { loadKinds, matchInstances } from "../../runner/kinds/index.ts";
import { focusOf, prepare } from "../../runner/planning/index.ts";
import { outsideScope } from "../../runner/planning/scope.ts";
import { withGuarded } from "../../runner/platform/discovery.ts";
import { takeInventory, type World } from "../../runner/platform/index.ts";
import { takeSnapshot } from "../../runner/targets/snapshot.ts";
import { sampleScenario } from "../runner/sample-scenario.ts";
import { simulatedClock } from "../runner/simulated-clock.ts";
import { afterTest } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { large, oneGroupDrill, small, startAccount, type LargeAccount } from "./large-account.ts";

const kinds = await loadKinds();
const { signal } = new AbortController();
/** Just too large to be polled whole. */
const medium = { groups: 10, targetGroups: 10 };
const scope = { tags: { role: "app-0" } };
const kill = (select: object) => [{ id: "kill", kind: "instance-terminate", select: { ...select, pick: 1 } }];

async function setUp(size: typeof large, aws: object = {}) {
  const account = await startAccount(size);
  const world = worldFor({ ...account.environment, aws: { ...account.environment.aws, ...aws } });
  afterTest(account.close);
  afterTest(() => world.close());
  return { account, world };
}

async function plan(world: World, keys: object = {}) {
  const { probes, faults } = oneGroupDrill;
  const scenario = sampleScenario({ probes, faults, slos: [], ...keys });
  const prepared = await prepare({ scenario, world, kinds, seed: 1, clock: realClock });
  return { ...prepared, focus: focusOf({ ...prepared, world, kinds }) };
}

async function costOf({ calls }: LargeAccount, work: () => Promise<unknown>) {
  calls.length = 0;
  await work();
  return calls.map(({ action, bytes }) => `${action}: ${bytes} bytes`).sort();
}

describe("a large AWS account", () => {
  it("costs a drill on one group the same calls as a small one: to plan again, to check targets, and to poll", async () => {
    const costs = [];
    for (const size of [small, large]) {
      const { account, world } = await setUp(size);
      const { focus, inventory } = await plan(world);
      const requirements = [{ code: "group", name: "app-0", serving: 25, desired: 25 }];
      const healthChecker = { askPods: async () => new Map() };
      const records = {
        world,
        signal,
        requirements,
        healthChecker,
        services: { check: async () => [] },
        lookups: { check: async () => [] },
        leases: { check: () => [] },
        planned: inventory,
        targets: [],
        killed: new Set(),
        baseline: inventory,
      };
      costs.push([
        await costOf(account, () => takeInventory(world, { kubernetes: false, focus })),
        await costOf(account, () => takeSnapshot(records as never)),
        await costOf(account, async () => {
          const quiet = { hit: () => [], milestone() {}, note() {} };
          await (await watchPlatform({ world, clock: simulatedClock(), focus, ...quiet })).close();
        }),
      ]);
    }
    assert.deepEqual(costs[1], costs[0]);
    assert.deepEqual(
      costs[1]!.map(({ length }) => length),
      [3, 4, 4],
    );
  });

  it("shows replacements in a group or a pool, and new machines that match, but no others", async () => {
    const { account, world } = await setUp(medium);
    const pool = { "karpenter.sh/nodepool": "default" };
    const node = account.launch({ ...pool, drills: "allowed" });
    const { focus } = await plan(world, { faults: kill({ names: [node.id] }) });
    node.state = "terminated";
    const fresh = [pool, { "aws:autoscaling:groupName": "app-0" }, { role: "app-0" }].map((tags: object) =>
      account.launch({ ...tags }),
    );
    account.launch({ "karpenter.sh/nodepool": "batch" });
    const { instances } = await takeInventory(world, { kubernetes: false, focus });
    assert.deepEqual(
      instances.map(({ id }) => id).sort(),
      [...account.machines.slice(0, 25), node, ...fresh].map(({ id }) => id),
    );
  });

  it("polls only what has opted in, for a zone fault that selects by that", async () => {
    const { account, world } = await setUp(medium);
    for (const { tags } of account.machines.slice(25)) tags.delete("drills");
    const prepared = await plan(world);
    const faults = [{ id: "kill", kind: "zone-power-loss", select: { zone: "eu-west-1a", optedIn: true as const } }];
    const focus = focusOf({ ...prepared, scenario: { ...prepared.scenario, faults }, world, kinds });
    assert.equal((await takeInventory(world, { kubernetes: false, focus })).instances.length, 25);
  });

  it("has plan warn of a probe that lists more than a page of machines for each check", async () => {
    const { world } = await setUp({ groups: 41, targetGroups: 1 });
    const { warnings } = await plan(world, { probes: { all: { kind: "instances-running" } } });
    assert.match(String(warnings), /probe all lists 1025 machines for each check, in 2 calls.*aws.scope/);
  });

  it("has plan say that a probe can't be checked as often as the drill wants, and what would work", async () => {
    const { world } = await setUp({ groups: 40, targetGroups: 40 }, { scope });
    const warningsOf = async (all: object) =>
      (await plan(world, { probes: { ...oneGroupDrill.probes, all } })).warnings?.filter((one) =>
        one.includes("calls"),
      ) ?? [];
    assert.deepEqual(await warningsOf({ kind: "targets-healthy", every: 1_000 }), [
      "probe all can't be checked every 1s: a check takes up to 40 calls of DescribeTargetHealth, the drill's probes need 41 a second, and firedrill's share of AWS's limit is 5; name fewer target groups in select.names, or give it every: 10s and timeout: 25s",
    ]);
    assert.deepEqual(await warningsOf({ kind: "targets-healthy", every: 10_000 }), []);
    const { scenario } = await plan(world, { probes: { all: { kind: "targets-healthy" } } });
    assert.equal(scenario.probes["all"]!.every, 10_000, "without every, it slows down by itself");
  });

  describe("with aws.scope", () => {
    it("is discovered at the cost of a small one", async () => {
      const costs = [];
      for (const { account, world } of [await setUp(small), await setUp(large, { scope })])
        costs.push(await costOf(account, () => takeInventory(world, { kubernetes: false })));
      assert.deepEqual(costs[1], costs[0]);
    });

    it("names the scope when a fault or a probe matches nothing", async () => {
      const { world } = await setUp(medium, { scope });
      const select = { tags: { role: "app-1" } };
      const probes = ["asg-capacity", "instances-running", "volumes-attached"].map((kind) => ({
        probes: { one: { kind, select } },
      }));
      for (const keys of [{ faults: kill(select) }, ...probes])
        await assert.rejects(plan(world, keys), /matches no.*; only aws.scope \(role=app-0\) was searched/);
    });

    it("knows the machines of etcd, of nodes and of firedrill outside it, and selects none of them", async () => {
      const { account, world } = await setUp(medium, { scope });
      const [member, node, own] = [account.launch({}), account.launch({}), account.launch({})];
      const urls = [`http://${member.address}:2379`];
      const guarded = {
        etcd: { members: [{ id: "1", name: "one", clientUrls: urls, peerUrls: urls }] },
        kubernetes: { nodes: [{ instanceId: node.id }] },
      };
      const ownPlace = { node: `ip-${own.address.replaceAll(".", "-")}.internal` };
      const before = await takeInventory(world, { kubernetes: false });
      const after = { ...before, ...(await withGuarded(before, guarded as never, { ...world, ownPlace }, signal)) };
      assert.deepEqual(
        after.instances.slice(25).map(({ id }) => id),
        [member.id, node.id, own.id],
      );
      assert.equal(matchInstances(after, {}).length, 25);
      const faults = [{ id: "loss", targets: [{ kind: "instance", id: node.id, name: "node-1" }] }];
      assert.match(
        outsideScope({ faults: faults as never, inventory: after })
          .map(objectionText)
          .join(),
        /node-1 .* outside aws.scope/,
      );
    });
  });
});
