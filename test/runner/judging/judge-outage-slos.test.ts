import assert from "node:assert/strict";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder, timeline } from "../journal-builder.ts";
import { allGood, endMs, judged, outOf, says } from "./one-slo.ts";

describe("an SLO on the longest outage", () => {
  it("is held when the whole error bar is within it", () => {
    says(judged({ longestOutage: "5s" }, outOf(1_240)), {
      verdict: "held",
      objective: "longest outage at most 5 s",
      measured: "1.24 s ± 0.03 s",
      margin: "3.74 s to spare",
      reason: "the only outage lasted 1.27 s at most",
    });
  });

  it("doesn't call an outage the only one if there may have been others", () => {
    const blip = timeline(0, "g", 100, "b", 1_340, "g", 3_000, "b", 3_020, "u", 3_100, "g", endMs);
    assert.match(judged({ longestOutage: "5s" }, blip).reason, /^the only certain outage lasted /);
  });

  it("is broken when the whole error bar is beyond it", () => {
    says(judged({ longestOutage: "1s" }, outOf(1_240)), {
      verdict: "broken",
      measured: "1.24 s ± 0.03 s",
      margin: "over by at least 218 ms",
      reason: "the only outage lasted at least 1.21 s: connection refused",
    });
  });

  it("is too close to call when the error bar straddles it", () => {
    says(judged({ longestOutage: "1250ms" }, outOf(1_240)), {
      verdict: "inconclusive",
      margin: "",
      reason: "too close to call: 1.24 s ± 0.03 s against 1.25 s; probe more often",
    });
  });

  it("is inconclusive with a gap between two refusals, as the service may have been back", () => {
    const refused = timeline(0, "g", 100, "b", 600, "u", 3_600, "b", 4_100, "g", endMs);
    const { verdict, reason } = judged({ longestOutage: "2s" }, refused);
    assert.equal(verdict, "inconclusive");
    assert.match(reason, /^too close to call: 4 s \(480 ms to 4.03 s\) against 2 s/);
    assert.equal(
      judged({ longestOutage: "600ms" }, refused).verdict,
      "inconclusive",
      "each of two may have been all there was",
    );
    assert.equal(judged({ longestOutage: "400ms" }, refused).verdict, "broken");
  });

  it("may be two short outages if the answer between them is missing, which doesn't hide a long one", () => {
    const withOneMissing = (lengthMs: number): RawObservation[] =>
      outOf(lengthMs).map((row) =>
        row[0] === 100 + lengthMs / 2 ? [row[0], row[1], "u", "a fault is being injected"] : row,
      );
    const { verdict, times } = judged({ longestOutage: "70ms" }, withOneMissing(120));
    assert.equal(verdict, "inconclusive");
    assert.ok(times![0]!.length.min < 60, `at least ${times![0]!.length.min} ms`);
    assert.equal(judged({ longestOutage: "1s" }, withOneMissing(1_240)).verdict, "broken");
  });

  it("ranges from the longest certain outage to the longest possible, which may join two", () => {
    const refused = timeline(0, "g", 100, "b", 600, "u", 3_600, "b", 4_100, "g", 5_000, "b", 7_000, "g", endMs);
    const { verdict, times } = judged({ longestOutage: "1s" }, refused);
    assert.equal(verdict, "broken");
    const { min, max } = times![0]!.length;
    assert.ok(min > 1_900 && min < 2_000 && max > 4_000, `${min} to ${max}`);
  });

  it("counts silence at the end of the run as a possible outage", () => {
    const early = answers(0, endMs - 40, "g", { latencyMs: 12 });
    assert.equal(
      judged({ longestOutage: "5s" }, early).measured,
      "at most 48 ms",
      "a little longer than two questions apart",
    );
    // Four of nine members may be silent, so only the fifth unanswered check is proof, and that came after the run's
    // end.
    const answered = (from: number, toMs: number): RawObservation[] =>
      answers(from, toMs).map(([start, end], index) => [start, end, "g", "", { by: `peer-${index % 9}` }]);
    const silent = answers(endMs - 80, endMs + 500, "b", { latencyMs: 200, why: "no answer" });
    says(
      judged({ longestOutage: "5s" }, [...answered(0, endMs - 80), ...silent, ...answered(endMs + 500, endMs + 1_000)]),
      { verdict: "held", measured: "at most 602 ms" },
    );
  });

  it("reports how much of the limit was used", () => {
    assert.equal(judged({ longestOutage: "5s" }, outOf(1_000)).used, 0.2);
    assert.equal(judged({ longestOutage: "500ms" }, outOf(1_000)).used, 2);
    assert.equal(judged({ longestOutage: "5s" }, allGood).used, 0);
  });

  it("is held without an outage, noting what could have been missed", () => {
    says(judged({ longestOutage: "5s" }, allGood), {
      verdict: "held",
      measured: "none longer than 40 ms",
      margin: "4.96 s to spare",
    });
  });

  it("is inconclusive below the probe's resolution", () => {
    says(judged({ longestOutage: "10ms" }, allGood), {
      verdict: "inconclusive",
      reason: "outages shorter than 40 ms can't be seen with a check every 20 ms; probe more often",
    });
  });

  it("is broken by an outage that outlasted the run", () => {
    says(judged({ longestOutage: "5s" }, timeline(0, "g", 100, "b", endMs)), {
      verdict: "broken",
      measured: "at least 19.87 s",
      margin: "over by at least 14.88 s",
    });
  });

  it("is inconclusive if the run ended during an outage that was still within the limit", () => {
    const slo = judged({ longestOutage: "1m" }, timeline(0, "g", 100, "b", endMs));
    says(slo, {
      verdict: "inconclusive",
      reason: "an outage had lasted 19.88 s and wasn't over when the run ended: connection refused",
    });
  });

  it("is not held with a gap longer than the limit", () => {
    const blind = [...answers(0, 4_000), ...answers(12_000, endMs)];
    says(
      judged({ longestOutage: "5s" }, blind, (journal) => journal.blind(4_000, 12_000)),
      {
        verdict: "inconclusive",
        reason:
          "no data from probe writes for 8.02 s, as firedrill itself stalled for 8 s; run the drill again on a machine that is less busy",
      },
    );
    says(judged({ longestOutage: "10s" }, blind), { verdict: "held" });
    says(judged({ longestOutage: "5s" }, timeline(0, "g", 4_000, "u", 12_000, "g", endMs)), {
      verdict: "inconclusive",
    });
  });

  it("is not held when the answers stop before the run ends", () => {
    says(judged({ longestOutage: "5s" }, answers(0, 8_000)), {
      verdict: "inconclusive",
      reason: "no data from probe writes for 12.02 s",
    });
  });

  it("is not held without any answers", () => {
    const slo = judge(new JournalBuilder(drill()).fault(0, "zone").end(1_000, endMs).entries).slos[0]!;
    says(slo, {
      verdict: "inconclusive",
      measured: "nothing",
      reason: "no data from probe writes; find out why the probe gave no result, and run the drill again",
    });
  });

  it("applies to every stream of a probe, and names the worst", () => {
    const journal = new JournalBuilder(drill()).fault(0, "zone");
    journal.observe("writes", [...answers(-5_800, 0), ...allGood], "writes/peer-1");
    journal.observe("writes", [...answers(-5_800, 0), ...outOf(6_000)], "writes/peer-2");
    const slo = judge(journal.end(1_000, endMs).entries).slos[0]!;
    says(slo, {
      verdict: "broken",
      reason: "the only outage (writes/peer-2) lasted at least 5.97 s: connection refused",
    });
  });

  it("counts a check that waited out an election as unanswered", () => {
    const waited = answers(100, 900).map(([start]): RawObservation => [start, 910, "g"]);
    const slo = judged({ longestOutage: "500ms" }, [...answers(0, 100), ...waited, ...answers(920, endMs)]);
    assert.equal(slo.verdict, "broken");
  });
});

describe("an SLO that says always", () => {
  it("is held when every answer was good", () => {
    says(judged({ always: true }, allGood), { verdict: "held", measured: "1000 of 1000 answers good", used: 0 });
  });

  it("is broken by one bad answer", () => {
    const slo = judged({ always: true }, [...answers(0, 500), [500, 502, "b", "no leader"], ...answers(520, endMs)]);
    says(slo, {
      verdict: "broken",
      measured: "999 of 1000 answers good",
      reason: "first bad answer from probe writes at 500 ms: no leader",
    });
  });

  it("reports how long it was bad", () => {
    const { reason } = judged({ always: true }, outOf(1_240));
    assert.equal(
      reason,
      "first bad answer from probe writes at 100 ms, in an outage of 1.24 s ± 0.03 s: connection refused",
    );
  });

  it("ignores bad answers before the fault", () => {
    says(
      judged({ always: true }, allGood, (journal) => journal.observe("writes", [[-3_000, -2_999, "b"]])),
      { verdict: "held" },
    );
  });

  it("is not held with a gap longer than a check's timeout", () => {
    says(judged({ always: true }, [...answers(0, 2_000), ...answers(3_500, endMs)]), {
      verdict: "inconclusive",
      reason: "no data from probe writes for 1.52 s, starting at 1.98 s",
    });
    says(judged({ always: true }, timeline(0, "g", 2_000, "u", 3_500, "g", endMs)), {
      verdict: "inconclusive",
    });
    says(judged({ always: true }, answers(0, 12_000)), { verdict: "inconclusive" });
    says(judged({ always: true }, []), { verdict: "inconclusive" });
  });

  it("is held despite a check in flight when the run ended", () => {
    says(judged({ always: true }, [...allGood, [19_999, 20_003, "u", "cut off by the end of the run"]]), {
      verdict: "held",
    });
  });

  it("is not held if firedrill itself stalled for over half the timeout", () => {
    const stalled = (lengthMs: number, isOurs = true): JudgedSlo =>
      judged({ always: true }, [...answers(0, 2_000), ...answers(2_000 + lengthMs, endMs)], (journal) =>
        isOurs ? journal.blind(2_000, 2_000 + lengthMs) : journal,
      );
    says(stalled(600), {
      verdict: "inconclusive",
      reason:
        "no data from probe writes for 620 ms, starting at 1.98 s, as firedrill itself stalled for 600 ms; run the drill again on a machine that is less busy",
    });
    says(stalled(400), { verdict: "held" });
    says(stalled(600, false), { verdict: "held" });
  });
});

describe("one outage", () => {
  const cases: [what: string, rows: RawObservation[], length: string][] = [
    [
      "that ended with the answer to a waiting check",
      [[100, 102, "b"], [300, 302, "b"], [320, 1_200, "g"], ...answers(1_220, endMs)],
      "1.11 s (198 ms to 1.12 s)",
    ],
    ["that may not have happened", [[600, 602, "b"], ...answers(620, endMs)], "at most 542 ms"],
    ["that had not ended", answers(100, endMs, "b"), "at least 19.87 s"],
  ];
  for (const [what, rows, length] of cases) {
    it(`${what} has one length in all SLOs, and in trends and comparisons`, () => {
      const found = (slo: Record<string, unknown>): JudgedSlo => judged(slo, [...answers(0, 100), ...rows]);
      const longest = found({ longestOutage: "5s" });
      assert.equal(longest.measured, length);
      assert.match(
        found({ always: true }).reason,
        new RegExp(`, in an outage of ${length.replace(/[().]/g, String.raw`\$&`)}(:|$)`),
      );
      assert.equal(found({ errorBudget: { slo: "99.95%", window: "30d", spend: "1%" } }).measured, length);
      assert.equal(longest.times![0]!.bestMs === Infinity, length.startsWith("at least"));
    });
  }
});
