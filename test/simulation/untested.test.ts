// A contract for all built-in drills: none holds without saying so if it has tested nothing.
import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { catalogueSeed } from "../e2e/catalogue-drills.ts";
import { judge } from "../judged.ts";
import { fair, live } from "./live.ts";
import {
  atBystander,
  builtInDrills,
  impatient,
  notSimulated,
  roleLookups,
  simulated,
  withNoOp,
  type Trial,
} from "./untested-drills.ts";

const kinds = await loadKinds();

/** @returns the verdict, or why the drill was refused */
async function outcomeOf({ drill, platform }: Trial, own: Kinds): Promise<JudgedRun["verdict"] | string> {
  const policy = JSON.stringify(drill).includes("topic-leader") && { roleLookups };
  const life = { seed: catalogueSeed, drill, platform, hasWatchdog: false, accidents: [], weather: fair };
  const { ending, journal, changes } = await live({ ...life, ...(policy && { policy }) }, own);
  if (ending.how === "ended") return judge(parseJournal(journal, "journal")).verdict;
  assert.ok(ending.how === "refused" && changes === 0, JSON.stringify(ending));
  return ending.why;
}

describe("a built-in drill that tests nothing", () => {
  it("is only left out for a reason", () => {
    for (const [names, why] of notSimulated) {
      const drills = [...builtInDrills].filter(([name]) => names.test(name));
      assert.ok(drills.length > 0, why);
      // No lab can run them either.
      for (const [name, { lab }] of drills) assert.ok(lab === "none" || name.includes("/"), name);
    }
  });

  for (const name of builtInDrills.keys()) {
    if (notSimulated.some(([names]) => names.test(name))) continue;
    const trial = simulated(name);

    // The simulated account has nothing for the optional faults to hit.
    for (const kind of new Set(
      trial.drill.faults.flatMap((fault) =>
        fault["optional"] && !kinds.faults[fault.kind]!.hitsZone ? [] : fault.kind,
      ),
    ))
      it(`${name} is not held if ${kind} does nothing`, async () => {
        const verdict = await outcomeOf(impatient(trial), withNoOp(kinds, kind));
        assert.ok(typeof verdict !== "string", `it was refused: ${JSON.stringify(verdict)}`);
        assert.notEqual(verdict.value, "held", verdict.headline);
        // This alone rules out a pass, however patient the drill is.
        assert.ok(
          verdict.doubts?.some(({ code }) => code === "no-effect" || code === "unnoticed"),
          verdict.headline,
        );
      });

    const astray = atBystander(trial, kinds);
    if (astray)
      it(`${name} says so if it hits a bystander`, async () => {
        const verdict = await outcomeOf(astray, kinds);
        // Some kinds can only hit what the drill is about, such as etcd's members.
        if (typeof verdict === "string")
          return assert.match(
            verdict,
            /would test nothing|matches no (etcd member|running instance with)|there is no Service/,
          );
        if (verdict.value !== "held") return assert.equal(verdict.value, "inconclusive", verdict.headline);
        assert.match(
          `${verdict.headline} ${verdict.notChecked}`,
          /No SLO watches .* or noticed the fault|whether any SLO depends on|no fault hit what/,
        );
      });
  }
});
