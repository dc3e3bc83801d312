import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { RawObservation } from "../../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../../runner/judging/judged-run.ts";
import { judge } from "../../../judged.ts";
import { answers, drill, faultAtMs, instance, JournalBuilder } from "../../journal-builder.ts";

type Part = readonly [lengthMs: number, letter: "g" | "b" | "u" | "-"];

/** The answers of `writes` (every 20 ms) from the first fault on; a dash means no check. */
function rowsOf(parts: readonly Part[]): { rows: RawObservation[]; endMs: number } {
  const rows: RawObservation[] = [];
  let atMs = 0;
  for (const [lengthMs, letter] of parts) {
    if (letter !== "-") rows.push(...answers(atMs, atMs + lengthMs, letter));
    atMs += lengthMs;
  }
  return { rows, endMs: atMs };
}

const timedOut = "the recovery timeout was over";

/** Judges SLOs on `writes`, which has to be good for 1 s to count as back; each fault takes 8 ms. */
function judged(
  parts: readonly Part[],
  slos: readonly Record<string, unknown>[],
  faults: readonly (readonly [atMs: number, id: string])[] = [[0, "zone"]],
): readonly JudgedSlo[] {
  const named = slos.map((slo, index) => ({ name: `SLO ${index}`, probe: "writes", ...slo }));
  const { rows, endMs } = rowsOf(parts);
  const journal = new JournalBuilder(drill({ slos: named, recovery: { timeout: "10m", stableFor: "1s" } }));
  for (const [atMs, id] of faults) journal.fault(atMs, id);
  journal.observe("writes", [...answers(-5_800, 0), ...rows]);
  return judge(journal.end(faults.at(-1)![0] + 10, endMs, "finished", timedOut).entries).slos;
}

describe("a recovery", () => {
  it("has to last: good for a while during the fault and bad at the end is not back", () => {
    const [slo] = judged(
      [
        [1_000, "b"],
        [8_000, "g"],
        [21_000, "b"],
      ],
      [{ recoversWithin: "20s" }],
    );
    assert.equal(slo!.verdict, "broken");
    assert.equal(slo!.measured, "not recovered after 30 s");
    assert.match(
      slo!.reason,
      /^still bad \(connection refused\) when the run ended; it was good from 1 s to 9 s, but that didn't last$/,
    );
  });

  it("counts when good answers lasted exactly long enough, despite rounding", () => {
    const slos = [{ name: "writes are back", probe: "writes", recoversWithin: "20s" }];
    const journal = new JournalBuilder(drill({ slos, recovery: { timeout: "10m", stableFor: "1s" } })).fault(
      84.255,
      "zone",
    );
    // From the first good answer to the last is 1 s, and slightly less in floating point.
    journal.observe("writes", [...answers(-5_800, 80), ...answers(90, 1_190, "b"), ...answers(1_191.265, 2_191.266)]);
    const [slo] = judge(journal.end(95, 2_194).entries).slos;
    assert.equal(slo!.verdict, "held", slo!.reason);
  });

  it("begins with the first good answer to arrive, even if an earlier check is answered later", () => {
    const slos = [{ name: "writes are back", probe: "writes", recoversWithin: "20s" }];
    const journal = new JournalBuilder(drill({ slos, recovery: { timeout: "10m", stableFor: "1s" } })).fault(0, "zone");
    journal.observe("writes", [
      ...answers(-5_800, 0),
      ...answers(10, 1_000, "u"),
      [1_010, 1_300, "g"],
      ...answers(1_030, 2_050),
    ]);
    const [slo] = judge(journal.end(10, 2_052).entries).slos;
    assert.equal(slo!.verdict, "held", slo!.reason);
  });

  it("may precede the last bad answer, if the source reports changes late", () => {
    const slos = [{ name: "writes are back", probe: "writes", recoversWithin: "600ms" }];
    const journal = new JournalBuilder(drill({ slos, recovery: { timeout: "10m", stableFor: "1s" } })).fault(0, "zone");
    journal.observe(
      "writes",
      [
        ...answers(-5_800, 0),
        ...answers(10, 900, "b"),
        [1_000, 1_000, "g", "", { sinceMs: 500 }],
        ...answers(1_010, 2_050),
      ],
      "writes",
      true,
    );
    const [slo] = judge(journal.end(10, 2_052).entries).slos;
    assert.deepEqual([slo!.verdict, slo!.measured], ["inconclusive", "746 ms ± 254 ms"]);
  });

  it("counts to the last return if there was a second outage", () => {
    const parts: Part[] = [
      [1_000, "b"],
      [8_000, "g"],
      [500, "b"],
      [5_000, "g"],
    ];
    const [five, ten] = judged(parts, [{ recoversWithin: "5s" }, { recoversWithin: "10s" }]);
    assert.equal(five!.verdict, "broken");
    assert.equal(ten!.verdict, "held");
    assert.equal(ten!.measured, "9.49 s ± 0.02 s");
    assert.match(ten!.reason, /it was good from 1 s to 9 s, but that didn't last$/);
  });

  it("is reset by several bad answers, but not by a single one", () => {
    const single: Part[] = [
      [1_000, "b"],
      [8_000, "g"],
      [20, "b"],
      [5_000, "g"],
    ];
    assert.equal(judged(single, [{ recoversWithin: "5s" }])[0]!.measured, "987 ms ± 15 ms");
    const often: Part[] = [
      [1_000, "b"],
      [8_000, "g"],
      [20, "b"],
      [500, "g"],
      [20, "b"],
      [5_000, "g"],
    ];
    assert.equal(judged(often, [{ recoversWithin: "5s" }])[0]!.verdict, "broken");
    const atTheEnd: Part[] = [
      [1_000, "b"],
      [8_000, "g"],
      [20, "b"],
    ];
    assert.equal(judged(atTheEnd, [{ recoversWithin: "5s" }])[0]!.verdict, "inconclusive");
  });

  it("is broken if missing at the end of a run that waited exactly the limit", () => {
    const [slo] = judged([[20_010, "b"]], [{ recoversWithin: "20s" }]);
    assert.equal(slo!.verdict, "broken");
    assert.equal(slo!.measured, "not recovered after 20.01 s");
  });

  it("may have been later if there is a gap, as the service may have been down again", () => {
    const [slo] = judged(
      [
        [1_000, "b"],
        [3_000, "g"],
        [4_000, "-"],
        [5_000, "g"],
      ],
      [{ recoversWithin: "5s" }],
    );
    assert.equal(slo!.verdict, "inconclusive");
    assert.ok(slo!.times![0]!.length.min < 1_000 && slo!.times![0]!.length.max > 7_990);
    const [open] = judged(
      [
        [1_000, "b"],
        [3_000, "g"],
        [4_000, "-"],
      ],
      [{ recoversWithin: "5s" }],
    );
    assert.equal(open!.verdict, "inconclusive");
  });
});

describe("an indirect probe", () => {
  it("doesn't go bad because the API was slow for a while", () => {
    const late = answers(8_000, 9_600).map(([start]): RawObservation => [start, 9_610, "g"]);
    const rows = [...answers(-5_800, 8_000), ...late, ...answers(9_620, 15_000)];
    const measuredBy = (indirect: boolean): string => {
      const journal = new JournalBuilder(drill({ slos: [{ name: "back", probe: "writes", recoversWithin: "5s" }] }))
        .fault(0, "zone")
        .observe("writes", rows);
      for (const entry of journal.entries) if (indirect && entry.type === "observations") entry.indirect = true;
      return judge(journal.end(1_000, 15_000).entries).slos[0]!.measured;
    };
    assert.equal(measuredBy(true), "never went bad");
    assert.equal(measuredBy(false), "9.58 s ± 0.03 s");
  });
});

describe("a check in flight when the fault began", () => {
  it("shows the fault if it came back bad, though all later ones were good", () => {
    const rows: RawObservation[] = [...answers(-5_800, -100), [-90, 120, "b", "web: 2 of 3"], ...answers(200, 6_000)];
    const journal = new JournalBuilder(drill({ slos: [{ name: "back", probe: "writes", recoversWithin: "5s" }] }))
      .fault(0, "zone")
      .observe("writes", rows);
    const [slo] = judge(journal.end(1_000, 6_000).entries).slos;
    assert.deepEqual([slo!.verdict, slo!.measured], ["held", "at most 202 ms"]);
  });
});

describe("a recovery from one of several faults", () => {
  const faults = [
    [0, "zone"],
    [10_000, "extra"],
  ] as const;
  const parts: Part[] = [
    [1_000, "b"],
    [9_000, "g"],
    [4_000, "b"],
    [5_000, "g"],
  ];

  it("gets the same time after each, and the worst counts", () => {
    const [three, five] = judged(parts, [{ recoversWithin: "3s" }, { recoversWithin: "5s" }], faults);
    assert.equal(three!.verdict, "broken");
    assert.match(three!.reason, /^the worst of 2 was extra: /);
    assert.equal(five!.verdict, "held");
    assert.equal(five!.measured, "3.99 s ± 0.02 s");
  });

  it("lasts until the next fault, despite one unknown answer before it", () => {
    const unknown: Part[] = [
      [1_000, "b"],
      [8_900, "g"],
      [4_100, "u"],
      [5_000, "g"],
    ];
    const [held] = judged(
      unknown,
      [{ recoversWithin: "5s" }],
      [
        [0, "zone"],
        [9_920, "extra"],
      ],
    );
    assert.deepEqual([held!.verdict, held!.measured], ["held", "at most 4.09 s"]);
    assert.equal(
      judged(
        unknown,
        [{ recoversWithin: "5s" }],
        [
          [0, "zone"],
          [9_980, "extra"],
        ],
      )[0]!.verdict,
      "inconclusive",
      "four answers before it are no single one",
    );
  });

  it("applies to the fault that it names, or to those that no other SLO names", () => {
    const [zone, extra] = judged(parts, [{ recoversWithin: "3s" }, { recoversWithin: "5s", from: "extra" }], faults);
    assert.deepEqual([zone!.verdict, zone!.measured], ["held", "987 ms ± 15 ms"]);
    assert.deepEqual([extra!.verdict, extra!.measured], ["held", "3.99 s ± 0.02 s"]);
  });

  it("is missing when the run ends bad, whichever fault caused that", () => {
    const [named, open] = judged(
      [
        [1_000, "b"],
        [9_000, "g"],
        [20_000, "b"],
      ],
      [
        { recoversWithin: "5s", from: "zone" },
        { recoversWithin: "20s", from: "extra" },
      ],
      faults,
    );
    assert.equal(named!.verdict, "broken");
    assert.equal(named!.reason, "the worst of 2 was extra: still bad (connection refused) when the run ended");
    assert.equal(open!.verdict, "inconclusive");
  });

  it("is required after each step of a rolling fault, even if the SLO names none", () => {
    const [slo] = judged(
      parts,
      [{ recoversWithin: "3s" }],
      [
        [0, "each/peer-1"],
        [10_000, "each/peer-2"],
      ],
    );
    assert.equal(slo!.verdict, "broken");
    assert.match(slo!.reason, /^the worst of 2 was each\/peer-2: /);
  });
});

describe("a recovery from a fault that hits its targets one by one", () => {
  const pods = [1, 2, 3].map((index) => ({ ...instance(index), kind: "pod" as const, name: `web-${index}` }));
  const judgedWith = (hits: Readonly<Record<string, readonly [number, number]>>, recoversWithin: string): JudgedSlo => {
    const { rows, endMs } = rowsOf([
      [4_000, "g"],
      [900, "b"],
      [4_100, "g"],
      [1_900, "b"],
      [4_000, "g"],
    ]);
    const journal = new JournalBuilder(
      drill({
        slos: [{ name: "web is back", probe: "writes", recoversWithin }],
        recovery: { timeout: "10m", stableFor: "1s" },
      }),
    );
    journal.intent(0, "drain", {
      kind: "node-drain",
      says: "",
      targets: pods,
    });
    const onRunClock = Object.fromEntries(
      Object.entries(hits).map(([id, [from, to]]) => [id, [from + faultAtMs, to + faultAtMs] as const]),
    );
    journal
      .add(9_100, "fault.injected", { fault: "drain", hits: onRunClock })
      .observe("writes", [...answers(-5_800, 0), ...rows]);
    return judge(journal.end(9_200, endMs).entries).slos[0]!;
  };

  it("counts from when each was struck, and the worst counts", () => {
    const hits = {
      [pods[0]!.id]: [3_990, 3_995],
      [pods[1]!.id]: [8_990, 8_992],
      [pods[2]!.id]: [8_993, 8_996],
    } as const;
    const held = judgedWith(hits, "3s");
    assert.deepEqual([held.verdict, held.measured], ["held", "1.9 s ± 0.02 s"]);
    assert.equal(held.reason, "the worst of 2 was drain, when it hit web-2, web-3: recovered, and stayed good for 1 s");
    assert.equal(judgedWith(hits, "1s").verdict, "broken");
  });

  it("counts from the whole injection if the journal has no strikes", () => {
    assert.equal(judgedWith({}, "3s").verdict, "inconclusive");
  });
});

describe("the error bar of a recovery", () => {
  const letters = fc.constantFrom("g" as const, "b" as const, "u" as const, "-" as const);
  const someParts = fc.array(
    fc.tuple(
      fc.integer({ min: 3, max: 150 }).map((questions) => questions * 20),
      letters,
    ),
    { minLength: 1, maxLength: 8 },
  );
  /** The longest tolerated gap. */
  const toleratedMs = 1_000;

  it("contains the last return, whatever happened in the gaps", async () => {
    await fc.assert(
      fc.property(someParts, fc.boolean(), (some, isHiddenGood) => {
        const parts: Part[] = [[500, "b"], ...some];
        const [slo] = judged(parts, [{ recoversWithin: "1m" }]);
        const last = parts.findLastIndex(
          ([lengthMs, letter]) => letter === "b" || (letter !== "g" && !isHiddenGood && lengthMs > toleratedMs + 20),
        );
        const backMs =
          last === parts.length - 1
            ? Infinity
            : parts.slice(0, last + 1).reduce((sum, [lengthMs]) => sum + lengthMs, 0);
        const { length } = slo!.times![0]!;
        assert.ok(length.min <= backMs && backMs <= length.max, JSON.stringify({ parts, backMs, length }));
      }),
      { numRuns: 300 },
    );
  });
});
