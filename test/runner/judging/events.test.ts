import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { Target } from "../../../runner/core/shapes.ts";
import type { RawObservation } from "../../../runner/journal/entries.ts";
import type { JudgedSlo } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, JournalBuilder } from "../journal-builder.ts";

const keys = 2;
const everyMs = 100;
const endMs = 20_000;

/** What happens to the n-th event, sent `n * everyMs` after the fault. */
interface Fate {
  /** Null: never acknowledged. */
  readonly ackedAfterMs?: number | null;
  /** The delay of each delivery. */
  readonly cameAfterMs?: readonly number[];
}

const slos = {
  lossless: { lossless: true },
  duplicates: { duplicates: 0 },
  ordered: { ordered: true },
  latency: { latency: { max: "200ms" } },
};

/** The verdicts on a hundred events. All but those in `odd` are read back after 5 ms. */
function judged(
  odd: Readonly<Record<number, Fate>>,
  {
    ended = true,
    blind = false,
    fromMs = 0,
    inHand,
    readBack,
    targets,
    lossless = slos.lossless,
  }: {
    ended?: boolean;
    blind?: boolean;
    fromMs?: number;
    inHand?: number;
    readBack?: { found: number[]; error?: string };
    targets?: readonly Target[];
    lossless?: object;
  } = {},
): Record<keyof typeof slos, JudgedSlo> {
  const published: number[] = [];
  const arrived: (readonly [n: number, atMs: number])[] = [];
  for (let n = 0; n < 100; n += 1) {
    const { ackedAfterMs = 2, cameAfterMs = [5] } = odd[n] ?? {};
    const sentMs = faultAtMs + fromMs + n * everyMs;
    published.push(n, sentMs, ackedAfterMs ?? -1);
    arrived.push(...cameAfterMs.map((after) => [n, sentMs + after] as const));
  }
  const journal = new JournalBuilder(
    drill({
      probes: { events: { kind: "events", every: "100ms", timeout: "2s" } },
      slos: Object.entries({ ...slos, lossless }).map(([name, slo]) => ({ name, probe: "events", ...slo })),
    }),
  );
  journal.fault(0, "zone", targets).observe("events", answers(-5_000, endMs));
  if (blind) journal.blind(4_900, 5_500);
  const inOrder = arrived.toSorted((a, b) => a[1] - b[1]).flat();
  journal.add(endMs - 10, "events", {
    probe: "events",
    keys,
    published,
    arrived: inOrder,
    ...(ended
      ? {
          ended: {
            readUntil: faultAtMs + endMs,
            lostMs: 5_000,
            ...(readBack && { readBack }),
            ...(inHand === undefined ? {} : { inHand }),
          },
        }
      : {}),
  });
  const run = judge(journal.end(1_000, endMs).entries);
  return Object.fromEntries(run.slos.map((slo) => [slo.name, slo])) as Record<keyof typeof slos, JudgedSlo>;
}

function verdicts(...given: Parameters<typeof judged>): string {
  return Object.values(judged(...given))
    .map(({ name, verdict }) => `${name} ${verdict}`)
    .join(", ");
}

const allHeld = "lossless held, duplicates held, ordered held, latency held";

describe("SLOs about events", () => {
  const neverCame = { 50: { cameAfterMs: [] } };
  for (const [what, odd, options, verdict, code] of [
    ["all are there", {}, { found: [0, 100] }, "held", "arrived"],
    ["some from the baseline are gone", {}, { found: [5, 100] }, "broken", "write"],
    ["only the live reader missed one", neverCame, { found: [0, 100] }, "held", "arrived"],
    ["one never came", neverCame, { found: [0, 50, 51, 100] }, "broken", "event"],
    ["a consumer may still hold one", neverCame, { found: [0, 50, 51, 100], inHand: 1 }, "inconclusive", "still-due"],
    ["one is gone that consumers had passed on", {}, { found: [0, 50, 51, 100], inHand: 1 }, "broken", "write"],
    ["only the newest are absent", {}, { found: [0, 90] }, "inconclusive", "still-due"],
    ["some couldn't be read", {}, { found: [5, 100], error: "offline" }, "inconclusive", "not-read-back"],
    ["none could be read", {}, { found: [], error: "offline" }, "inconclusive", "not-read-back"],
    ["none could be read, and one never came", neverCame, { found: [], error: "offline" }, "broken", "event"],
  ] as [string, Record<number, Fate>, { found: number[]; error?: string; inHand?: number }, string, string][]) {
    it(`call lossless ${verdict} if at the end ${what}`, () => {
      const { inHand = 0, ...readBack } = options;
      const { lossless } = judged(odd, { fromMs: -2_000, inHand, readBack });
      assert.deepEqual([lossless.verdict, lossless.basis?.code], [verdict, code]);
    });
  }

  it("limit the time whose events are lost", () => {
    const gone = Object.fromEntries(Array.from({ length: 20 }, (_, n) => [10 + n, { cameAfterMs: [] }]));
    const found = ["1s", "2s", "3s"].map((rpo) => judged(gone, { lossless: { rpo } }).lossless);
    assert.deepEqual(
      found.map(({ verdict }) => verdict),
      ["broken", "inconclusive", "held"],
    );
    assert.equal(found[0]!.measured, "2 s ± 0.11 s");
  });

  it("hold when every event arrived once, in order and in time, and give the count", () => {
    const found = judged({});
    assert.equal(verdicts({}), allHeld);
    assert.deepEqual(
      Object.values(found).map(({ measured }) => measured),
      ["none of 100 events was lost", "0 duplicates among 100 events", "0 of 98 events out of order", "max 5 ms"],
    );
  });

  for (const [what, odd, says] of [
    [
      "one was acknowledged and never came",
      { 50: { cameAfterMs: [] } },
      "lossless broken, duplicates held, ordered held, latency broken",
    ],
    [
      "one came twice",
      { 50: { cameAfterMs: [5, 900] } },
      "lossless held, duplicates broken, ordered held, latency held",
    ],
    [
      "one came after a later one of its key",
      { 50: { cameAfterMs: [250] } },
      "lossless held, duplicates held, ordered broken, latency broken",
    ],
    ["one came after a later one of another key", { 50: { cameAfterMs: [150] } }, allHeld],
    [
      "one overtook another that was still being published",
      { 50: { ackedAfterMs: 300, cameAfterMs: [250] } },
      "lossless held, duplicates held, ordered held, latency broken",
    ],
    ["one was refused and did not come", { 50: { ackedAfterMs: null, cameAfterMs: [] } }, allHeld],
    ["one was stored though its acknowledgement was lost", { 50: { ackedAfterMs: null } }, allHeld],
    [
      "the last of a key has not come",
      { 98: { cameAfterMs: [] } },
      "lossless inconclusive, duplicates inconclusive, ordered inconclusive, latency broken",
    ],
  ] as const) {
    it(`${what}: ${says}`, () => assert.equal(verdicts(odd), says));
  }

  it("name the first lost event", () => {
    const { lossless } = judged({ 50: { cameAfterMs: [] }, 70: { cameAfterMs: [] } });
    assert.equal(lossless.measured, "2 of 100 events lost");
    assert.equal(
      lossless.reason,
      "event 50, sent 5 s after the fault, was acknowledged and never arrived, though later ones did",
    );
  });

  it("say when the first event in flight at the fault was sent", () => {
    assert.match(
      judged({ 9: { cameAfterMs: [] } }, { fromMs: -1_000 }).lossless.reason,
      /^event 9, sent 100 ms before the fault, /,
    );
  });

  it("name the target that was hit while an event was in flight, or last before it", () => {
    const targets = ["ledger-1", "nats-2"].map((name): Target => ({
      kind: "pod",
      name,
      id: name,
      zone: "",
      roles: [],
      group: undefined,
      etcdMember: undefined,
    }));
    const odd = { 9: { cameAfterMs: [] } };
    assert.match(
      judged(odd, { fromMs: -1_000, targets: targets.slice(0, 1) }).lossless.reason,
      /though later ones did; ledger-1 was hit 100 ms after it was sent$/,
    );
    assert.match(judged(odd, { targets }).lossless.reason, /; ledger-1 and nats-2 were hit 900 ms before it was sent$/);
  });

  it("don't count an event as lost that a stuck consumer may still hold", () => {
    const odd = { 50: { cameAfterMs: [] }, 70: { cameAfterMs: [] } };
    const held = judged(odd, { inHand: 3 }).lossless;
    assert.deepEqual(
      [held.verdict, held.reason],
      ["inconclusive", "2 acknowledged events had not arrived when the run ended, and may still have come"],
    );
    assert.equal(judged(odd, { inHand: 1 }).lossless.verdict, "broken", "one of them nobody has");
  });

  it("are inconclusive when nothing was read back or acknowledged", () => {
    const all = (fate: Fate) => Object.fromEntries(Array.from({ length: 100 }, (_, n) => [n, fate]));
    const nothing = "lossless inconclusive, duplicates inconclusive, ordered inconclusive, latency inconclusive";
    assert.equal(verdicts(all({ cameAfterMs: [] })), nothing);
    assert.equal(verdicts(all({ ackedAfterMs: null })), nothing);
    assert.match(judged(all({ cameAfterMs: [] })).lossless.reason, /no event was read back/);
  });

  it("don't hold when reading was cut short and a missing event may have come later", () => {
    assert.match(
      verdicts({}, { ended: false }),
      /^lossless inconclusive, duplicates inconclusive, ordered inconclusive/,
    );
    assert.match(verdicts({ 50: { cameAfterMs: [] } }, { ended: false }), /^lossless inconclusive/);
  });

  it("count events in flight at the fault, and redeliveries after it", () => {
    const fromMs = -1_000;
    assert.equal(judged({}, { fromMs }).lossless.measured, "none of 90 events was lost");
    assert.match(verdicts({ 9: { cameAfterMs: [] } }, { fromMs }), /^lossless broken, duplicates held/);
    assert.match(verdicts({ 9: { cameAfterMs: [5, 900] } }, { fromMs }), /^lossless held, duplicates broken/);
    assert.equal(verdicts({ 0: { cameAfterMs: [5, 10] } }, { fromMs }), allHeld);
  });

  it("don't blame the log for firedrill's own stall", () => {
    assert.equal(judged({ 50: { cameAfterMs: [500] } }).latency.verdict, "broken");
    assert.equal(judged({ 50: { cameAfterMs: [500] } }, { blind: true }).latency.verdict, "inconclusive");
  });

  it("never hold when any event was lost or duplicated", async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.nat(99), { minLength: 1 }), fc.boolean(), (which, isLost) => {
        const found = judged(Object.fromEntries(which.map((n) => [n, { cameAfterMs: isLost ? [] : [5, 50] }])));
        assert.notEqual(found[isLost ? "lossless" : "duplicates"].verdict, "held");
      }),
      { numRuns: 30 },
    );
  });
});

describe("the longest outage of events", () => {
  const [everyMs, endMs, limitMs] = [50, 40_000, 14_000];

  /** All consumers stop for `forMs`, `atMs` after the fault; an event is overdue after `overdueMs`. */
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
    const delivery = answers(-5_000 + everyMs, endMs, "g", { everyMs: 100, latencyMs: 0 }).map(
      ([at]): RawObservation => {
        const isOverdue = events.some(({ ackedMs, cameMs }) => ackedMs < at - overdueMs && cameMs > at);
        return isOverdue ? [at, at, "b", "events are overdue"] : [at, at, "g"];
      },
    );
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

  it("counts from when they should have arrived, not from when they were overdue", () => {
    const { verdict, measured } = judged({ atMs: 1_000, forMs: 18_300, overdueMs: 8_000 });
    assert.equal(verdict, "broken");
    assert.match(measured, /^18\.3\d* s /);
  });

  it("covers the time without deliveries, whatever delay is allowed", async () => {
    const times = {
      atMs: fc.integer({ min: 500, max: 5_000 }),
      forMs: fc.integer({ min: 1_000, max: 25_000 }),
      overdueMs: fc.integer({ min: 500, max: 20_000 }),
    };
    await fc.assert(
      fc.property(fc.record(times), (one) => {
        const { verdict, times: [longest] = [], measured } = judged(one);
        // The last waiting event arrives slightly after the first.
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
