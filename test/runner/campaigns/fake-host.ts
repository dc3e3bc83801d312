import assert from "node:assert/strict";
import { withCampaign, type Campaign, type CampaignHost, type PlanReport } from "../../../runner/campaigns/index.ts";
import type { Clock, Plan } from "../../../runner/core/index.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";

const never = new AbortController().signal;

/** A healthy platform whose lock is always free. */
export function fakeHost(clock: Clock, changes: Partial<CampaignHost> = {}): CampaignHost {
  return {
    clock,
    environments: new Map([[null, sampleEnvironment()]]),
    lock: async () => ({ ended: never, async release() {} }),
    launch: () => assert.fail("nothing is to be run"),
    plan: async ({ drill }) => allowedPlan(drill, 120_000),
    approval: () => assert.fail("no approval is required"),
    checkHealth: async () => ({ problems: [], unchecked: [] }),
    leftovers: async () => [],
    async notify() {},
    ...changes,
  };
}

export function inCampaign<End>(
  host: CampaignHost,
  work: (campaign: Campaign) => Promise<End>,
  interrupt = never,
): Promise<End> {
  return withCampaign(host, { interrupt }, work);
}

/** The plan of a drill that takes this long at most, of which a minute is for its recovery. */
export function allowedPlan(name: string, takesMs: number): PlanReport {
  const scenario = sampleScenario({ name, faults: [], baseline: { for: 1_000, within: takesMs - 60_000 } });
  const plan = { faults: [] } as Partial<Plan> as Plan;
  return { exitCode: 0, error: "", planned: { scenario, hash: `hash-of-${name}`, plan, refusals: [], warnings: [] } };
}
