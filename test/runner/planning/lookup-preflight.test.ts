import assert from "node:assert/strict";
import { describeProblem, failingMembers } from "../../../runner/campaigns/index.ts";
import type { PlannedFault } from "../../../runner/core/index.ts";
import { preflightLookups } from "../../../runner/planning/lookup-preflight.ts";
import type { AskCandidate, World } from "../../../runner/platform/index.ts";
import { sampleEnvironment, sampleTarget } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";

const environment = sampleEnvironment({
  machines: ["db-1", "db-2", "web"].map((name) => ({ name, roles: [name.split("-")[0]] })),
  reach: { local: {} },
  healthChecks: { db: { among: { role: "db" }, url: "http://{address}/" } },
});

const inventory = { instances: [], groups: [], volumes: [], etcd: undefined };

function worldWith(failures: number): World {
  let asked = 0;
  const ask: AskCandidate = async (candidate) => {
    const holds = candidate.name !== "db-2" || ++asked > failures;
    return { candidate, holds, says: holds ? "status 200" : "status 503", atMs: 0 };
  };
  return { environment, roles: async () => ({ open: async () => ask }) } as unknown as World;
}

async function refusalsOfHitting(id: string, failures: number): Promise<string[]> {
  const [clock, world] = [simulatedClock(), worldWith(failures)];
  const targets = [sampleTarget("instance", id, { id })];
  const fault: PlannedFault = { id: "f", kind: "k", when: "0s", says: "", undo: null, objections: [], targets };
  return (await clock.until(preflightLookups([fault], inventory, { world, clock }))).refusals;
}

describe("a cluster with an unhealthy member", () => {
  it("refuses a drill on another of its members", async () =>
    assert.match(
      String(await refusalsOfHitting("db-1", Infinity)),
      /^health check db fails.*db-2 says no \(status 503\)/,
    ));

  it("doesn't stop a drill on something else", async () =>
    assert.deepEqual(await refusalsOfHitting("web", Infinity), []));

  it("is not healthy for status and gates", async () =>
    assert.partialDeepStrictEqual((await failingMembers(inventory, worldWith(Infinity))).map(describeProblem), [
      { what: "db on db-2", why: "status 503" },
    ]));

  it("isn't declared by one failed check", async () => assert.deepEqual(await refusalsOfHitting("db-1", 1), []));
});
