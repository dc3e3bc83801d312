import assert from "node:assert/strict";
import type { Fault } from "../../../runner/kinds/index.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service, serviceKinds } from "../engine.ts";

describe("a process that its supervisor restarts at once", () => {
  async function stateIfItLives(lifetimeMs: number): Promise<string> {
    const service = new Service();
    const stop: Fault = {
      ...serviceKinds(service).faults["stop"]!,
      checkRecovery: async (_settings, { targets, clock }) =>
        targets.map(({ id }) => ({ id, restartedAs: String(Math.floor(clock.now() / lifetimeMs)) })),
    };
    const { entries } = await runDrill(
      service,
      { recovery: { timeout: 60_000, stableFor: 10_000 } },
      { faults: { stop } },
    );
    return judge(entries).targets[0]!.state;
  }

  it("is back if it stays", async () => assert.equal(await stateIfItLives(Infinity), "back"));

  it("is not back if it keeps crashing, though every check finds it running", async () =>
    assert.equal(await stateIfItLives(3_000), "not-proven"));
});

describe("a service whose start fails long after its undo", () => {
  it("asks for a human", async () => {
    const service = new Service();
    const stop: Fault = {
      ...serviceKinds(service).faults["stop"]!,
      checkRecovery: async (_settings, { targets }) =>
        targets.map(({ id }) => ({ id, says: "db.service is failed", isUndoPending: true })),
    };
    const faults = [{ id: "f", kind: "stop", for: 5_000 }];
    assert.equal(judge((await runDrill(service, { faults }, { faults: { stop } })).entries).verdict.exitCode, 6);
  });
});
