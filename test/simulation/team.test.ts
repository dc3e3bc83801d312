import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { mutated } from "./plant.ts";
import { examples } from "./team/examples.ts";
import { drawTeamLife } from "./team/life.ts";
import { teamMutants } from "./team/mutants.ts";
import { startTeamThread, type TeamThread } from "./team/thread.ts";

describe("several firedrills on separate machines, in simulated time", () => {
  let thread: TeamThread;
  before(async () => void (thread = await startTeamThread()));
  after(() => thread.close());

  it("do the same for the same seed @nightly", async () => {
    for (const life of [0, 1].map(drawTeamLife)) assert.deepEqual(await thread.live(life), await thread.live(life));
  });

  for (const [shows, life] of Object.entries(examples)) {
    it(shows, async () => {
      const { violations, injectors } = await thread.live(life);
      assert.deepEqual(violations, []);
      assert.equal(injectors.length, life.runs);
    });
  }

  it("take etcd's quorum if they start together and share no store", async () => {
    const together = examples["three jobs that start together take turns"];
    const violated = new Set<string>();
    // The guard still refuses the second job unless both look at etcd before either strikes.
    for (let seed = 0; seed < 30 && !violated.has("keepsTheQuorum"); seed += 1)
      for (const { of } of (await thread.live({ ...together, seed, store: undefined })).violations) violated.add(of);
    assert.deepEqual(violated, new Set(["keepsTheQuorum", "keepsTheLimitsTogether", "startsOnNoOtherFault"]));
  });

  it("accept each planted mistake in team/mutants.ts", () => {
    for (const mutant of teamMutants)
      assert.doesNotThrow(() =>
        mutated(readFileSync(new URL(`../../${mutant.file}`, import.meta.url), "utf8"), mutant),
      );
  });
});
