import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { z } from "zod";
import { seeded, type Inventory, type PlannedFault } from "../../../runner/core/index.ts";
import { changesMachines } from "../../../runner/faults/machines/changes/change.ts";
import { checksNames } from "../../../runner/faults/machines/network/packet-rules.ts";
import { argumentsFor, prepareFault, targetOf } from "../../../runner/kinds/index.ts";
import { refusalsFor, type GuardInput } from "../../../runner/planning/guard.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import { listedMachines } from "../../../runner/platform/index.ts";
import { ownHost as readOwnHost } from "../../../runner/platform/own-host.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { bareWorld, kinds } from "./prepared.ts";
import { faultOn, guardInput, kubernetes, machinesOf, nodesOf, podsOf } from "./sample-plan.ts";

const platform = new FakeAws().inventory();
const laptop = { name: "laptop", addresses: ["192.168.1.5"] };
const nothing = { instances: [], groups: [], volumes: [], etcd: undefined };

type Row = [what: string, isRefused: boolean, fault: PlannedFault, more: Partial<GuardInput>, inventory?: Inventory];

function listed(
  machine: object,
  ownHost = laptop,
  reach: object = { ssh: {} },
): [PlannedFault, Partial<GuardInput>, Inventory] {
  const environment = sampleEnvironment({ machines: [{ name: "m1", ...machine }], reach });
  const inventory = { ...nothing, machines: listedMachines(environment) };
  return [faultOn([targetOf(inventory.machines[0]!, inventory)]), { environment, ownHost }, inventory];
}

describe("the guard, on the machine that firedrill runs on,", () => {
  const environment = sampleEnvironment({ kubernetes });
  const [first, second] = [faultOn(machinesOf(platform, 1)), faultOn(machinesOf(platform, 2))];
  const ownHost = { name: "ci", addresses: [platform.instances[0]!.address!] };
  const pod = platform.kubernetes.pods.find(({ name }) => name === "web-1")!;
  const inPod = { environment, ownPlace: {}, ownHost: { name: pod.name, addresses: [pod.address!] } };
  const nodes = platform.kubernetes.nodes.map((node, index) => ({ ...node, address: `172.16.0.${index + 1}` }));
  const byNode = { ...platform, kubernetes: { ...platform.kubernetes, nodes } };
  const onNode = { environment, ownHost: { name: "ci", addresses: ["172.16.0.1"] } };
  const inContainer = { environment, ownHost: { name: "3f2a", addresses: ["172.17.0.2"], hostBootId: "boot-0" } };
  const booted = (bootOf: (index: number) => number): Inventory => ({
    ...platform,
    kubernetes: { ...platform.kubernetes, nodes: nodes.map((node, n) => ({ ...node, bootId: `boot-${bootOf(n)}` })) },
  });
  const rows: Row[] = [
    ["the node whose kernel its container runs on", true, first, inContainer, booted((n) => n)],
    ["another node than that", false, second, inContainer, booted((n) => n)],
    ["one of several nodes on that kernel, which are containers", false, first, inContainer, booted(() => 0)],
    ["an instance with its address", true, first, { ownHost }],
    ["that instance as a bystander", true, { ...second, bystanders: first.targets }, { ownHost }],
    ["its CPU or a disk", false, { ...first, sparesZone: true }, { ownHost }],
    ["one of its ports", false, faultOn([{ ...first.targets[0]!, ports: [5432] }]), { ownHost }],
    ["another machine of its zone", false, { ...second, hitsZone: true }, { ownHost }],
    ["its instance from inside a container", true, first, { ownHost: { ...laptop, instanceId: "i-1" } }],
    ["an instance of another VPC with its address", false, first, { ownHost: { ...ownHost, instanceId: "i-ci" } }],
    ["the machine of the node with its address", true, first, onNode, byNode],
    ["a drain of that node, as it is no pod", false, faultOn(nodesOf(platform, 1)), onNode, byNode],
    ["its pod, without the downward API", true, faultOn(podsOf(platform, "web-1")), inPod],
    ["the node of that pod", true, faultOn(nodesOf(platform, 1)), inPod],
    ["another pod", false, faultOn(podsOf(platform, "web-2")), inPod],
    ["a listed host with its address", true, ...listed({ address: "192.168.1.5" })],
    ["a listed host with its name and a domain", true, ...listed({ address: "Laptop.example.com" })],
    ["a listed host with its name and no address", true, ...listed({ name: "laptop" })],
    ["a listed host with a longer name", false, ...listed({ address: "laptop-2" })],
    ["a port forward on 127.0.0.1", false, ...listed({ address: "127.0.0.1" })],
    ["a port forward on localhost", false, ...listed({ address: "localhost" }, { ...laptop, name: "localhost" })],
    ["itself under reach.local", false, ...listed({ address: "192.168.1.5" }, laptop, { local: {} })],
  ];
  for (const [what, isRefused, fault, more, inventory = platform] of rows)
    it(`${isRefused ? "refuses" : "allows"} ${what}`, () => {
      const refusals = refusalsFor(guardInput(inventory, [fault], more)).join("\n");
      assert.equal(/firedrill itself/.test(refusals), isRefused, refusals);
    });

  it("picks another zone if the drill takes any", async () => {
    const aws = new FakeAws();
    const scenario = sampleScenario({
      faults: [{ id: "f", kind: "instance-terminate", select: { role: "etcd", zone: { any: "zone" } } }],
    });
    const world = { ...aws.world(), environment: sampleEnvironment(), ownHost };
    for (let seed = 0; seed < 10; seed += 1)
      assert.notEqual(
        (await makePlan({ scenario, world, kinds, inventory: platform, seed })).zones["zone"],
        "eu-west-1a",
      );
  });
});

describe("a fault on a whole host that is reached as localhost @linux", () => {
  const fault = changesMachines({
    name: "k",
    summary: "cuts off",
    example: { peer: "localhost" },
    schema: z.strictObject({ peer: z.string() }),
    settings: z.strictObject({ peer: z.string() }),
    scripts: ({ peer }) => ({ check: "", preflight: checksNames([peer]), begin: "", restore: "", seen: "" }),
    describe: () => "cut off",
  });
  const ownNetwork = ["unshare", "--user", "--map-root-user", "--net"];

  /** @param login what leads to the host's shell */
  async function planned(login: readonly string[], peer = "localhost") {
    const run = async (_machine: unknown, script: string) => {
      const { status, stdout, stderr } = spawnSync("env", [...login, "sh", "-c", script], { encoding: "utf8" });
      assert.doesNotMatch(stderr, /unshare/);
      return { exitCode: status, output: stdout };
    };
    const world = bareWorld(
      { machines: [{ name: "m1", address: "localhost" }], reach: { ssh: {} } },
      { ownHost: readOwnHost(), machines: async () => ({ run }) },
    );
    const inventory = { ...nothing, machines: listedMachines(world.environment) };
    const spec = { id: "f", kind: "k", peer, select: { names: ["m1"] } };
    return { world, plan: await prepareFault(fault, spec, { world, inventory, rng: seeded(1), lastsMs: 1_000 }) };
  }

  it("is refused if the login leads back to this machine", async () => {
    assert.match((await planned([])).plan.objections.join(), /firedrill itself runs on m1/);
  });

  it("is refused if the login leads to the host of firedrill's container, and not to another host", async () => {
    const ownHost = { ...laptop, networkId: "boot-1 net:[2]", hostBootId: "boot-1" };
    for (const [bootId, isRefused] of [
      ["boot-1", true],
      ["boot-2", false],
    ] as const) {
      const run = async () => ({ exitCode: 0, output: `own: ${bootId} net:[1]\nown: ${bootId} host` });
      const world = bareWorld(
        { machines: [{ name: "m1" }], reach: { ssh: {} } },
        { ownHost, machines: async () => ({ run }) },
      );
      const inventory = { ...nothing, machines: listedMachines(world.environment) };
      const spec = { id: "f", kind: "k", peer: "localhost", select: { names: ["m1"] } };
      const { objections } = await prepareFault(fault, spec, { world, inventory, rng: seeded(1), lastsMs: 1_000 });
      assert.equal(/firedrill itself runs on m1/.test(objections.join()), isRefused);
    }
  });

  it("is allowed if it leads into another network namespace", async () => {
    assert.doesNotMatch((await planned(ownNetwork)).plan.objections.join(), /firedrill itself/);
  });

  it("has its preflight refused only if a peer's name doesn't resolve there", async () => {
    const preflight = async (peer: string) => {
      const { world, plan } = await planned(ownNetwork, peer);
      const [clock, run, { signal }] = [simulatedClock(), { id: "run-1", drill: "d" }, new AbortController()];
      const context = { world, clock, run, signal, kind: "k", aws: { hitMachines: [] }, note: () => {} };
      await fault.preflight!(...argumentsFor(fault, plan, context));
    };
    await preflight("localhost");
    await assert.rejects(preflight("peer.invalid"), /m1: peer\.invalid does not resolve here/);
  });
});
