import assert from "node:assert/strict";
import * as fc from "fast-check";
import { loadKinds, pickFrom, workloadTarget } from "../../../runner/kinds/index.ts";
import { withZones } from "../../../runner/planning/choose-zones.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import { quorumSum } from "../../../runner/planning/quorum.ts";
import { seeded, type Cluster, type Workload } from "../../../runner/core/index.ts";
import type { World } from "../../../runner/platform/world.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import type { Pick } from "../../../scenarios/select.ts";
import { sampleEnvironment, samplePlatform, samplePod, zones } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";

const kinds = await loadKinds();
const terminate = (id: string, select: object, more = {}) => ({ id, kind: "instance-terminate", select, ...more });

describe("plan", () => {
  const zonePlusOne = [
    terminate("zone", { role: "etcd", zone: { any: "zone" } }, { at: 0 }),
    terminate("extra", { role: "etcd", notZone: { any: "zone" }, pick: 1 }, { at: 1_000 }),
  ];

  function plan(
    faults: Scenario["faults"],
    seed = 7,
    inventory = samplePlatform(),
    probes = sampleScenario().probes,
    environment = sampleEnvironment(),
  ) {
    const world = { environment, ec2: async () => ({ isProtected: async () => false }) } as unknown as World;
    return makePlan({ scenario: sampleScenario({ faults, probes }), world, kinds, inventory, seed });
  }

  it("picks only among allowed targets, but takes all if the drill says all", async () => {
    const inventory = samplePlatform({ instance: (n) => (n === 5 ? { tags: { drills: "allowed" } } : {}) });
    const environment = sampleEnvironment({ optIn: { tags: { drills: "allowed" } } });
    const hit = async (select: object, seed: number): Promise<string[]> =>
      (await plan([terminate("one", select)], seed, inventory, undefined, environment)).faults[0]!.targets.map(
        ({ id }) => id,
      );
    for (const seed of [1, 2, 3, 4]) assert.deepEqual(await hit({ pick: 1 }, seed), ["i-5"]);
    assert.equal((await hit({}, 1)).length, 9);
    // The guard refuses it, and says why.
    assert.equal((await hit({ zone: "eu-west-1a", pick: 1 }, 1)).length, 1);
  });

  it("says when an earlier fault has all of a selection, and how both can hit it", async () => {
    const both = (select: object, more = {}) =>
      plan([terminate("first", { names: ["peer-1"] }), terminate("second", select, more)]);
    await assert.rejects(
      both({ names: ["peer-1"] }),
      /fault second: select .* only matches what is already hit by fault first; each fault hits something else unless it has overlaps: true$/,
    );
    assert.deepEqual(
      (await both({ names: ["peer-1"] }, { overlaps: true })).faults.map(({ targets }) => targets[0]!.name),
      ["peer-1", "peer-1"],
    );
    await assert.rejects(both({ names: ["nobody"] }), /matches no running EC2 instance; there are peer-1, /);
  });

  it("takes all of one zone, and one more from another", async () => {
    const { faults, blastRadius, quorum, zones: chosen } = await plan(zonePlusOne);
    const lost = chosen["zone"];
    assert.ok(zones.some((zone) => zone === lost));
    assert.deepEqual(
      faults[0]!.targets.map((target) => target.zone),
      [lost, lost, lost],
    );
    assert.equal(faults[1]!.targets.length, 1);
    assert.notEqual(faults[1]!.targets[0]!.zone, lost);
    assert.deepEqual(blastRadius, { instances: 4, zonesLost: [lost], etcdMembersDown: 4 });
    assert.deepEqual(quorum, { voters: 9, down: 0, taken: 4, needed: 5, holds: true });
  });

  it("doesn't count a zone as lost when one machine without a role is hit", async () => {
    const platform = samplePlatform();
    const inventory = { ...platform, instances: platform.instances.map((instance) => ({ ...instance, roles: [] })) };
    const lostBy = async (names: readonly string[]): Promise<readonly string[]> =>
      (await plan([terminate("some", { names: [...names] }, { at: 0 })], 7, inventory)).blastRadius.zonesLost;
    const there = inventory.instances.filter(({ zone }) => zone === zones[0]).map(({ id }) => id);
    assert.deepEqual([await lostBy(there.slice(0, 1)), await lostBy(there)], [[], [zones[0]]]);
  });

  it("counts etcd members in pods, whatever the fault does to the pods", async () => {
    const numbers = [1, 2, 3, 4, 5, 6, 7, 8, 9];
    const platform = samplePlatform({
      member: (n) => ({ instanceId: undefined, clientUrls: [`http://etcd-${n}.etcd:2379`] }),
    });
    const pods = numbers.map((n) => samplePod(`etcd-${n}`, { namespace: "db", workload: "statefulset/etcd" }));
    const inventory = {
      ...platform,
      kubernetes: { uid: "c", nodes: [], pods, workloads: [], namespaces: [] } satisfies Cluster,
    };
    const { quorum } = await plan(
      [
        {
          id: "some",
          kind: "pod-kill",
          at: 0,
          graceSeconds: 0,
          select: { namespace: "db", owner: "statefulset/etcd", pick: 5 },
        },
      ],
      7,
      inventory,
    );
    assert.deepEqual(quorum, { voters: 9, down: 0, taken: 5, needed: 5, holds: false });
    const workload = workloadTarget(
      { namespace: "db", name: "etcd", ref: "statefulset/etcd", uid: "set" } as Workload,
      2,
    );
    assert.equal(quorumSum([workload], inventory)?.taken, 2);
  });

  it("picks the same targets for the same seed, and others for other seeds", async () => {
    const names = async (seed: number) =>
      JSON.stringify((await plan(zonePlusOne, seed)).faults.map((fault) => fault.targets));
    assert.equal(await names(11), await names(11));
    const drawn = new Set(await Promise.all(Array.from({ length: 40 }, (_, seed) => names(seed))));
    assert.ok(drawn.size > 10, `40 seeds gave ${drawn.size} different plans`);
  });

  it("chooses one zone for a parameter, also for the probes that use it", async () => {
    const probes = {
      p: { kind: "asg-capacity", select: { role: "etcd", zone: { any: "zone" } } },
      q: { kind: "asg-capacity", select: { zone: { any: "other" } } },
    };
    const { zones: chosen, faults } = await plan(zonePlusOne, 7, samplePlatform(), probes);
    assert.equal(chosen["zone"], faults[0]!.targets[0]!.zone);
    assert.deepEqual(withZones(probes.p, chosen), { select: { role: "etcd", zone: chosen["zone"] } });
    assert.ok(zones.some((zone) => zone === chosen["other"]));
  });

  it("finds the leader", async () => {
    const { faults } = await plan([{ id: "leader", kind: "etcd-member-kill", select: { leader: true } }]);
    assert.deepEqual(
      faults[0]!.targets.map((target) => [target.name, target.etcdMember]),
      [["peer-1", "111"]],
    );
  });

  it("never picks the leader as a follower", async () => {
    const { faults } = await plan([{ id: "followers", kind: "etcd-member-kill", select: { follower: true } }]);
    assert.deepEqual(
      faults[0]!.targets.map((target) => target.name),
      ["peer-2", "peer-3", "peer-4", "peer-5", "peer-6", "peer-7", "peer-8", "peer-9"],
    );
  });

  it("doesn't pick an earlier fault's targets again", async () => {
    const one = (id: string) => terminate(id, { zone: "eu-west-1a", pick: 1 });
    const { faults } = await plan([one("a"), one("b"), one("c")]);
    assert.equal(new Set(faults.flatMap((fault) => fault.targets.map((target) => target.id))).size, 3);
  });

  it("says when a selection matches nothing", async () => {
    await assert.rejects(plan([terminate("none", { zone: "eu-west-1z" })]), {
      name: "ExpectedError",
      exitCode: 2,
      message: /fault none: select \{ zone: eu-west-1z \} matches no running EC2 instance/,
    });
  });

  it("says when too few targets match", async () => {
    await assert.rejects(plan([terminate("many", { zone: "eu-west-1a", pick: 4 })]), /asks for 4 but matches only 3/);
  });

  it("objects to a kill that would delete the data volume", async () => {
    const inventory = samplePlatform({
      instance: (n) => ({ volumes: [{ id: `vol-${n}`, device: "/dev/xvdf", deleteOnTermination: true }] }),
    });
    const { faults } = await plan([terminate("one", { names: ["peer-4"] })], 7, inventory);
    assert.match(
      faults[0]!.objections.join(),
      /peer-4: its data volume vol-4 \(\/dev\/xvdf\) has DeleteOnTermination: true.*\n\taws ec2 modify-instance-attribute/,
    );
  });

  const candidates = Array.from({ length: 9 }, (_, index) => ({ n: index, zone: zones[Math.floor(index / 3)]! }));
  const picks: [Pick, number][] = [
    [1, 1],
    [9, 9],
    ["all", 9],
    ["minority", 4],
    ["majority", 5],
    ["one-per-zone", 3],
    ["50%", 4],
    ["1%", 1],
    ["100%", 9],
  ];
  for (const [pick, expected] of picks) {
    it(`picks ${expected} of nine for ${pick}`, async () => {
      await fc.assert(
        fc.property(fc.nat(), (seed) => {
          const picked = pickFrom(candidates, pick, seeded(seed));
          assert.equal(new Set(picked).size, expected);
        }),
      );
    });
  }
});
