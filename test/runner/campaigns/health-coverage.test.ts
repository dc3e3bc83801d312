import assert from "node:assert/strict";
import { healthGaps, healthState } from "../../../runner/campaigns/health-coverage.ts";
import type { Inventory } from "../../../runner/core/index.ts";
import { listedMachines } from "../../../runner/platform/index.ts";
import { sampleEnvironment, samplePlatform } from "../sample-platform.ts";

const machines = ["web-1", "web-2"].map((name, index) => ({ name, address: `192.0.2.${index + 1}` }));
const asking = (...names: string[]) => ({ web: { among: { names }, url: "http://{address}/" } });

function gapsOf(keys: Record<string, unknown>) {
  const environment = sampleEnvironment({ aws: undefined, etcd: undefined, roles: undefined, ...keys });
  const inventory = { instances: [], groups: [], machines: listedMachines(environment) } as unknown as Inventory;
  return healthGaps(inventory, environment);
}

describe("what a health check can't vouch for", () => {
  it("is everything if the environment has nothing to ask", () => {
    assert.deepEqual(gapsOf({}), [{ code: "nothing" }]);
  });

  it("is each listed machine that no health check asks", () => {
    assert.deepEqual(gapsOf({ machines }), [{ code: "machines", names: ["web-1", "web-2"] }]);
    assert.deepEqual(gapsOf({ machines, healthChecks: asking("web-1") }), [{ code: "machines", names: ["web-2"] }]);
    assert.deepEqual(gapsOf({ machines, healthChecks: asking("web-1", "web-2") }), []);
  });

  it("is a health check that matches nothing", () => {
    assert.deepEqual(gapsOf({ healthChecks: asking("wbe-1") }), [{ code: "no-members", names: ["web"] }]);
  });

  it("is nothing if etcd reports on every machine", () => {
    assert.deepEqual(healthGaps(samplePlatform(), sampleEnvironment()), []);
  });

  it("rules out healthy, but hides no problem", () => {
    assert.deepEqual(
      [healthState([], []), healthState([], ["gap"]), healthState(["problem"], ["gap"])],
      ["healthy", "unknown", "unhealthy"],
    );
  });
});
