import assert from "node:assert/strict";
import { parseReport } from "../../../cli/results/judged-run.ts";
import json from "../../../reports/json.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import type { JudgedRun } from "../../../runner/judging/index.ts";
import { targetOf, type Fault, type Probe } from "../../../runner/kinds/index.ts";
import { planFault, refusalsFor } from "../../../runner/planning/index.ts";
import type { World } from "../../../runner/platform/world.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service, serviceKinds } from "../engine.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";

const target = (n: number): Target => ({
  kind: "instance",
  name: `peer-${n}`,
  id: `i-${n}`,
  zone: "z",
  roles: [],
  group: undefined,
  etcdMember: undefined,
});

/** Kills one of three machines at a time; the service is broken for five seconds after each. */
async function roll(heals: () => boolean, options: Parameters<typeof runDrill>[2] = {}) {
  const service = new Service();
  const kill: Fault = {
    ...serviceKinds(service).faults["kill"]!,
    pick: ({ select }) => {
      const targets = [1, 2, 3].map(target).filter(({ id }) => select?.names?.includes(id) ?? true);
      return { targets, says: "kill" };
    },
    async inject(_settings, { targets, clock }) {
      const id = targets.map((one) => one.id).join();
      service.log.push(`kill ${id} at ${Math.round(clock.now() / 1000)}`);
      service.broken.add(id);
      clock.schedule(clock.now() + 5_000, () => heals() && service.broken.delete(id));
    },
  };
  const drill = {
    faults: [{ id: "f", kind: "kill", rolling: true as const }],
    recovery: { timeout: 20_000, stableFor: 1_000 },
  };
  return { service, ...(await runDrill(service, drill, { ...options, faults: { kill } })) };
}

describe("a rolling fault", () => {
  it("takes the next target only after recovery", async () => {
    const { outcome, service, of } = await roll(() => true);
    assert.equal(outcome, "finished");
    const kills = service.log.filter((line) => line.startsWith("kill"));
    const times = kills.map((line) => Number(line.split(" ").at(-1)));
    assert.deepEqual(
      kills.map((line) => line.split(" ")[1]),
      ["i-1", "i-2", "i-3"],
    );
    for (const [index, at] of times.entries())
      if (index > 0) assert.ok(at - times[index - 1]! >= 6, `${at} after ${times[index - 1]}`);
    const intents = of("fault.intent").map(({ fault }) => fault);
    assert.deepEqual(intents, ["f/peer-1", "f/peer-2", "f/peer-3"]);
  });

  it("has its steps again when its report.json, which has only their ids, is read", async () => {
    const run = judge((await roll(() => true)).entries);
    const steps = ["peer-1", "peer-2", "peer-3"].map((name) => ({ fault: "f", label: name }));
    const text = json.render(run);
    for (const { faults } of [run, parseReport(text)])
      assert.deepEqual(
        faults.map(({ step }) => step),
        steps,
      );
    assert.ok((JSON.parse(text) as JudgedRun).faults.every((fault) => !("step" in fault)));
  });

  it("stops when a wall of the environment is open", async () => {
    const ping = serviceKinds(new Service()).probes["ping"]!;
    let looks = 0;
    const separated: Probe = {
      ...ping,
      open: async (_spec, { name }) => ({
        streams: [
          { name, check: async () => ((looks += 1) > 1 ? { value: "bad", why: "a reached b" } : { value: "good" }) },
        ],
        close: async () => {},
      }),
    };
    const { service, of } = await roll(() => true, {
      environment: { walls: { w: { from: {}, hosts: ["b"], ports: 1 } } },
      probes: { separated },
    });
    assert.equal(service.log.filter((line) => line.startsWith("kill")).length, 1);
    assert.match(
      of("run.ended")[0]!.reason,
      /a wall was breached, so no more targets were hit: .*\(wall w reported “a reached b”\)/,
    );
  });

  it("stops when a target doesn't come back", async () => {
    const { outcome, service, of } = await roll(() => false);
    assert.equal(outcome, "failed");
    assert.equal(service.log.filter((line) => line.startsWith("kill")).length, 1);
    assert.match(
      of("run.ended")[0]!.reason,
      /hadn't recovered after 20 s, so no more targets were hit: .*\(probe p reported “broken”\)/,
    );
  });

  it("of all nine members counts one at a time against quorum, and is refused if it couldn't be undone", async () => {
    const inventory = samplePlatform();
    const kind = (undo: object | null): Fault => ({
      ...serviceKinds(new Service()).faults["kill"]!,
      pick: () => ({ targets: inventory.instances.map((one) => targetOf(one, inventory)), says: "" }),
      ...(undo && { undo: () => "undone" }),
    });
    const scenario = sampleScenario({ limits: { etcdMembersDown: 1, quorumLoss: "refuse" } });
    const world = { environment: sampleEnvironment() } as World;
    const refusals = async (undo: object | null): Promise<string[]> => {
      const kinds = { faults: { k: kind(undo) }, probes: {} };
      const fault = await planFault({
        spec: { id: "f", kind: "k", rolling: true },
        zones: {},
        world,
        kinds,
        inventory,
        seed: 1,
        lastsMs: 60_000,
      });
      const identity = { accountId: "123456789012", regions: ["eu-west-1"], groupAccounts: [], etcdClusterId: "cafe" };
      return refusalsFor({
        scenario,
        environment: world.environment,
        inventory,
        before: inventory,
        faults: [fault],
        hit: [],
        identity,
      });
    };
    assert.deepEqual(await refusals(null), []);
    assert.match((await refusals({ a: 1 })).join(), /rolling only works with kinds that have no undo/);
  });
});
