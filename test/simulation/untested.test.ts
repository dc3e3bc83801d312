// A contract for all built-in drills: none holds without saying so if it has tested nothing.
import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { catalogueSeed } from "../e2e/catalogue-drills.ts";
import { judge } from "../judged.ts";
import { fair, live } from "./live.ts";
import { sceneWith } from "./untested-backdrops.ts";
import {
  atBystander,
  builtInDrills,
  impatient,
  roleLookups,
  simulated,
  withNoOp,
  type Trial,
} from "./untested-drills.ts";

const kinds = await loadKinds();

/** The drills whose faults can't be aimed at anything that their SLOs are not about. */
const withoutBystander: readonly (readonly [names: RegExp, why: string])[] = [
  [/^etcd-(defrag|member-add|member-replace|out-of-space|restore)$/, "it acts on the environment's only etcd"],
  [/^(aws|broker|edge)-zone-loss$|^zone-(loss-under-load|partition|power-loss)/, "it takes all that a zone has"],
  [/^edge-zone-shifted$/, "its response shifts traffic away from the zone that it hits"],
  [/^(flood-turned-away|rule-under-fire)$/, "its rule is in the web ACL, whatever it selects"],
  [/^poison-event$/, "its event goes to the topic that its probe reads"],
  [/^fis-experiment$/, "the template chooses its targets"],
  [/^instance-loss$/, "it watches all groups, and every simulated machine is in one"],
];

/** @returns the run, or why the drill was refused */
async function outcomeOf({ drill, platform, backdrop }: Trial, own: Kinds): Promise<JudgedRun | string> {
  const policy = { ...(JSON.stringify(drill).includes("topic-leader") && { roleLookups }), ...backdrop?.environment };
  const life = { seed: catalogueSeed, drill, platform, hasWatchdog: false, accidents: [], weather: fair, policy };
  const { ending, journal, changes } = await live(life, own, backdrop && (await sceneWith(life, backdrop)));
  if (ending.how === "ended") return judge(parseJournal(journal, "journal"));
  assert.ok(ending.how === "refused" && changes === 0, JSON.stringify(ending));
  return ending.why;
}

describe("a built-in drill that tests nothing", () => {
  it("is only spared the bystander for a reason that applies to some drill", () => {
    for (const [names, why] of withoutBystander)
      assert.ok(
        [...builtInDrills.keys()].some((name) => names.test(name)),
        why,
      );
  });

  for (const name of builtInDrills.keys()) {
    const trial = simulated(name);

    for (const fault of trial.drill.faults) {
      const id = String(fault["id"]);
      it(`${name} is not held if its fault ${id} does nothing`, async () => {
        const noOp = withNoOp(kinds, fault);
        const run = await outcomeOf(impatient(trial), noOp.kinds);
        assert.ok(typeof run !== "string", `it was refused: ${JSON.stringify(run)}`);
        const { value, doubts = [], headline } = run.verdict;
        assert.ok(noOp.wasReached(), headline);
        assert.notEqual(value, "held", headline);
        // This alone rules out a pass, however patient the drill is.
        assert.ok(
          doubts.some(
            (doubt) =>
              (doubt.code === "no-effect" || doubt.code === "unnoticed" || doubt.code === "load-not-sent") &&
              doubt.fault.split("/")[0] === id,
          ),
          headline,
        );
      });
    }

    if (withoutBystander.some(([names]) => names.test(name))) continue;
    it(`${name} says so if it hits a bystander`, async () => {
      const run = await outcomeOf(atBystander(trial, kinds), kinds);
      // Some kinds can only hit what the drill is about, such as etcd's members.
      if (typeof run === "string")
        return assert.match(
          run,
          /would test nothing|matches no (etcd member|running instance with)|there is no Service/,
        );
      const { value, qualifications = [], unchecked = [], headline } = run.verdict;
      assert.equal(run.run.outcome, "finished", headline);
      if (value !== "held") return assert.equal(value, "inconclusive", headline);
      assert.ok(
        [...qualifications, ...unchecked].some(({ code }) => ["not-reached", "reach", "slos"].includes(code)),
        headline,
      );
    });
  }
});
