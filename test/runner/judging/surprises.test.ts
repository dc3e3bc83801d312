import assert from "node:assert/strict";
import type { Expectation } from "../../../runner/core/expectation.ts";
import type { Entry } from "../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, instance, JournalBuilder } from "../journal-builder.ts";

const endMs = 10_000;
const outage = [...answers(-5_800, 100), ...answers(100, 1_340, "b"), ...answers(1_340, endMs)];
const slo = "writes are back within 5 s";

/** The SLO of a run in which writes were down for 1.24 s. */
function judged(expected: Omit<Expectation, "slo">, limit = "5s"): JudgedSlo {
  const { entries } = new JournalBuilder(drill({ slos: [{ name: slo, probe: "writes", longestOutage: limit }] }))
    .fault(0, "zone", [instance(1)])
    .observe("writes", outage)
    .end(1_000, endMs);
  const [first, ...rest] = entries;
  const plan = {
    seq: 1,
    at: first!.at,
    t: first!.t,
    type: "plan",
    plan: null,
    expects: [{ slo, ...expected }],
  } as unknown as Entry;
  return judge([first!, plan, ...rest.map((entry) => ({ ...entry, seq: entry.seq + 1 }))]).slos[0]!;
}

const six = { runs: 6, says: "held in all 6 runs here", verdict: "held" as const };

describe("what was expected of a run", () => {
  it("stands beside what came, and is no surprise where both agree", () => {
    const { expected, surprise } = judged({ ...six, times: [{ of: "longest outage", minMs: 900, maxMs: 1_300 }] });
    assert.equal(expected, "longest outage 900 ms to 1.3 s; held in all 6 runs here");
    assert.equal(surprise, undefined);
  });

  it("is a surprise where the verdict is another one, or a length of time lies outside", () => {
    assert.equal(judged(six, "1s").surprise, "unexpectedly broken; expected: held in all 6 runs here");
    assert.equal(
      judged({ ...six, times: [{ of: "longest outage", minMs: 100, maxMs: 900 }] }).surprise,
      "1.24 s ± 0.03 s, longer than expected: longest outage 100 ms to 900 ms",
    );
    assert.match(
      judged({ ...six, times: [{ of: "longest outage", minMs: 2_000, maxMs: 3_000 }] }).surprise!,
      /, shorter than expected: longest outage 2 s to 3 s$/,
    );
  });

  it("by the plan alone, an outage is a surprise where nothing was to be hit", () => {
    const stays = {
      runs: 0,
      verdict: "held" as const,
      says: "8 of 9 voters are left, and 5 are needed",
      times: [{ of: "longest outage", minMs: 0, maxMs: 1_000 }],
    };
    const { expected, surprise } = judged(stays);
    assert.equal(expected, "held (8 of 9 voters are left, and 5 are needed)");
    assert.equal(surprise, "1.24 s ± 0.03 s, longer than expected: 8 of 9 voters are left, and 5 are needed");
  });

  it("is left out where nothing was", () => {
    const { entries } = new JournalBuilder(drill())
      .fault(0, "zone", [instance(1)])
      .observe("writes", outage)
      .end(1_000, endMs);
    assert.ok(judge(entries).slos.every((one) => !("expected" in one) && !("surprise" in one)));
  });
});
