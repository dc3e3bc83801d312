import assert from "node:assert/strict";
import { planText } from "../../../cli/plan/plan.ts";
import { prepare } from "../../../runner/planning/prepare.ts";
import type { World } from "../../../runner/platform/world.ts";
import { Service, serviceKinds } from "../engine.ts";
import { nothingWritten, sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { simulatedClock } from "../simulated-clock.ts";

describe("what a plan says was not tried", () => {
  async function linesOf(kind: string, untried: readonly string[] = []): Promise<string[]> {
    const { faults, probes } = serviceKinds(new Service());
    const kinds = { faults: { ...faults, tried: { ...faults["stop"]!, triesUndo: true as const } }, probes };
    const scenario = sampleScenario({ probes: { p: { kind: "ping" } }, faults: [{ id: "f", kind }] });
    const world = {
      written: nothingWritten,
      environment: sampleEnvironment({ aws: undefined, etcd: undefined }),
    } as World;
    const prepared = await prepare({
      scenario,
      world,
      kinds,
      seed: 1,
      clock: simulatedClock(),
      shortcomings: async () => ({ says: [], deniedBy: [], untried }),
    });
    return [
      ...planText(scenario, world.environment, prepared, { columns: undefined }).matchAll(/^not tried +(.*)$/gm),
    ].map(([, what]) => what!);
  }

  it("is each undo that is not tried, and nothing of faults that have none", async () => {
    assert.deepEqual(await linesOf("stop"), ["the undo of f (stop) can't be tried before the fault"]);
    assert.deepEqual([await linesOf("tried"), await linesOf("kill")], [[], []]);
  });

  it("is each permission that no dry run tells of", async () => {
    assert.match(
      (await linesOf("tried", ["kms:CreateGrant"])).join(),
      /^no dry run tells whether AWS allows kms:CreateGrant;/,
    );
  });
});
