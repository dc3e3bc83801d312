import assert from "node:assert/strict";
import { realClock } from "../../../../runner/core/index.ts";
import asgSuspend from "../../../../runner/faults/aws/asg-suspend/asg-suspend.ts";
import { injectFault, undoFromRecord, type JournalingContext } from "../../../../runner/kinds/index.ts";
import { sweep } from "../../../../runner/recovery/sweep.ts";
import { ownershipTagsAmong } from "../../../../runner/undoing/ownership-tags.ts";
import { startAws, zones } from "../../../lab/aws/aws-under-test.ts";
import { afterTest } from "../../../scratch.ts";
import { worldOf } from "../../platform/worlds.ts";
import { planOn } from "../real-clients.ts";

/** Their thirty ownership tags take two calls. */
const names = ["a", "b", "c", "d", "e", "f"];

/** Injects asg-suspend into the lab's AWS, which denies the call that has the last group's tags. */
async function failedBetweenBatches() {
  const lab = await startAws();
  for (const name of names) lab.aws.createGroup({ name, zones: [zones[0]], userData: "true", tags: {} });
  const world = worldOf({ aws: lab.settings() });
  afterTest(() => world.close());
  world.onChange(({ action }) => void (action === "CreateOrUpdateTags" && lab.denied.add(`autoscaling:${action}`)));
  const plan = await planOn(world, asgSuspend, { select: { names } });
  let record = plan.undo!;
  const context: JournalingContext = {
    kind: "asg-suspend",
    world,
    clock: realClock,
    run: { id: "run-1", drill: "d" },
    signal: new AbortController().signal,
    note: () => {},
    spareTargets: () => {},
    strike: (_ids, call) => call(),
    amend: async (amended) => void (record = amended),
  };
  await assert.rejects(injectFault(asgSuspend, plan, context), /CreateOrUpdateTags is not allowed/);
  const tagCounts = async (): Promise<number[]> =>
    (await (await world.autoScaling()).groups()).map(({ tags }) => Object.keys(ownershipTagsAmong(tags)).length);
  assert.deepEqual(await tagCounts(), [5, 5, 5, 5, 5, 0], "each group has all of its tags, or none");
  return { world, record, context, tagCounts };
}

describe("a fault that fails between two batches of tags", () => {
  it("is undone from its record", async () => {
    const { record, context, tagCounts } = await failedBetweenBatches();
    await undoFromRecord(asgSuspend, record)!.attempt(context);
    assert.deepEqual(await tagCounts(), [0, 0, 0, 0, 0, 0]);
  });

  it("is swept without it", async () => {
    const { world, tagCounts } = await failedBetweenBatches();
    const kinds = { faults: { "asg-suspend": asgSuspend }, probes: {} };
    const { forHuman } = await sweep({ world, kinds, clock: realClock, onUndone: () => {}, note: () => {} });
    assert.deepEqual([forHuman, await tagCounts()], [[], [0, 0, 0, 0, 0, 0]]);
  });
});
