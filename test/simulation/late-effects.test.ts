import assert from "node:assert/strict";
import { seeded } from "../../runner/core/rng.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { judge } from "../judged.ts";
import { verdictText } from "../verdict-text.ts";
import { Chance } from "./chance.ts";
import { violationsOf } from "./invariants.ts";
import { situations, withLateEffects } from "./late-effects/draw.ts";
import { quickPlatform } from "./life.ts";
import { fair, live } from "./live.ts";

const kinds = await loadKinds();
const seeds = [1, 2, 3, 4, 5, 6];
const calm = { platform: quickPlatform, weather: fair, hasWatchdog: false, accidents: [] };

// An engine that never said held would pass every invariant.
describe("some drills are held, and are still right when the platform is at rest, where", () => {
  for (const [name, situation] of Object.entries(situations))
    it(name, async () => {
      const verdicts = [];
      for (const seed of seeds) {
        const lived = await live(withLateEffects({ ...calm, seed }, new Chance(seeded(seed)), situation), kinds);
        assert.deepEqual(violationsOf(lived), [], lived.story.join("\n"));
        verdicts.push(judge(parseJournal(lived.journal, "journal")).verdict);
      }
      assert.ok(
        verdicts.some(({ value }) => value === "held"),
        verdicts.map(verdictText).join("\n"),
      );
    });
});
