import assert from "node:assert/strict";
import { parse } from "yaml";
import { findDrill } from "../../scenarios/find.ts";
import { verdictText } from "../verdict-text.ts";
import { judged } from "./catalogue-runs.ts";
import { withParameters } from "./catalogue.ts";
import { quickCluster } from "./life.ts";
import { workerRole } from "./workers.ts";

const url = "http://api.bank.example.com/accounts/acc_1";
const cluster = { ...quickCluster, hasMesh: true };
const gateway = { namespace: "bank", workload: "deployment/api-gateway" };

async function drillWith(name: string, values: object) {
  const drill = parse((await findDrill(name)).text);
  for (const [key, value] of Object.entries({ "served-again-within": "20s", "recovers-within": "45s", ...values }))
    if (key in drill.parameters) drill.parameters[key].default = value;
  if (drill.parameters.service) {
    // Simulated requests only go through the load balancer.
    Object.assign(drill.probes.requests, { url, service: undefined, path: undefined });
    for (const key of ["service", "port", "path"]) delete drill.parameters[key];
  }
  return { ...withParameters(drill, "-after", "30s"), recovery: { timeout: "45s", stableFor: "3s" } };
}

const deadTargets = "balancer-keeps-dead-targets";

describe("drills for a service of the user's, in simulated time", () => {
  for (const [name, values, sabotage] of [
    ["instance-stop", { url, machine: "worker-1" }, deadTargets],
    ["fis-experiment", { url }, deadTargets],
    ["pod-isolated", gateway, deadTargets],
  ] as const)
    it(`${name} is held, and broken under ${sabotage}`, async () => {
      const drill = await drillWith(name, values);
      const platform = { cluster, fleet: { role: workerRole, keptBy: "group" } } as const;
      const sound = await judged(drill, platform);
      assert.equal(sound.verdict.value, "held", verdictText(sound.verdict));
      const flawed = await judged(drill, { ...platform, sabotage: [sabotage] });
      assert.equal(flawed.verdict.value, "broken", verdictText(flawed.verdict));
    });

  // The simulation delays no packets, so only a tighter limit can break it.
  it("pod-slow-network is held, and broken by requests that are slower than its limit", async () => {
    for (const [p99, expected] of [
      ["1s", "held"],
      ["1ms", "broken"],
    ]) {
      const { verdict } = await judged(await drillWith("pod-slow-network", { ...gateway, p99 }), { cluster });
      assert.equal(verdict.value, expected, verdictText(verdict));
    }
  });
});
