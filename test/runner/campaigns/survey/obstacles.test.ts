import assert from "node:assert/strict";
import { checkRun } from "../../../../runner/campaigns/survey/planning/obstacles.ts";
import { FakeAws } from "../../faults/aws/fake-aws.ts";
import { awsWorld, drillOf, kinds, plainProbes } from "../../planning/prepared.ts";
import { simulatedClock } from "../../simulated-clock.ts";

/** The refusals for killing a pod of each workload. Only the first gets all checks. */
async function refusalsOf(first: string, alike: string, aws: FakeAws, environment: object = {}): Promise<string[]> {
  const [clock, given] = [simulatedClock(), awsWorld({}, aws)];
  const world = { ...given, environment: { ...given.environment, ...environment } };
  const checks = { kinds: { faults: kinds.faults, probes: plainProbes }, clock };
  const scenario = drillOf([
    { id: "pod", kind: "pod-kill", at: 0, select: { namespace: "shop", owner: first, pick: 1 } },
  ]);
  const found = await clock.until(checkRun(scenario, world, checks, { namespace: "shop", workload: first }));
  const other = await clock.until(found.forAlike!({ id: "", drill: "", set: { namespace: "shop", workload: alike } })!);
  return [found, other].map(({ refusals }) => refusals.join("\n"));
}

describe("the obstacles of cells that differ only in their workload", () => {
  it("share the environment's refusals, but not those of their targets", async () => {
    const [db, web] = await refusalsOf("statefulset/db", "deployment/web", new FakeAws(), { protected: true });
    assert.match(db!, /^environment staging is protected.*\n1 of 1 pods of statefulset\/db in shop would be down.*$/);
    assert.match(web!, /^environment staging is protected.*$/);
  });

  it("don't name the cell's fault", async () => {
    const aws = new FakeAws();
    aws.kubernetes.admits = () => false;
    const [web, agent] = await refusalsOf("deployment/web", "daemonset/agent", aws);
    assert.match(web!, /^it would be rejected/);
    assert.equal(agent, web);
  });

  it("don't name the pod that was drawn", async () => {
    const deny = { labels: { app: "*" } };
    const [web, agent] = await refusalsOf("deployment/web", "daemonset/agent", new FakeAws(), { deny });
    assert.match(web!, /would hit the pod in shop/);
    assert.equal(agent, web);
  });
});
