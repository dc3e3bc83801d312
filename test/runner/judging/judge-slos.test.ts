import assert from "node:assert/strict";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, JournalBuilder, timeline } from "../journal-builder.ts";
import { allGood, endMs, judged, outOf, says } from "./one-slo.ts";

describe("an SLO that says never", () => {
  const refused = answers(0, endMs, "b");

  it("is held when no answer was good, and broken by one that was", () => {
    says(judged({ never: true }, refused), { verdict: "held", measured: "1000 of 1000 answers bad" });
    says(judged({ never: true }, [...refused, [500.5, 502, "g"]]), {
      verdict: "broken",
      reason: "first good answer from probe writes at 501 ms",
    });
  });

  it("is not held without any checks", () => {
    says(judged({ never: true }, []), {
      verdict: "inconclusive",
      reason: "no data from probe writes; find out why the probe gave no result, and run the drill again",
    });
  });
});

describe("an SLO on availability", () => {
  it("counts answers from the fault on", () => {
    says(judged({ availability: "90%" }, outOf(1_000)), {
      verdict: "held",
      objective: "at least 90% good",
      measured: "95% of 1000",
      margin: "5% to spare",
      reason: "950 of 1000 answers good",
    });
    says(judged({ availability: "99%" }, outOf(1_000)), { verdict: "broken", margin: "short by 4%" });
  });

  it("counts unknown answers as both good and bad", () => {
    const rows = timeline(0, "g", 1_000, "u", 2_000, "g", endMs);
    says(judged({ availability: "99%" }, rows), {
      verdict: "inconclusive",
      measured: "between 95% and 100%",
      reason: "too close to call: 950 of 950 answers good, and 50 had no result (99% must succeed); probe more often",
    });
    says(judged({ availability: "90%" }, rows), { verdict: "held" });
  });

  it("counts checks that were never sent as unknown", () => {
    says(judged({ availability: "99%" }, [...answers(0, 1_000), ...answers(2_000, endMs)]), {
      verdict: "inconclusive",
    });
    says(judged({ availability: "99%" }, answers(0, 10_000)), { verdict: "inconclusive" });
    says(judged({ availability: "99%" }, []), { verdict: "inconclusive", measured: "nothing" });
  });

  it("doesn't round up to 100%", () => {
    const rows = [[0, 1, "b"] as RawObservation, ...answers(20, endMs)];
    says(judged({ availability: "99.9%" }, rows), { verdict: "held", measured: "99.9% of 1000" });
    says(judged({ availability: "100%" }, rows), { verdict: "broken" });
  });
});

describe("an SLO on recovery", () => {
  it("counts from the fault to the start of a lasting good streak", () => {
    says(judged({ recoversWithin: "5s" }, outOf(1_240)), {
      verdict: "held",
      objective: "recovers within 5 s",
      measured: "1.33 s ± 0.02 s",
      margin: "3.66 s to spare",
      reason: "recovered, and stayed good for 2 s",
    });
    says(judged({ recoversWithin: "1s" }, outOf(1_240)), { verdict: "broken", margin: "over by at least 312 ms" });
    says(judged({ recoversWithin: "1330ms" }, outOf(1_240)), { verdict: "inconclusive" });
  });

  it("is not met by intermittent good answers", () => {
    const flapping = [
      ...outOf(1_000).filter(([start]) => start < 2_000),
      ...answers(2_000, 3_000, "b"),
      ...answers(3_000, endMs),
    ];
    says(judged({ recoversWithin: "5s" }, flapping), { verdict: "held", measured: "2.99 s ± 0.02 s" });
  });

  it("is at 0 for a probe that never went bad", () => {
    says(judged({ recoversWithin: "5s" }, allGood), {
      verdict: "held",
      measured: "never went bad",
      used: 0,
      margin: "5 s to spare",
    });
  });

  it("may be as long as firedrill's own stall, if the probe was never seen bad", () => {
    const stalled = (recoversWithin: string, atMs = 20): JudgedSlo =>
      judged({ recoversWithin }, [...answers(0, atMs), ...answers(atMs + 900, endMs)], (journal) =>
        journal.blind(atMs, atMs + 900),
      );
    says(stalled("5s"), {
      verdict: "held",
      measured: "at most 920 ms",
      reason:
        "no outage was seen, but there is no data from probe writes for 920 ms, as firedrill itself stalled for 900 ms",
    });
    says(stalled("1s", 400), {
      verdict: "inconclusive",
      reason:
        "too close to call: at most 1.3 s against 1 s, as firedrill itself stalled for 900 ms; run the drill again on a machine that is less busy",
    });
    says(stalled("5s", 10_000), { verdict: "held", measured: "never went bad" });
  });

  it("is not held by a probe that noticed the fault only later", () => {
    const late = timeline(0, "g", 6_000, "b", endMs);
    says(judged({ recoversWithin: "5s" }, late), { verdict: "broken", measured: "not recovered after 20 s" });
  });

  it("is broken when the limit passed without a recovery", () => {
    says(judged({ recoversWithin: "5s" }, timeline(0, "g", 100, "b", endMs)), {
      verdict: "broken",
      measured: "not recovered after 20 s",
      reason: "still bad (connection refused) when the run ended",
    });
  });

  it("is inconclusive when the run ended before the limit", () => {
    says(judged({ recoversWithin: "1m" }, timeline(0, "g", 100, "b", endMs)), {
      verdict: "inconclusive",
    });
    const justBack = timeline(0, "g", 100, "b", 19_000, "g", endMs);
    says(judged({ recoversWithin: "1m" }, justBack), {
      verdict: "inconclusive",
      reason: "the checks had not yet passed for 2 s in a row when the run ended",
    });
  });

  it("counts unknown answers as both good and bad", () => {
    const rows = timeline(0, "g", 100, "b", 1_000, "u", 4_000, "g", endMs);
    const slo = judged({ recoversWithin: "3s" }, rows);
    assert.equal(slo.verdict, "inconclusive");
    assert.equal(judged({ recoversWithin: "5s" }, rows).verdict, "held");
  });

  it("counts from the fault that it names", () => {
    const slo = judged({ recoversWithin: "1s", from: "extra" }, outOf(1_240), (journal) =>
      journal.fault(1_000, "extra"),
    );
    says(slo, { verdict: "held", objective: "recovers within 1 s of fault extra", measured: "327 ms ± 15 ms" });
    says(judged({ recoversWithin: "1s", from: "extra" }, allGood), {
      verdict: "inconclusive",
      reason: "fault extra was not injected",
    });
  });

  it("gives each step of a rolling fault the same time, and reports the worst", () => {
    const rolling = (limit: string): JudgedSlo => {
      const slos = [{ name: "writes", probe: "writes", recoversWithin: limit, from: "each" }];
      const journal = new JournalBuilder(
        drill({
          faults: [{ id: "each", kind: "instance-terminate", rolling: true }],
          slos,
          recovery: { timeout: "10m", stableFor: "1s" },
        }),
      );
      journal.fault(0, "each/peer-1").fault(5_000, "each/peer-2").fault(12_000, "each/peer-3");
      journal.observe("writes", timeline(-5_800, "g", 5, "b", 1_005, "g", 5_005, "b", 8_005, "g", endMs));
      return judge(journal.end(13_000, endMs).entries).slos[0]!;
    };
    says(rolling("4s"), {
      verdict: "held",
      objective: "recovers within 4 s of fault each",
      reason: "the worst of 3 was each/peer-2: recovered, and stayed good for 1 s",
    });
    says(rolling("2s"), { verdict: "broken", margin: "over by at least 977 ms" });
  });

  it("counts the stream that recovers last", () => {
    const journal = new JournalBuilder(
      drill({ slos: [{ name: "members", probe: "writes", recoversWithin: "5s" }] }),
    ).fault(0, "zone");
    journal.observe("writes", [...answers(-5_800, 0), ...outOf(1_000)], "writes/peer-1");
    journal.observe("writes", [...answers(-5_800, 0), ...outOf(6_000)], "writes/peer-2");
    says(judge(journal.end(1_000, endMs).entries).slos[0]!, {
      verdict: "broken",
      reason: "probe writes/peer-2: recovered too late",
    });
  });

  it("is measured by acknowledgements, so waiting out an election isn't good", () => {
    const waited = answers(100, 900).map(([start]): RawObservation => [start, 910, "g"]);
    const slo = judged({ recoversWithin: "500ms" }, [...answers(0, 100), ...waited, ...answers(920, endMs)]);
    assert.equal(slo.verdict, "broken");
  });

  it("is not reset by a slightly late answer, as the run doesn't wait for another streak", () => {
    const late = (from: number, to: number): RawObservation[] =>
      answers(from, to).map(([start]) => [start, to + 10, "g"]);
    const rows = [
      ...answers(0, 100),
      ...answers(100, 17_000, "b"),
      ...answers(17_000, 19_000),
      ...late(19_000, 19_200),
      ...answers(19_220, endMs),
    ];
    says(judged({ recoversWithin: "18s" }, rows), { verdict: "held", reason: "recovered, and stayed good for 2 s" });
  });
});

describe("an SLO on latency", () => {
  const slow = allGood.map(([start], index): RawObservation => [start, start + (index % 50 === 0 ? 300 : 4), "g"]);

  it("counts only good answers", () => {
    says(judged({ latency: { p50: "50ms", p99: "500ms" } }, slow), {
      verdict: "held",
      objective: "p50 at most 50 ms, p99 at most 500 ms",
      measured: "p50 4 ms, p99 300 ms",
      margin: "200 ms to spare",
      used: 0.6,
    });
    says(judged({ latency: { max: "100ms" } }, slow), {
      verdict: "broken",
      measured: "max 300 ms",
      margin: "over by at least 200 ms",
    });
  });

  it("is unknown when no answer was good", () => {
    says(judged({ latency: { p99: "1s" } }, answers(0, endMs, "b")), {
      verdict: "inconclusive",
      reason: "no good answer from probe writes",
    });
  });

  it("may be anything for unknown answers, and lower where the harness stalled", () => {
    says(judged({ latency: { max: "100ms" } }, timeline(0, "g", 1_000, "u", 1_100, "g", endMs)), {
      verdict: "inconclusive",
    });
    const unread: RawObservation[] = [...answers(0, 1_000), [1_000, 1_400, "g"], ...answers(1_400, endMs)];
    says(
      judged({ latency: { max: "100ms" } }, unread, (journal) => journal.blind(1_001, 1_399)),
      { verdict: "inconclusive" },
    );
    says(judged({ latency: { max: "100ms" } }, unread), { verdict: "broken" });
  });
});

describe("an SLO on the error budget", () => {
  const errorBudget = { slo: "99.95%", window: "30d", spend: "1%" };

  it("is spent by outages and by single bad answers", () => {
    says(judged({ errorBudget }, outOf(1_240)), {
      verdict: "held",
      objective: "spends at most 1% of the error budget of 99.95% over 30 d: 12.96 s",
      measured: "1.24 s ± 0.03 s",
      reason: "bad for 1.24 s (1 outage)",
    });
    says(judged({ errorBudget }, [...answers(0, 500), [500, 502, "b"], ...answers(520, endMs)]), {
      verdict: "held",
      measured: "at most 40 ms",
      reason: "bad for 20 ms (1 single bad answer)",
    });
    says(judged({ errorBudget }, outOf(15_000)), { verdict: "broken" });
  });

  it("may have been spent during gaps", () => {
    says(judged({ errorBudget }, [...answers(0, 1_000), ...answers(16_000, endMs)]), { verdict: "inconclusive" });
    says(judged({ errorBudget }, answers(0, 1_000)), { verdict: "inconclusive" });
  });
});
