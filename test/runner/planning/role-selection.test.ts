import assert from "node:assert/strict";
import { failoverLines } from "../../../cli/plan/outline.ts";
import type { ProbeContext } from "../../../runner/kinds/index.ts";
import { targetPatterns } from "../../../runner/planning/iam/actions.ts";
import { rightsOf } from "../../../runner/planning/permissions.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import { requiredFailovers } from "../../../runner/planning/required-failovers.ts";
import { leaderWarnings } from "../../../runner/planning/role-selection.ts";
import type { AskCandidate, World } from "../../../runner/platform/index.ts";
import type { FaultSpec, Scenario } from "../../../scenarios/schema.ts";
import { neededKeys } from "../../contracts/some-targets.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { worldOf } from "../platform/worlds.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { drillOf, kinds } from "./prepared.ts";

const url = "http://{address}/";
const roleLookups = {
  primary: { among: { role: "etcd" }, url },
  active: { among: { namespace: "shop", owner: "deployment/web" }, url },
};
const environment = { ...new FakeAws().world().environment, roleLookups };
const ask: AskCandidate = async (candidate) => ({ candidate, holds: /-2\b/.test(candidate.name), says: "", atMs: 0 });

function faultOf(kind: string, select: object, more: object = {}): FaultSpec {
  const { schema } = kinds.faults[kind]!;
  return { id: "f", kind, select, ...schema.parse(neededKeys(kinds.faults[kind]!)), ...more };
}

function plan(faults: FaultSpec[], probes: Scenario["probes"] = {}) {
  const aws = new FakeAws();
  const world: World = { ...aws.world(), environment, roles: async () => ({ open: async () => ask }) };
  return makePlan({ scenario: drillOf(faults, probes), world, kinds, inventory: aws.inventory(), seed: 1 });
}

describe("selecting a role that is looked up", () => {
  for (const [kind, { selects, example }] of Object.entries(kinds.faults)) {
    if (!selects.includes("notRole") || example.select?.owner?.startsWith("daemonset/")) continue;
    it(`aims ${kind} at the holder alone`, async () => {
      const role = selects.includes("tags") ? "primary" : "active";
      const { targets, says } = (await plan([faultOf(kind, { role })])).faults[0]!;
      assert.match(targets.map(({ name, holds }) => `${name} ${holds}`).join(), new RegExp(`^[^,]*-2 ${role}$`));
      assert.match(says, new RegExp(`-2 is the ${role} now$`));
    });
  }

  it("aims at the others, and at the holder as a peer", async () => {
    const { faults } = await plan([faultOf("network-cut", { notRole: "primary" }, { peers: { role: "primary" } })]);
    assert.equal(faults[0]!.targets.length, 8);
    assert.match(faults[0]!.says, /off from peer-2 \(/);
  });

  it("announces that the role has to move, unless the drill makes that optional", async () => {
    const announced = async (more: object): Promise<string[]> => {
      const faults = [faultOf("network-cut", { role: "primary" }, more)];
      const inventory = new FakeAws().inventory();
      return failoverLines(requiredFailovers(drillOf(faults), await plan(faults), inventory, { kinds, environment }));
    };
    assert.deepEqual(await announced({}), [
      "the drill only holds if another server takes over from peer-2 as the primary during fault f",
    ]);
    assert.deepEqual(await announced({ failover: "optional" }), []);
  });

  it("counts another machine for a later fault, unless it overlaps", async () => {
    const first = faultOf("network-cut", { role: "primary" });
    const second = { ...first, id: "again", at: 60_000 };
    const { blastRadius, faults } = await plan([first, second]);
    assert.equal(blastRadius.instances, 2);
    assert.match(faults[1]!.says, /peer-1 stands for whoever is the primary by then/);
    assert.equal((await plan([first, { ...second, overlaps: true }])).blastRadius.instances, 1);
  });

  for (const [kind, select, problem] of [
    ["pod-kill", { role: "etcd" }, /no role etcd under roleLookups/],
    ["pod-kill", { role: "primary" }, /held by a machine, but this fault hits pods/],
    ["command", { role: "etcd", namespace: "shop" }, /no role etcd under roleLookups/],
    ["instance-stop", { role: "active" }, /held by a pod, but this fault hits machines/],
    ["instance-stop", { role: "primry" }, /no role primry .*primary/],
    ["instance-stop", { notRole: "etcd" }, /no role etcd under roleLookups/],
    ["instance-stop", { role: "primary", notRole: "primary" }, /either role or notRole/],
    ["instance-stop", { role: "primary", names: ["peer-1"] }, /matches nothing; peer-2 is the primary now/],
    ["instance-stop", { role: "primary", zone: { any: "zone" } }, /a zone can't be drawn/],
    ["asg-suspend", { role: "primary" }, /doesn't hit single machines or pods/],
  ] as const)
    it(`rejects ${kind} with ${JSON.stringify(select)}`, () => assert.rejects(plan([faultOf(kind, select)]), problem));

  it("rejects it in a probe", () =>
    assert.rejects(plan([], { p: { kind: "instances-running", select: { role: "primary" } } }), /only faults can/));

  it("prints the permissions for all candidates, and no others", () => {
    const stop = drillOf([faultOf("instance-stop", { role: "primary" })], {});
    assert.deepEqual(targetPatterns("ec2:StopInstances", [stop], kinds, environment), [{ role: "*.etcd3" }]);
    const rights = (select: object) => rightsOf([drillOf([faultOf("pod-kill", select)], {})], kinds, { environment });
    assert.deepEqual(rights({ role: "active" }), rights({ namespace: "shop" }));
  });

  it("warns that leader: true is etcd's, if another process is hit", async () => {
    const warnings = async (more: object) => {
      const faults = [faultOf("process-kill", { leader: true }, more)];
      return leaderWarnings(drillOf(faults), await plan(faults)).join();
    };
    assert.match(await warnings({ process: { unit: "patroni.service" } }), /leader: true goes by etcd's leader/);
    assert.equal(await warnings({}), "");
  });

  it("follows a label from pod to pod, and ignores it on one that is shutting down", async () => {
    const lookup = { among: { namespace: "shop" }, label: { role: "master" } };
    const world = worldOf({ kubernetes: environment.kubernetes, roleLookups: { primary: lookup } });
    const pod = (name: string, role: string) => ({
      uid: name,
      name,
      phase: "Running",
      labels: { role },
      terminating: false,
    });
    const items = [pod("db-0", "master"), pod("db-1", "replica")];
    const kubernetes = { open: async () => ({ items, settled: async () => {} }) };
    const context = { world, kubernetes, clock: simulatedClock(), timeoutMs: 9_000, hit: () => [], milestone() {} };
    const { streams } = await kinds.probes["role-holders"]!.open(
      { role: "primary" },
      context as unknown as ProbeContext,
    );
    const check = async () => (await streams[0]!.check(new AbortController().signal)).value;
    assert.equal(await check(), "good");
    items.push(pod("db-2", "master"));
    assert.equal(await check(), "bad");
    items[0]!.terminating = true;
    assert.equal(await check(), "good");
  });
});
