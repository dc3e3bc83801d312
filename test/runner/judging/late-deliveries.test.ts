import assert from "node:assert/strict";
import fc from "fast-check";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, JournalBuilder } from "../journal-builder.ts";

const [everyMs, endMs, limitMs] = [50, 40_000, 14_000];

/** All consumers stop `atMs` after the fault, for so long; the probe calls an event overdue after `overdueMs`. */
function judged({ atMs, forMs, overdueMs }: { atMs: number; forMs: number; overdueMs: number }): JudgedSlo {
  const events = Array.from({ length: (endMs + 5_000) / everyMs - 2 }, (_, n) => {
    const sentMs = n * everyMs - 5_000;
    const isStuck = sentMs + 5 >= atMs && sentMs + 5 < atMs + forMs;
    return {
      n,
      sentMs,
      ackedMs: sentMs + 2,
      cameMs: isStuck ? atMs + forMs + (sentMs + 5 - atMs) / 1_000 : sentMs + 5,
    };
  });
  const delivery = answers(-5_000 + everyMs, endMs, "g", { everyMs: 100, latencyMs: 0 }).map(([at]): RawObservation => {
    const isOverdue = events.some(({ ackedMs, cameMs }) => ackedMs < at - overdueMs && cameMs > at);
    return isOverdue ? [at, at, "b", "events are overdue"] : [at, at, "g"];
  });
  const probes = { events: { kind: "events", every: "100ms", timeout: "2s" } };
  const journal = new JournalBuilder(
    drill({ probes, slos: [{ name: "events arrive", probe: "events", longestOutage: `${limitMs}ms` }] }),
  )
    .fault(0, "consumers")
    .observe("events", answers(-5_000, endMs, "g", { everyMs: 100 }))
    .observe("events", delivery, "events/delivery");
  journal.add(endMs, "events", {
    probe: "events",
    keys: 2,
    published: events.flatMap(({ n, sentMs, ackedMs }) => [n, sentMs + faultAtMs, ackedMs - sentMs]),
    arrived: events.toSorted((a, b) => a.cameMs - b.cameMs).flatMap(({ n, cameMs }) => [n, cameMs + faultAtMs]),
    ended: { readUntil: endMs + faultAtMs, lostMs: 30_000 },
  });
  return judge(journal.end(1_000, endMs).entries).slos[0]!;
}

describe("the longest outage of events", () => {
  it("counts from when they should have arrived, and not from when they were overdue", () => {
    const { verdict, measured } = judged({ atMs: 1_000, forMs: 18_300, overdueMs: 8_000 });
    assert.equal(verdict, "broken");
    assert.match(measured, /^18\.3\d* s /);
  });

  it("holds the time for which none arrived, whatever may be late", () => {
    const times = {
      atMs: fc.integer({ min: 500, max: 5_000 }),
      forMs: fc.integer({ min: 1_000, max: 25_000 }),
      overdueMs: fc.integer({ min: 500, max: 20_000 }),
    };
    fc.assert(
      fc.property(fc.record(times), (one) => {
        const { verdict, times: [longest] = [], measured } = judged(one);
        // The last of what waited comes a little after the first.
        assert.ok(
          longest!.length.min <= 1.001 * one.forMs && longest!.length.max >= one.forMs - everyMs,
          `${measured}, and it was ${one.forMs} ms`,
        );
        if (one.forMs > limitMs + everyMs) assert.notEqual(verdict, "held", measured);
      }),
      { numRuns: 60 },
    );
  });
});
