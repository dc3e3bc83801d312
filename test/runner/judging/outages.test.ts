import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { Observation } from "../../../runner/judging/observations.ts";
import { findOutages } from "../../../runner/judging/outages.ts";
import { probeSimulated, type OutageKind, type SimulatedRun, type TrueOutage } from "../simulated-service.ts";

const kinds: OutageKind[] = ["refuse", "error", "hang", "hold"];

const runs: fc.Arbitrary<SimulatedRun> = fc
  .record({
    everyMs: fc.constantFrom(5, 20, 100),
    legMs: fc.double({ min: 0.05, max: 3, noNaN: true }),
    parts: fc.array(
      fc.record({
        kind: fc.constantFrom(...kinds),
        before: fc.double({ min: 0, max: 500, noNaN: true }),
        intervals: fc.double({ min: 0.1, max: 40, noNaN: true }),
      }),
      { maxLength: 6 },
    ),
    stalls: fc.array(
      fc.record({
        at: fc.double({ min: 0, max: 1, noNaN: true }),
        length: fc.double({ min: 0.5, max: 150, noNaN: true }),
      }),
      { maxLength: 4 },
    ),
    seed: fc.nat(),
  })
  .map(({ everyMs, legMs, parts, stalls, seed }) => {
    const calmMs = 12 * everyMs + 400;
    const outages: TrueOutage[] = [];
    let at = 30 * everyMs;
    for (const part of parts) {
      const from = at + part.before;
      const to = from + part.intervals * everyMs;
      outages.push({ from, to, kind: part.kind });
      at = to + calmMs;
    }
    const endMs = at + calmMs;
    const stalledSpans = stalls
      .map(({ at, length }) => ({ from: at * endMs, to: at * endMs + length }))
      .sort((a, b) => a.from - b.from)
      // The usual latency has to be known first, and a late check only shows in the next one.
      .filter((one) => one.from > 30 * everyMs && one.to < endMs - 300)
      .filter((one, index, all) => index === 0 || one.from > all[index - 1]!.to + 200);
    return { everyMs, legMs, outages, stalledSpans, endMs, seed, timeoutMs: 1_000 };
  });

function find(run: SimulatedRun) {
  return findOutages(probeSimulated(run), run.everyMs);
}

const holds = (property: fc.Property<[SimulatedRun]>) => fc.assert(property, { numRuns: 60 });

describe("outages of a service whose true outages are known", () => {
  it("always lie within their error bars, and none is invented", async () => {
    await holds(
      fc.property(runs, (run) => {
        for (const found of find(run).outages) {
          const truth = run.outages.find(({ from, to }) => from < found.end!.max && to > found.start.min);
          // A stall that barely delayed a check looks the same as a slow answer.
          const unnoticed = run.stalledSpans.some(
            ({ from, to }) => to - from < run.everyMs + 3 && from < found.end!.max && to > found.start.min,
          );
          if (!truth && unnoticed && found.length.min === 0) continue;
          assert.ok(truth, `invented: ${JSON.stringify(found)}`);
          const bars = JSON.stringify({ truth, found });
          assert.ok(found.start.min <= truth.from && truth.from <= found.start.max, `start: ${bars}`);
          assert.ok(found.end!.min <= truth.to && truth.to <= found.end!.max, `end: ${bars}`);
          const length = truth.to - truth.from;
          assert.ok(found.length.min <= length && length <= found.length.max, `length: ${bars}`);
          assert.ok(found.length.min <= found.lengthMs && found.lengthMs <= found.length.max, `best: ${bars}`);
        }
      }),
    );
  });

  it("are all found when they are longer than two intervals", async () => {
    await holds(
      fc.property(runs, (run) => {
        const { outages, silences } = find(run);
        for (const truth of run.outages) {
          // Late answers alone are an outage only if they are ten milliseconds late.
          const least = truth.kind === "hold" ? Math.max(2 * run.everyMs, run.everyMs + 10) : 2 * run.everyMs;
          // Jitter in sending and answering can put two checks further apart.
          if (truth.to - truth.from <= Math.max(least * 1.05, least + Math.min(1, run.everyMs / 10) + 2 * run.legMs))
            continue;
          const seen = outages.filter(({ start, end }) => start.min <= truth.from && truth.to <= end!.max);
          // During a stall the harness may not have checked, but it knows about the gap.
          const blind = run.stalledSpans.some(({ from, to }) => from < truth.to + 100 && to > truth.from - 100);
          const silent = silences.some(({ from, to }) => from <= truth.from && truth.to <= to);
          assert.ok(seen.length === 1 || (blind && silent), JSON.stringify({ truth, outages }));
        }
      }),
    );
  });

  it("are measured to within an interval and a half", async () => {
    await holds(
      fc.property(runs, (run) => {
        for (const found of find({ ...run, stalledSpans: [] }).outages) {
          const truth = run.outages.find(({ from, to }) => from < found.end!.max && to > found.start.min)!;
          const error = Math.abs(found.lengthMs - (truth.to - truth.from));
          assert.ok(error <= 1.5 * run.everyMs + 4 * run.legMs, JSON.stringify({ error, truth, found }));
        }
      }),
    );
  });
});

const clientsWithFailover: fc.Arbitrary<SimulatedRun> = fc
  .record({
    everyMs: fc.constantFrom(10, 20, 50),
    legMs: fc.double({ min: 0.05, max: 2, noNaN: true }),
    members: fc.constantFrom(3, 5, 9),
    share: fc.double({ min: 0, max: 1, noNaN: true }),
    // The machines are cut off first. The rest lose their leader a little later, and may elect another before those are
    // back.
    laterMs: fc.double({ min: 0, max: 300, noNaN: true }),
    lengthMs: fc.double({ min: 5, max: 900, noNaN: true }),
    afterMs: fc.double({ min: 0, max: 2_000, noNaN: true }),
    stall: fc.record({
      at: fc.double({ min: 0, max: 1, noNaN: true }),
      length: fc.double({ min: 0.5, max: 150, noNaN: true }),
    }),
    seed: fc.nat(),
  })
  .map(({ everyMs, legMs, members, share, laterMs, lengthMs, afterMs, stall, seed }) => {
    const from = 60 * everyMs;
    const outage: TrueOutage = { from: from + laterMs, to: from + laterMs + lengthMs, kind: "hold" };
    const cutOff = { members: Math.round(share * Math.floor((members - 1) / 2)), from, to: outage.to + afterMs };
    const endMs = cutOff.to + 2_000;
    const stalledMs = 30 * everyMs + stall.at * (endMs - 30 * everyMs - 300);
    return {
      everyMs,
      legMs,
      outages: [outage],
      stalledSpans: [{ from: stalledMs, to: stalledMs + stall.length }],
      endMs,
      seed,
      timeoutMs: 1_000,
      failover: { members, hedgeMs: 200, cutOff },
    };
  });

describe("an outage seen by a client with failover, with some members cut off", () => {
  const findWith = (run: SimulatedRun) =>
    findOutages(probeSimulated(run), run.everyMs, { mostSilent: Math.floor((run.failover!.members - 1) / 2) }).outages;

  it("begins and ends within its error bars, though checks waited for silent members around it", async () => {
    await fc.assert(
      fc.property(clientsWithFailover, (run) => {
        const [truth] = run.outages;
        for (const found of findWith(run)) {
          const bars = JSON.stringify({ truth, found });
          const isIt = truth!.from < found.end!.max && truth!.to > found.start.min;
          if (!isIt) {
            assert.equal(found.length.min, 0, `invented: ${bars}`);
            continue;
          }
          assert.ok(found.start.min <= truth!.from && truth!.from <= found.start.max, `start: ${bars}`);
          assert.ok(found.end!.min <= truth!.to && truth!.to <= found.end!.max, `end: ${bars}`);
        }
      }),
      { numRuns: 300 },
    );
  });

  it("is found if it is longer than a round of all members, and never invented", async () => {
    await fc.assert(
      fc.property(clientsWithFailover, (sample) => {
        const run = { ...sample, stalledSpans: [] };
        const [truth] = run.outages;
        if (truth!.to - truth!.from > (run.failover!.members + 1) * run.everyMs + 20) {
          assert.equal(
            findWith(run).filter(({ start, end }) => start.min <= truth!.from && truth!.to <= end!.max).length,
            1,
          );
        }
        assert.deepEqual(findWith({ ...run, outages: [] }), []);
      }),
      { numRuns: 200 },
    );
  });
});

type Row = [start: number, end: number, value: "g" | "b" | "u", why?: string];
const values = { g: "good", b: "bad", u: "unknown" } as const;

function table(...rows: Row[]): Observation[] {
  return rows.map(([start, end, letter, why = letter === "b" ? "refused" : ""]) => ({
    start,
    end,
    value: values[letter],
    why,
  }));
}

/** Good answers after 1 ms, every 20 ms. */
function steady(from: number, to: number): Row[] {
  const rows: Row[] = [];
  for (let start = from; start < to; start += 20) rows.push([start, start + 1, "g"]);
  return rows;
}

function refused(from: number, to: number): Row[] {
  return steady(from, to).map(([start, end]) => [start, end, "b"]);
}

const find20 = (observations: Observation[]) => findOutages(observations, 20).outages;

describe("an outage", () => {
  it("lasts from the last good answer to the next, each end with an error bar of one interval", () => {
    const [outage, ...others] = find20(table(...steady(0, 1_000), ...refused(1_000, 2_000), ...steady(2_000, 3_000)));
    assert.deepEqual(others, []);
    assert.deepEqual(outage, {
      start: { min: 980, max: 1_001 },
      end: { min: 1_980, max: 2_001 },
      length: { min: 979, max: 1_021 },
      lengthMs: 1_000,
      why: "refused",
    });
  });

  it("is not one bad answer between good ones", () => {
    assert.deepEqual(find20(table(...steady(0, 500), [500, 501, "b"], ...steady(520, 900))), []);
  });

  it("is two bad answers in a row", () => {
    const [outage] = find20(table(...steady(0, 500), ...refused(500, 540), ...steady(540, 900)));
    assert.equal(outage?.lengthMs, 40);
  });

  it("is not shortened by a check that waited it out", () => {
    const waited: Row[] = steady(500, 900).map(([start]) => [start, 905, "g"]);
    const [outage, ...others] = find20(table(...steady(0, 500), ...waited, ...steady(920, 1_500)));
    assert.deepEqual(others, []);
    assert.ok(outage);
    assert.equal(outage.end?.max, 905);
    assert.ok(outage.start.min === 480 && outage.start.max < 510);
    assert.equal(outage.why, "answered late");
  });

  it("is ended by any good answer, even a lone one", () => {
    const observations = table(
      ...steady(0, 500),
      ...refused(500, 700),
      [700, 701, "g"],
      ...refused(720, 900),
      ...steady(900, 1_500),
    );
    assert.deepEqual(
      find20(observations).map((outage) => Math.round(outage.lengthMs)),
      [200, 180],
    );
  });

  it("is not a period without checks", () => {
    const observations = table(...steady(0, 500), ...steady(2_000, 2_500));
    assert.deepEqual(find20(observations), []);
    const { silences } = findOutages(observations, 20);
    assert.equal(silences.length, 1);
    assert.equal(silences[0]?.to, 2_001);
  });

  it("is not a period of unknown answers", () => {
    const unknown: Row[] = steady(500, 900).map(([start, end]) => [start, end, "u", "no answer from the API"]);
    assert.deepEqual(find20(table(...steady(0, 500), ...unknown, ...steady(900, 1_000))), []);
  });

  it("is not an answer that lay unread during a stall", () => {
    const observations = table(...steady(0, 500), [500, 900, "g"], ...steady(900, 1_500));
    assert.deepEqual(find20(observations), []);
  });

  it("has no end if it outlasted the run", () => {
    const [outage] = find20(table(...steady(0, 500), ...refused(500, 900)));
    assert.ok(outage);
    assert.equal(outage.end, null);
    assert.deepEqual(outage.length, { min: 379, max: Number.POSITIVE_INFINITY });
  });

  it("may have begun before the first check", () => {
    const [outage] = find20(table(...refused(0, 400), ...steady(400, 900)));
    assert.deepEqual(outage?.start, { min: 0, max: 1 });
    assert.deepEqual(outage?.end, { min: 380, max: 401 });
  });

  it("is not found in no observations, or only good ones", () => {
    assert.deepEqual(find20([]), []);
    assert.deepEqual(find20(table(...steady(0, 3_000))), []);
  });

  it("is not caused by answers that usually take longer than the interval", () => {
    const slow: Row[] = steady(0, 3_000).map(([start], index) => [start, start + 50 + (index % 7), "g"]);
    assert.deepEqual(find20(table(...slow)), []);
  });

  it("reports its most frequent reason", () => {
    const rows = refused(500, 900).map(([start, end], index): Row => [
      start,
      end,
      "b",
      index < 5 ? "reset" : "refused",
    ]);
    assert.equal(find20(table(...steady(0, 500), ...rows, ...steady(900, 1_000)))[0]?.why, "refused");
  });
});

describe("an outage that was noticed late", () => {
  it("began when the failed check was sent, whatever was answered before the failure was noticed", () => {
    const answer = (start: number, value: "good" | "bad"): Observation => ({
      start,
      end: start,
      value,
      why: value === "bad" ? "2 of 3 ready" : "",
    });
    const observations = Array.from({ length: 40 }, (_, index) =>
      answer(index * 500, index >= 14 && index < 28 ? "bad" : "good"),
    );
    const told = new Map([
      [7_000, { sinceMs: 2_600, surelyMs: 2_000 }],
      [14_000, { sinceMs: 900 }],
    ]);
    const [outage] = findOutages(observations, 500, { indirect: true, told }).outages;
    assert.deepEqual(
      [outage!.start, outage!.end],
      [
        { min: 4_400, max: 5_000 },
        { min: 13_100, max: 14_000 },
      ],
    );
    assert.equal(outage!.lengthMs, 13_550 - 4_700);
  });
});

describe("an outage that begins while earlier checks are still waiting", () => {
  it("may have begun when the first check that failed was sent", () => {
    const check = (start: number, end: number, value: "good" | "bad") => ({ start, end, value, why: "" });
    const starts = (from: number, to: number) => Array.from({ length: (to - from) / 20 }, (_, n) => from + n * 20);
    const { outages } = findOutages(
      [
        ...starts(0, 2_000).map((start) => check(start, start + 5, "good")),
        ...starts(2_000, 2_100).map((start) => check(start, 2_900, "good")),
        ...starts(2_100, 3_000).map((start) => check(start, start + 1_000, "bad")),
        ...starts(3_000, 5_000).map((start) => check(start, Math.max(3_900, start + 5), "good")),
      ],
      20,
    );
    // A check sent at 2,100 got no answer until 3,900.
    assert.equal(outages.at(-1)!.length.max, 1_800);
  });
});

describe("an outage that ends with a backlog", () => {
  it("may have ended well before the first answer, where some answers were slow before", () => {
    const good = (start: number, end: number) => ({ start, end, value: "good" as const, why: "" });
    const before = Array.from({ length: 100 }, (_, n) => good(n * 20, n * 20 + (n === 50 ? 18 : 3)));
    // Back at 2,970, the service takes 30 ms for the writes that it has kept waiting.
    const waiting = Array.from({ length: 50 }, (_, n) => good(2_000 + n * 20, 3_000));
    const told = new Map([[2_000, { lookedMs: 995 }]]);
    const [outage] = findOutages([...before, ...waiting], 20, { told }).outages;
    assert.ok(outage!.end!.min <= 2_970, JSON.stringify(outage));
  });
});
