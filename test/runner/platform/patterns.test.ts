import assert from "node:assert/strict";
import { realClock } from "../../../runner/core/clock.ts";
import { openPatterns, type Patterns } from "../../../runner/platform/patterns.ts";

/** 27 letters would take seconds on the main thread, and 60 practically forever. */
const catastrophic = "^(a+)+$";
const slow = `${"a".repeat(60)}!`;

describe("the regular expressions of a drill", () => {
  const notes: string[] = [];
  let patterns: Patterns;
  beforeEach(() => {
    notes.length = 0;
    patterns = openPatterns({ clock: realClock, note: (text) => notes.push(text), answeredWithinMs: 600_000 });
  });
  afterEach(() => patterns.close());

  it("work as in JavaScript: lookarounds, backreferences, Unicode letters", async () => {
    assert.equal(await patterns.matches(String.raw`(?<=")(\p{L}+)":"\1"`, '{"é":"é"}'), true);
    assert.equal(await patterns.matches("^ok(?! not)", "ok not"), false);
    assert.equal(await patterns.without([String.raw`\d+:\d+`, " $"], "at 10:21 or 11:30 "), "at  or ");
  });

  it("answer thousands of simultaneous queries correctly", async () => {
    const answers = await Promise.all(
      Array.from({ length: 10_000 }, (_, n) => patterns.matches("7$", `${"x".repeat(1_000)}${n}`)),
    );
    assert.deepEqual(
      answers.flatMap((is, n) => (is ? [n % 10] : [])),
      new Array(1_000).fill(7),
    );
  });

  it("are abandoned with one note if they would take years, while the others and the harness continue", async () => {
    let turns = 0;
    let given = false;
    const hopeless = patterns.matches(catastrophic, slow).finally(() => (given = true));
    while (!given) {
      await realClock.sleep(10);
      turns += 1;
    }
    assert.equal(await hopeless, undefined);
    assert.equal(await patterns.matches("ok", "ok"), true);
    assert.ok(turns > 10, `the harness had ${turns} turns meanwhile`);
    assert.equal(await patterns.matches(catastrophic, "a"), undefined);
    assert.equal(notes.length, 1);
    assert.match(notes[0]!, /^the regular expression \^\(a\+\)\+\$ takes too long and is not used any more/);
  });

  it("leave no caller waiting when closed mid-match", async () => {
    const answer = patterns.matches(catastrophic, slow);
    await patterns.close();
    assert.equal(await answer, undefined);
  });
});
