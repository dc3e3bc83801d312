import assert from "node:assert/strict";
import * as fc from "fast-check";
import { EtcdHistory } from "../../../../runner/consistency/etcd-history.ts";
import type { RawObservation } from "../../../../runner/journal/entries.ts";
import type { Stall } from "../../../../runner/judging/observations.ts";
import type { JudgedRun } from "../../../../runner/judging/judged-run.ts";
import { sloForms, type SloForm } from "../../../../scenarios/slo-forms.ts";
import { judge } from "../../../judged.ts";
import { answers, drill, JournalBuilder, timeline } from "../../journal-builder.ts";
import { probeSimulated, type TrueOutage } from "../../simulated-service.ts";
import { verdictText } from "../../../verdict-text.ts";

/** The most lenient SLO of each form. */
const mild: Record<SloForm, unknown> = {
  always: true,
  never: true,
  availability: "1%",
  longestOutage: "10m",
  recoversWithin: "10m",
  firesWithin: "30s",
  latency: { p50: "10m" },
  errorBudget: { slo: "1%", window: "30d", spend: "100%" },
  consistent: true,
  lossless: true,
  duplicates: 0,
  rpo: "10m",
  ordered: true,
};

const endMs = 20_000;
/** Two events of one key, sent 2 and 3 s after the fault; both arrived. */
const twoEvents = {
  probe: "writes",
  keys: 1,
  published: [0, 8_000, 2, 1, 9_000, 2],
  arrived: [0, 8_003, 1, 9_003],
  ended: { readUntil: 25_000, lostMs: 1_000 },
};

function judged(form: SloForm, streams: readonly (readonly RawObservation[])[], slo: unknown = mild[form]): JudgedRun {
  const history = new EtcdHistory({ members: ["a", "b"] });
  history.add({ watch: "a", m: "a", t: 0, from: 2 });
  for (const m of ["a", "b"]) history.add({ hash: "7", m, t: 5, at: 2, compact: 0 });
  history.close();
  const journal = new JournalBuilder(drill({ slos: [{ name: "the SLO", probe: "writes", [form]: slo }] })).fault(
    0,
    "zone",
  );
  const before = answers(-5_800, 0, form === "never" ? "b" : "g");
  if (streams.some((rows) => rows[0]?.[0] === 4_000)) journal.blind(0, 3_990);
  streams.forEach((rows, index) => journal.observe("writes", [...before, ...rows], `writes/${index}`));
  if (["lossless", "duplicates", "rpo", "ordered"].includes(form)) journal.add(19_000, "events", twoEvents);
  journal.add(19_000, "history", { probe: "writes", file: "etcd-history.ndjson", lines: 4 });
  return judge(journal.end(1_000, endMs).entries, { recorded: new Map([["writes", history]]) });
}

function meeting(form: SloForm): RawObservation[] {
  if (form === "firesWithin") return timeline(0, "g", 500, "b", 900, "g", endMs);
  return answers(0, endMs, form === "never" ? "b" : "g");
}

describe("an SLO without data after the fault is never held", () => {
  for (const form of sloForms) {
    const known = meeting(form);
    it(form, () => {
      assert.equal(judged(form, [known]).verdict.value, "held", "with answers it is");
      assert.equal(judged(form, [[]]).verdict.value, "inconclusive", "without any answer");
      assert.equal(judged(form, [answers(0, endMs, "u")]).verdict.value, "inconclusive", "with unknown answers alone");
    });
  }

  for (const form of sloForms.filter((one) => one !== "availability" && one !== "latency")) {
    it(`${form}, with one of two streams silent`, () => {
      const known = meeting(form);
      assert.equal(judged(form, [known, []]).verdict.value, "inconclusive");
    });
  }
});

for (const [when, hiccupMs] of [
  ["right after the first answer", 4_020],
  ["long after", 9_000],
] as const) {
  describe(`a harness that stood still for 4 s as the fault struck, and saw a hiccup of two answers ${when}`, () => {
    // Writes were really down for 1.2 s of those 4.
    const rows = timeline(4_000, "g", hiccupMs, "b", hiccupMs + 40, "g", endMs);

    it("says so in the figure, interval, reason and headline", () => {
      const {
        slos: [slo],
        verdict,
      } = judged("longestOutage", [rows], "5s");
      assert.equal(slo!.verdict, "held");
      assert.equal(slo!.measured, "at most 4.03 s");
      assert.deepEqual(slo!.times![0]!.length, { min: 0, max: 4_022 });
      assert.match(
        slo!.reason,
        /^no data from probe writes\/0 for 4.02 s, as firedrill itself stalled for 3.99 s: an outage may have been as long; 1 outage was seen elsewhere$/,
      );
      assert.match(verdictText(verdict), /^Held: .* for at most 4.1 s/);
    });

    it("can't rule out a shorter outage, or say how much error budget was spent", () => {
      assert.equal(judged("longestOutage", [rows], "2s").verdict.value, "inconclusive");
      assert.equal(judged("latency", [rows], { p99: "100ms" }).verdict.value, "inconclusive");
      assert.equal(judged("errorBudget", [rows], budgetOf(2_000)).verdict.value, "inconclusive");
      assert.equal(judged("errorBudget", [rows], budgetOf(4_100)).verdict.value, "held");
    });
  });
}

it("an outage over the limit may not be the longest, if the harness stalled for longer", () => {
  const rows = timeline(4_000, "g", 9_000, "b", 10_000, "g", endMs);
  const {
    slos: [slo],
  } = judged("longestOutage", [rows], "500ms");
  assert.equal(slo!.verdict, "broken");
  assert.equal(slo!.measured, "1 s (978 ms to 4.03 s)");
  assert.equal(slo!.times![0]!.length.max, 4_022);
  assert.match(
    slo!.reason,
    /^the only outage lasted at least 978 ms: connection refused; no data from probe writes\/0 for 4.02 s, as firedrill itself stalled for 3.99 s: an outage may have been as long$/,
  );
});

it("a stall longer than the limit makes recovery and latency inconclusive", () => {
  // No check may take that long, but the harness sent none.
  const rows = answers(950, endMs);
  for (const [form, short, long] of [
    ["recoversWithin", "500ms", "2s"],
    ["latency", { p99: "500ms" }, { p99: "2s" }],
  ] as const) {
    assert.equal(judged(form, [rows], short).verdict.value, "inconclusive", form);
    assert.equal(judged(form, [rows], long).verdict.value, "held", form);
  }
});

function budgetOf(ms: number): unknown {
  return { slo: "99.95%", window: "30d", spend: `${(ms / 12_960).toFixed(6)}%` };
}

describe("an error budget", () => {
  it("may be spent if the last answer was a lone bad one", () => {
    assert.equal(
      judged("errorBudget", [timeline(0, "g", 8_000, "b", 8_020)], budgetOf(2_000)).verdict.value,
      "inconclusive",
    );
  });

  it("is not spent by answers that are slower than the interval but keep up", () => {
    const {
      slos: [slo],
    } = judged("errorBudget", [answers(0, endMs, "g", { latencyMs: 100 })], budgetOf(200));
    assert.equal(slo!.verdict, "held", slo!.reason);
  });
});

/** A sequence with pauses: outages, stalls of the harness, and outages hidden by stalls. */
const happenings = fc.array(
  fc.record({
    what: fc.constantFrom("refuse", "error", "hang", "hold", "stall", "hidden"),
    // Long enough for one whole question: an interval, 1 ms of lateness, 3 ms by which legs differ, 6 ms back.
    afterMs: fc.double({ min: 31, max: 700, noNaN: true }),
    forMs: fc.double({ min: 70, max: 900, noNaN: true }),
  }),
  { minLength: 1, maxLength: 6 },
);

it("covers the true outages, wherever the harness stalled", async () => {
  const faultMs = 4_000;
  await fc.assert(
    fc.property(happenings, fc.double({ min: 0.05, max: 3, noNaN: true }), fc.nat(), (all, legMs, seed) => {
      const outages: TrueOutage[] = [];
      const stalledSpans: Stall[] = [];
      let toMs = faultMs;
      for (const { what, afterMs, forMs } of all) {
        const from = toMs + afterMs;
        toMs = from + forMs;
        if (what === "stall" || what === "hidden") stalledSpans.push({ from, to: toMs });
        if (what === "hidden") outages.push({ from: from + forMs / 20, to: toMs - forMs / 20, kind: "error" });
        else if (what !== "stall") outages.push({ from, to: toMs, kind: what });
      }
      const seen = probeSimulated({
        everyMs: 20,
        timeoutMs: 1_000,
        legMs,
        outages,
        stalledSpans,
        endMs: toMs + 1_500,
        seed,
      });
      const letters = { good: "g", bad: "b", unknown: "u" } as const;
      const lengths = outages.map(({ from, to }) => to - from);
      const sumMs = lengths.reduce((sum, ms) => sum + ms, 0);
      const slos = [
        { longestOutage: "10m" },
        { longestOutage: "100ms" },
        { errorBudget: budgetOf(0.99 * sumMs) },
        { errorBudget: budgetOf(sumMs + 1) },
      ];
      const journal = new JournalBuilder(
        drill({ slos: slos.map((slo, index) => ({ name: `${index}`, probe: "writes", ...slo })) }),
      ).fault(0, "zone");
      journal.observe(
        "writes",
        seen.map(({ start, end, value, why }): RawObservation => [start - faultMs, end - faultMs, letters[value], why]),
      );
      for (const { from, to } of stalledSpans) journal.blind(from - faultMs, to - faultMs);
      const [longest, strict, less, more] = judge(
        journal.end(toMs - faultMs + 100, toMs - faultMs + 1_500).entries,
      ).slos;
      const trueMs = Math.max(0, ...lengths);
      const told = JSON.stringify({
        outages,
        stalledSpans,
        told: [longest, strict, less, more].map((slo) => slo!.measured),
      });
      for (const {
        length: { min, max },
      } of [longest, strict].flatMap((slo) => slo!.times ?? []))
        assert.ok(min <= trueMs && trueMs <= max, told);
      assert.ok(sumMs === 0 || less!.verdict !== "held", told);
      assert.notEqual(more!.verdict, "broken", told);
    }),
    { numRuns: 100, endOnFailure: true },
  );
});
