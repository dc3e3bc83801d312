import assert from "node:assert/strict";
import * as fc from "fast-check";
import html from "../../../reports/html.ts";
import json from "../../../reports/json.ts";
import junit from "../../../reports/junit.ts";
import markdown from "../../../reports/markdown.ts";
import openmetrics from "../../../reports/openmetrics.ts";
import text from "../../../reports/text.ts";
import { trialOf } from "../../../runner/campaigns/margin/trial.ts";
import { drillBaseline } from "../../../runner/history/baseline.ts";
import { summaryOf } from "../../../runner/history/summary.ts";
import { flawOf } from "../../../runner/journal/entries.ts";
import { reportSchema, type JudgedRun } from "../../../runner/judging/index.ts";
import { judge } from "../../judged.ts";
import { checked } from "../../reports/invariants.ts";
import { journalOfWrites, payments, type SampleOptions, type SampleWrite } from "./sample-writes.ts";
import { verdictText } from "../../verdict-text.ts";

const judged = (writes: readonly SampleWrite[], options?: SampleOptions): JudgedRun =>
  checked(judge(journalOfWrites(writes, options)));
const verdicts = ({ slos }: JudgedRun): string => slos.map(({ verdict }) => verdict).join(" ");
const between = (fromMs: number, toMs: number, change: Partial<SampleWrite> = { copies: 0 }): SampleWrite[] =>
  payments((ms) => ms > fromMs && ms < toMs && change);
const failed = { outcome: "unanswered", copies: 0 } as const;
const failover = payments((ms) => ms > 0 && ms < 22_000 && (ms < 7_400 ? { copies: 0 } : failed));
const allOpen = "inconclusive inconclusive inconclusive";

describe("lost and doubled writes", () => {
  it("tells a failover that lost payments as one would in the incident channel", () => {
    assert.match(
      verdictText(judged(failover, { outage: [7_400, 22_000], slos: [{ lossless: true }] }).verdict),
      /^Broken: 37 of 102 acknowledged payments were lost\..*sent between 100 ms and 7\.3 s after the fault.*the outage lasted 15 s/s,
    );
  });

  // The verdicts are those of lossless, duplicates: 0 and rpo: 5s.
  const cases: [name: string, writes: SampleWrite[], verdicts: string, says: string, options?: SampleOptions][] = [
    ["all are there once", payments(), "held held held", "none of 175 acknowledged payments was lost or booked twice"],
    ["a loss before the fault", between(-2_000, 0), "broken held held", "between 1.9 s and 100 ms before the fault"],
    [
      "a loss around the fault",
      between(-3_000, 3_000),
      "broken held broken",
      "between 2.9 s before and 2.9 s after the fault",
    ],
    ["a later loss", between(9_000, 11_000), "broken held held", "between 9.1 s and 11 s after the fault"],
    ["a single loss", between(0, 200), "broken held held", "was lost; it was sent 100 ms after the fault"],
    [
      "several losses",
      payments((ms) => ms % 10_000 === 100 && { copies: 0 }),
      "broken held held",
      "between 100 ms and 20 s after",
    ],
    [
      "one shard's loss",
      payments((ms) => ms < 9_000 && ms % 1_000 === 100 && { copies: 0 }),
      "broken held broken",
      "between 100 ms and 8.1 s after",
    ],
    ["a loss as long as the limit", between(0, 5_000), "broken held inconclusive", "and 4.9 s after"],
    [
      "a loss from the first write on",
      between(-9_000, -4_000),
      "broken held inconclusive",
      "between 4.9 s and 4.1 s before",
    ],
    ["an unanswered one is not there", between(0, 200, failed), "held held held", "none of 174"],
    ["an unanswered one is there", between(0, 200, { outcome: "unanswered" }), "held held held", "none of 174"],
    [
      "an unanswered one is there twice",
      between(0, 200, { ...failed, copies: 2 }),
      "held broken held",
      "1 duplicate payment was booked",
    ],
    [
      "an unanswered one can't be read",
      between(0, 200, { ...failed, copies: null }),
      "held inconclusive held",
      "1 payment was not read back",
    ],
    [
      "a refused one is there",
      between(0, 200, { outcome: "refused" }),
      "held held held",
      "1 refused payment was booked anyway",
    ],
    ["a lost one's id is given out again", between(0, 200, { id: "pay-150" }), "broken held held", "sent 100 ms after"],
    [
      "the last one is sent long after the recovery",
      between(29_800, 30_000, { sentMs: 50_000, endMs: 50_005 }),
      "held held held",
      "none of 175",
    ],
    ["a replica lags", between(28_000, 30_000), allOpen, "10 acknowledged payments were not found, but no later one"],
    ["nothing is found", between(-9_000, 30_000), allOpen, "reads from the wrong place"],
    ["one can't be read", between(0, 200, { copies: null }), allOpen, "1 payment was not read back"],
    ["the read-back fails", payments(), allOpen, "incomplete: timeout", { readBack: { error: "timeout" } }],
    ["there is no read-back", payments(), allOpen, "175 payments were not read back", { readBack: null }],
    [
      "the read can't count",
      payments(),
      "held inconclusive held",
      "one copy from two",
      { readBack: { countsCopies: false } },
    ],
    [
      "none is acknowledged before the fault",
      between(-9_000, 0, failed),
      allOpen,
      "acknowledged just before the fault",
    ],
    ["none is acknowledged after it", between(0, 30_000, failed), allOpen, "acknowledged after the fault"],
    ["none is sent", [], allOpen, "no payment was acknowledged"],
    ["firedrill stalls at the fault", payments(), allOpen, "firedrill itself stalled", { stall: [0, 4_000] }],
    ["no SLO asks", failover, "held", "37 of 102 acknowledged payments were lost", { slos: [{ longestOutage: "1m" }] }],
    [
      "the run is interrupted",
      failover,
      "broken inconclusive broken",
      "37 of 102 acknowledged payments were lost",
      { outcome: "interrupted" },
    ],
    ["only an RPO is given", failover, "broken", "were lost (probe payments, limit 5 s)", { slos: [{ rpo: "5s" }] }],
    ["an RPO of zero, and one loss", between(0, 200), "broken", "was lost", { slos: [{ rpo: "0s" }] }],
    ["an RPO of zero, and no loss", payments(), "held", "none of 175", { slos: [{ rpo: "0s" }] }],
    [
      "an RPO finer than the rate",
      payments(),
      "inconclusive",
      "a loss of 50 ms may not show",
      { slos: [{ rpo: "50ms" }] },
    ],
  ];
  for (const [name, writes, expected, says, options] of cases)
    it(`${name}: ${expected}`, () => {
      const run = judged(writes, options);
      assert.equal(verdicts(run), expected);
      assert.ok(verdictText(run.verdict).includes(says), verdictText(run.verdict));
      if (expected === allOpen) assert.doesNotMatch(verdictText(run.verdict), /none of/);
    });

  it("is inconclusive if any entry of the record is missing, or all of them", () => {
    const many = Array.from({ length: 14 }, (_, copy) => payments((ms) => ({ id: `${copy}/${ms}` })));
    const entries = journalOfWrites(many.flat());
    const own = entries.filter(({ type }) => type.startsWith("writes"));
    assert.equal(verdicts(judge(entries)), "held held held");
    for (const gone of own) assert.equal(verdicts(judge(entries.filter((one) => one !== gone))), allOpen);
    assert.equal(judge(entries.filter((one) => !own.includes(one))).slos[0]!.reason, "no write was recorded");
  });

  it("rejects a damaged batch", () => {
    const entry = journalOfWrites(payments()).find((one) => one.type === "writes")!;
    assert.equal(flawOf(entry), undefined);
    assert.ok(flawOf({ ...entry, sent: entry.sent.slice(1) }));
    assert.ok(flawOf({ ...entry, tookMs: entry.tookMs.with(3, Number.NaN) }));
  });

  it("names the same writes as a naive count, and never holds unless that finds nothing amiss", async () => {
    const mostly = <T>(usual: T, ...others: T[]) =>
      fc.oneof({ arbitrary: fc.constant(usual), weight: 6 }, fc.constantFrom(...others));
    const write = fc.record({
      sentMs: fc.integer({ min: -4_000, max: 20_000 }),
      tookMs: fc.nat(4_000),
      outcome: mostly<SampleWrite["outcome"]>("acknowledged", "refused", "unanswered"),
      copies: mostly<number | null>(1, 0, 0, 2, 3, null),
    });
    await fc.assert(
      fc.property(fc.uniqueArray(write, { selector: ({ sentMs }) => sentMs, maxLength: 25, size: "max" }), (drawn) => {
        const all = drawn
          .map((one, n) => ({ ...one, id: `w${n}`, endMs: one.sentMs + one.tookMs, attempts: 1 }))
          .sort((a, b) => a.sentMs - b.sentMs);
        const acked = all.filter(({ outcome }) => outcome === "acknowledged");
        const lost = acked.filter(
          (one) => one.copies === 0 && all.some((later) => later.copies && later.sentMs > one.endMs),
        );
        const doubled = all.filter(({ copies }) => (copies ?? 0) > 1);
        const isTested = acked.some(({ sentMs }) => sentMs <= 8) && acked.some(({ sentMs }) => sentMs >= 0);
        const { writes, slos } = judged(all);
        assert.deepEqual(
          [writes![0]!.lost.ids, writes![0]!.duplicated.ids],
          [lost, doubled].map((some) => some.map(({ id }) => id)),
        );
        const isWhole = isTested && acked.every(({ copies }) => copies);
        assert.equal(slos[0]!.verdict, lost.length > 0 ? "broken" : isWhole ? "held" : "inconclusive");
        if (slos[1]!.verdict === "held") assert.ok(all.every(({ copies }) => copies === 0 || copies === 1));
      }),
      { numRuns: 300 },
    );
  });

  it("measures the time lost with an error bar that holds the true one", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: -4_000, max: 5_000 }), fc.nat(12_000), fc.nat(5), (fromMs, lengthMs, commitMs) => {
        const [slo] = judged(between(fromMs - commitMs, fromMs + lengthMs - commitMs), { slos: [{ rpo: "5s" }] }).slos;
        const { min, max } = slo!.times![0]!.length;
        assert.ok(min <= lengthMs && lengthMs <= max && max - min <= 410, `${min} to ${max}`);
        assert.notEqual(slo!.verdict, lengthMs > 5_000 ? "held" : "broken");
      }),
    );
  });

  it("gives the time lost to baselines, comparisons and margins", () => {
    const runs = [0, 2_000, 7_400].map((ms) => judged(between(0, ms), { slos: [{ rpo: "5s" }] }));
    assert.deepEqual(drillBaseline(runs.slice(0, 2), "").times, {
      rpo: { "time lost": { ms: [0, 2_000], plusMinusMs: 200 } },
    });
    assert.partialDeepStrictEqual(summaryOf(runs[1]!).slos[0]!.times, [{ of: "time lost", ms: 2_000, limitMs: 5_000 }]);
    assert.partialDeepStrictEqual(trialOf(runs[2]!, 1, false), {
      result: "broken",
      figure: { measured: "7.4 s ± 0.21 s" },
    });
  });

  it("lists lost ids in every report, and escapes them", () => {
    const run = judged(failover.map((one) => (one.id === "pay-26" ? { ...one, id: "<img>\u001b[2J" } : one)));
    for (const format of [html, text, markdown, junit]) {
      const report = format.render(run);
      assert.match(report, /37 lost[^]*pay-27/);
      assert.ok(!report.includes("\u001b[2J") && (format === text || !report.includes("<img>")));
    }
    assert.match(html.render(run), /class="block write bad"/);
    assert.deepEqual(
      reportSchema.parse(JSON.parse(json.render(run))).writes![0]!.lost.sentMs,
      run.writes![0]!.lost.sentMs,
    );
    assert.match(openmetrics.render(run), /writes_lost\{.*\} 37\n/);
    assert.doesNotMatch(openmetrics.render(judged(payments(), { readBack: null })), /writes_(lost|duplicated)\{/);
  });
});
