import assert from "node:assert/strict";
import { stringify } from "yaml";
import { createMask, type Inventory, type Plan } from "../../../runner/core/index.ts";
import { parseEnvironment } from "../../../runner/environment/environment-file.ts";
import type { Environment } from "../../../runner/environment/environment.ts";
import { refusalsFor } from "../../../runner/planning/guard.ts";
import { limitsInForce, missingBounds } from "../../../runner/planning/limits.ts";
import { boundsFor } from "../../../runner/planning/propose-limits.ts";
import { sampleAws, sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { faultOn, guardInput, identity, machinesOf, planOf } from "./sample-plan.ts";
import { limitsSchema, type Limits } from "../../../scenarios/schema.ts";

const file = {
  name: "staging",
  aws: sampleAws,
  etcd: { endpoints: ["https://peer-1.example.com:2379"], clusterId: "cafe" },
  roles: { etcd: { role: "*.etcd3" } },
};

/** The environment after pasting the proposal into its file. */
const withProposal = (proposal: string): Promise<Environment> =>
  parseEnvironment(`${stringify(file)}${proposal}`, "staging.yaml", { variables: {}, mask: createMask() });

const killing = (inventory: Inventory, ...numbers: number[]) => planOf(faultOn(machinesOf(inventory, ...numbers)));

describe("the limits proposed for an environment without any", () => {
  const inventory = samplePlatform();
  const refusals = (environment: Environment, ...numbers: number[]) =>
    refusalsFor(guardInput(inventory, killing(inventory, ...numbers).faults, { environment }));
  const bounds = (
    plans: Plan[],
    { environment = sampleEnvironment(), on = inventory, scenario = sampleScenario() } = {},
  ) => boundsFor({ environment, inventory: on, identity, drawn: plans.map((plan) => ({ scenario, plan })) });
  const propose = (...kills: number[][]) => bounds(kills.map((numbers) => killing(inventory, ...numbers)));

  it("can be pasted into its file: the drills still run, and one machine more is refused", async () => {
    const environment = await withProposal(propose([1, 2, 3, 5]));
    assert.deepEqual(environment.limits, { zones: 1, instances: 4, etcdMembersDown: 4, quorumLoss: "never" });
    assert.deepEqual(missingBounds(environment), []);
    assert.deepEqual(refusals(environment, 1, 2, 3, 5), []);
    assert.match(refusals(environment, 1, 2, 3, 5, 9).join("\n"), /limits\.instances is 4/);
  });

  it("are enough for any draw of targets", async () => {
    const environment = await withProposal(propose([1], [4, 5]));
    assert.deepEqual([refusals(environment, 1), refusals(environment, 4, 5)], [[], []]);
  });

  it("opt in by what the role's machines have in common, and no others", async () => {
    const environment = await withProposal(propose([1]));
    assert.deepEqual(environment.optIn, { tags: { role: "*.etcd3" } });
    const other = samplePlatform({ instance: (n) => (n === 1 ? { tags: { role: "bank" } } : {}) });
    assert.match(
      refusalsFor(guardInput(other, killing(other, 1).faults, { environment })).join(),
      /without the opt-in/,
    );
  });

  it("opt in a process by its machine's tags, and not by Kubernetes labels", async () => {
    const machine = machinesOf(inventory, 1)[0]!;
    const process = { ...machine, kind: "process", id: `${machine.id}/:2379`, machine: machine.id } as const;
    assert.deepEqual((await withProposal(bounds([planOf(faultOn([process]))]))).optIn, { tags: { role: "*.etcd3" } });
  });

  it("ask for a new tag if the machines have nothing in common", async () => {
    const bare = samplePlatform({ instance: (n) => ({ tags: { Name: `peer-${n}` } }) });
    const proposal = bounds([killing(bare, 1)], { environment: sampleEnvironment({ roles: {} }), on: bare });
    assert.match(proposal, /^# .*nothing in common: first add this to everything that may be hit$/m);
    assert.deepEqual((await withProposal(proposal)).optIn, { tags: { chaos: "allowed" } });
  });

  it("leave quorum to a drill that means to lose it", async () => {
    const scenario = sampleScenario({ limits: { quorumLoss: "expected" } });
    const proposal = bounds([killing(inventory, 1, 2, 3, 4, 5)], { scenario });
    assert.deepEqual((await withProposal(proposal)).limits, { zones: 1, instances: 5, etcdMembersDown: 5 });
  });

  it("are found although the drill is also refused for a loss that isn't allowed", async () => {
    const damage = [{ loss: "disk/peer-1/xvdf", says: "it deletes a disk" }];
    const plan = planOf(faultOn(machinesOf(inventory, 1), { damage }));
    const proposal = bounds([plan], { environment: await withProposal("") });
    assert.equal((await withProposal(proposal)).limits.instances, 1);
  });

  it("end the refusal even if the drills hit nothing", async () => {
    const proposal = bounds([planOf()]);
    assert.deepEqual(missingBounds(await withProposal(proposal)), []);
  });

  it("cover only what is missing", () => {
    const having = (part: Record<string, unknown>) =>
      bounds([killing(inventory, 1)], { environment: sampleEnvironment(part) });
    assert.doesNotMatch(having({ limits: { zones: 1 } }), /limits/);
    assert.doesNotMatch(having({ optIn: { tags: { role: "*" } } }), /optIn/);
  });
});

describe("the limits that apply to a drill", () => {
  const rows: [own: Partial<Limits>, its: Parameters<typeof limitsInForce>[1]["limits"], inForce: object][] = [
    [
      { instances: 3, etcdMembersDown: 3 },
      { instances: 1, etcdMembersDown: 4 },
      { instances: 1, etcdMembersDown: 3 },
    ],
    [{}, { pods: 2 }, { pods: 2 }],
    [{ groupPercent: "50%" }, { groupPercent: "100%" }, { groupPercent: "50%" }],
    [{ podsOfWorkload: "all" }, { podsOfWorkload: 1 }, { podsOfWorkload: 1 }],
    [{ podsOfWorkload: 2 }, { podsOfWorkload: "50%" }, { podsOfWorkload: "2 and 50%" }],
    [{ quorumLoss: "expected" }, { quorumLoss: "never" }, { quorumLoss: "refuse" }],
  ];
  for (const [own, its, inForce] of rows) {
    it(`are ${JSON.stringify(inForce)} for ${JSON.stringify(own)} where the environment says ${JSON.stringify(its)}`, () => {
      assert.deepEqual(limitsInForce({ limits: limitsSchema.parse(own) }, { limits: its }), {
        quorumLoss: "refuse",
        ...inForce,
      });
    });
  }
});
