import assert from "node:assert/strict";
import { stuckInWords } from "../../../../reports/words/cleanup.ts";
import etcdSpace from "../../../../runner/faults/etcd/etcd-space/etcd-space.ts";
import { prepareFault } from "../../../../runner/kinds/index.ts";
import { refusalsFor } from "../../../../runner/planning/guard.ts";
import type { FaultPlan, PlannedFault } from "../../../../runner/core/plan.ts";
import type { Scenario } from "../../../../scenarios/schema.ts";
import { alarmsOf } from "../../../../runner/platform/etcd/members.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { sampleScenario } from "../../sample-scenario.ts";
import type { FakeAws } from "../aws/fake-aws.ts";
import { injected, underTest } from "../fault-under-test.ts";
import { guardInput } from "../../planning/sample-plan.ts";

describe("etcd-space", () => {
  it("hits every member, and no machine", async () => {
    const { targets, says } = await underTest(etcdSpace).plan();
    assert.deepEqual(targets.map(({ kind, name, etcdMember }) => `${kind} ${name} ${etcdMember}`).slice(0, 2), [
      "member peer-1 111",
      "member peer-2 222",
    ]);
    assert.equal(targets.length, 9);
    assert.match(says, /^make etcd refuse all writes/);
  });

  it("says when there is no etcd", async () => {
    const context = {
      inventory: { instances: [], groups: [], volumes: [], etcd: undefined },
      lastsMs: 1,
      rng: undefined as never,
      world: undefined as never,
    };
    await assert.rejects(
      prepareFault(etcdSpace, { id: "f", kind: "etcd-space" }, context),
      /^ExpectedError: fault f: the environment file names no etcd/,
    );
  });

  it("objects if the watchdog is a Job in the cluster, which can't reach etcd", async () => {
    const { aws } = underTest(etcdSpace);
    const world = aws.world();
    const environment = {
      ...world.environment,
      watchdog: { job: { namespace: "firedrill", image: "firedrill", serviceAccount: "w" } },
    };
    assert.match(
      (await underTest(etcdSpace, aws, { ...world, environment }).plan()).objections.join(),
      /^the watchdog of this environment is a Job in the cluster/,
    );
  });

  it("waits for an alarm that may or may not have been raised", async () => {
    const [one, plan] = await injected(etcdSpace);
    const [late] = [...one.aws.etcd.outOfSpace];
    one.aws.etcd.outOfSpace.clear();
    one.clock.schedule(one.clock.now() + 5_000, () => one.aws.etcd.outOfSpace.add(late!));
    await one.undo(plan);
    await one.clock.advance(60_000);
    assert.deepEqual(one.aws.etcd.state(), [[], []]);
  });

  it("reports an alarm that lost its ownership tags, and doesn't disarm it", async () => {
    const [one] = await injected(etcdSpace);
    one.aws.etcd.keys.clear();
    const { undone, forHuman } = await one.sweep();
    assert.deepEqual(undone, []);
    assert.match(
      forHuman
        .map(stuckInWords)
        .map(({ what, todo }) => `${what}; ${todo}`)
        .join(),
      /^etcd-alarm 66697265[0-9a-f]{8} .*\n\tetcdctl --endpoints \S+ alarm disarm\n$/,
    );
    assert.equal(one.aws.etcd.outOfSpace.size, 1);
  });

  describe("before the guard", () => {
    const refusals = async (
      aws: FakeAws,
      {
        limits = {},
        allowed = {},
        hit = [],
      }: { limits?: Partial<Scenario["limits"]>; allowed?: object; hit?: readonly PlannedFault[] },
      next?: PlannedFault,
    ): Promise<string> => {
      const fault = next ?? asFault(await underTest(etcdSpace, aws).plan());
      const scenario = sampleScenario({ limits: { quorumLoss: "refuse", ...limits } });
      const environment = sampleEnvironment({ limits: allowed });
      return refusalsFor(guardInput(aws.inventory(), [fault], { scenario, environment, hit })).join("\n");
    };
    const asFault = (plan: FaultPlan): PlannedFault => ({ ...plan, id: "f", kind: "etcd-space", when: "0s" });

    it("counts as the loss of every member, and of no machine or zone", async () => {
      const { aws } = underTest(etcdSpace);
      const expected = { quorumLoss: "expected", zones: 0, instances: 0 } as const;
      assert.equal(await refusals(aws, { limits: expected }), "");
      assert.match(await refusals(aws, {}), /^etcd would lose quorum: 0 of 9 voters would be left/);
      assert.match(
        await refusals(aws, { limits: expected, allowed: { quorumLoss: "never" } }),
        /environment staging says limits\.quorumLoss: never/,
      );
      assert.match(
        await refusals(aws, { limits: expected, allowed: { etcdMembersDown: 3 } }),
        /^9 etcd members would be down/,
      );
    });

    it("is refused while any alarm is active", async () => {
      const one = underTest(etcdSpace);
      const limits = { quorumLoss: "expected" } as const;
      const first = asFault(await one.plan());
      await one.inject(first);
      assert.match(
        await refusals(one.aws, { limits }),
        /^etcd has the alarm NOSPACE from a drill \(etcd-space\), and refuses writes: .*firedrill recover --sweep --env <file>$/,
      );
      assert.match(await refusals(one.aws, { limits, hit: [first] }), /^etcd has the alarm NOSPACE from a drill/);
      const other = { ...first, id: "other", kind: "k", targets: [] };
      assert.equal(
        await refusals(one.aws, { limits, hit: [first] }, other),
        "",
        "other faults of this drill may begin meanwhile",
      );
      one.aws.etcd.outOfSpace.add("222");
      assert.match(
        await refusals(one.aws, { limits, hit: [first] }, other),
        /^etcd has raised the alarm NOSPACE at member peer-2/,
      );
      assert.equal(alarmsOf(one.aws.inventory()).length, 2);
    });
  });
});
