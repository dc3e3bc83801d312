import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { notComparedInWords } from "../../../../reports/words/gate-selection.ts";
import { gateInWords } from "../../../../reports/words/gate.ts";
import {
  drillBaseline,
  measureOf,
  parseBaseline,
  printBaseline,
  rounded,
  samplesOf,
  stepOf,
  type Baseline,
} from "../../../../runner/history/index.ts";
import {
  compareWith,
  conclude,
  objectionsTo,
  requireEnoughRuns,
  type GateOutcome,
} from "../../../../runner/campaigns/index.ts";
import type { Entry } from "../../../../runner/journal/entries.ts";
import { judge } from "../../../judged.ts";
import { heldRun } from "../../../reports/sample-runs.ts";
import { endedRun, gateDrill, judgedRun } from "./sample-gate.ts";
import type { JudgedRun } from "../../../../runner/judging/judged-run.ts";

const spread = [0, 40, 80, 120, 160, 200, 240, 280, 320, 360];
const runsAt = (baseMs: number, count = 10) => spread.slice(0, count).map((more) => judgedRun(baseMs + more));
const ofZone = (runs: readonly JudgedRun[], measure = "m"): Baseline => ({
  schemaVersion: 1,
  drills: { zone: drillBaseline(runs, measure) },
});
const baselineOf = (baseMs: number): Baseline => ofZone(runsAt(baseMs));
const zone = gateDrill("zone", { repeat: 10 });
const ended = (baseMs: number, drill = zone) =>
  runsAt(baseMs).map((judged, index) => endedRun(drill, 0, { round: index + 1, judged }));
const against4s = (baseMs: number) => compareWith(baselineOf(4_000), "b.json", [zone], ended(baseMs));
const driven = (runs: GateOutcome["runs"], changes: Partial<GateOutcome> = {}): GateOutcome => ({
  runs,
  retried: [],
  notRun: [],
  unhealthy: [],
  health: { state: "healthy", unchecked: [] },
  exitCode: 0,
  stopped: null,
  ...changes,
});

describe("a baseline", () => {
  it("is compact, ordered JSON that reads back, rounded to its error bars", () => {
    const { steps, ...drill } = baselineOf(4_003).drills["zone"]!;
    assert.deepEqual(steps?.["zone"]?.["leader elected"], Array<number>(10).fill(1_200));
    const baseline: Baseline = { schemaVersion: 1, drills: { zone: drill } };
    const text = printBaseline(baseline);
    assert.equal(
      text,
      `{
  "drills": {
    "zone": {
      "drill": "${heldRun.run.drill}",
      "environment": "staging",
      "firedrill": "${heldRun.run.firedrillVersion}",
      "measure": "m",
      "runs": 10,
      "times": {
        "writes are back": {
          "recovery": {
            "ms": [4000, 4040, 4080, 4120, 4160, 4200, 4240, 4280, 4320, 4360],
            "plusMinusMs": 10
          }
        }
      }
    }
  },
  "schemaVersion": 1
}
`,
    );
    assert.deepEqual(parseBaseline(text, "b.json"), baseline);
  });

  it("doesn't depend on the order of the runs", () => {
    const runs = runsAt(4_000);
    assert.equal(
      JSON.stringify(drillBaseline(runs, "m")),
      JSON.stringify(drillBaseline([runs[0]!, ...runs.slice(1).toReversed()], "m")),
    );
  });

  it("has no figure more precise than its error", () => {
    assert.deepEqual([0.01, 0.5, 7, 27, 250, 1_200].map(stepOf), [0.1, 0.1, 1, 10, 100, 1_000]);
    assert.equal(rounded(1_234.56, 100), 1_200);
    assert.equal(rounded(0.34, 0.1), 0.3);
    assert.equal(rounded(Infinity, 100), Infinity);
  });

  for (const [what, text, says] of [
    [
      "no JSON",
      "{",
      /b\.json:1:2 the baseline is not valid JSON: it is cut off; make one with: firedrill baseline update/,
    ],
    ["another version", '{"schemaVersion":2,"drills":{}}', /schemaVersion/],
    ["a drill without runs", '{"schemaVersion":1,"drills":{"a":{}}}', /drills\.a/],
  ] as const) {
    it(`is rejected with a message when it is ${what}`, () => assert.throws(() => parseBaseline(text, "b.json"), says));
  }

  it("takes the time of every timed SLO from a real journal", () => {
    const file = new URL("../../../released/stored/etcd-zone-plus-one/journal.ndjson", import.meta.url);
    const run = judge(
      readFileSync(file, "utf8")
        .split("\n")
        .filter(Boolean)
        .map((line) => JSON.parse(line) as Entry),
    );
    const samples = samplesOf([run, run]);
    assert.deepEqual(
      samples.map(({ of }) => of),
      ["longest outage", "recovery", "recovery"],
    );
    for (const { sample } of samples) {
      assert.equal(sample.values.length, 2);
      assert.ok(sample.values[0]! > 100 && sample.plusMinus < sample.values[0]! / 2, JSON.stringify(sample));
    }
  });

  it("depends on how a drill measures, not on its limits or wording", () => {
    const { scenario } = heldRun;
    const changed = (changes: Partial<typeof scenario>): string => measureOf({ ...scenario, ...changes });
    assert.equal(changed({ title: "x", why: "x", limits: { quorumLoss: "refuse", zones: 3 } }), measureOf(scenario));
    assert.equal(
      changed({
        slos: scenario.slos.map((slo) => (slo.recoversWithin === undefined ? slo : { ...slo, recoversWithin: 1 })),
      }),
      measureOf(scenario),
    );
    const over = (connection: string): string => changed({ probes: { api: { kind: "http", connection } } });
    assert.equal(over("mixed"), over("keep-alive"));
    assert.notEqual(over("mixed"), over("close"));
    assert.notEqual(changed({ recovery: { ...scenario.recovery, stableFor: 1 } }), measureOf(scenario));
    assert.notEqual(changed({ faults: scenario.faults.slice(0, 1) }), measureOf(scenario));
  });
});

describe("a new baseline", () => {
  const next = (baseMs: number, count = 10) => drillBaseline(runsAt(baseMs, count), "m");

  it("is accepted silently if it is no slower", () => {
    for (const baseMs of [4_000, 4_050, 2_000])
      assert.deepEqual(objectionsTo(next(baseMs), 10, next(4_000)), { notHeld: null, slower: [], tooFew: false });
    assert.deepEqual(objectionsTo(next(4_000), 10, undefined), { notHeld: null, slower: [], tooFew: false });
  });

  it("raises an objection if it is slower, or its runs are broken or too few", () => {
    const { slower } = objectionsTo(next(8_000), 10, next(4_000));
    assert.deepEqual(
      slower.map(({ slo, of, difference }) => [slo, of, difference.by]),
      [["writes are back", "recovery", 4_000]],
    );
    assert.deepEqual(objectionsTo(next(4_000), 12, undefined).notHeld, { count: 2, of: 12 });
    assert.deepEqual(
      [1, 2, 3, 10].map((count) => objectionsTo(next(4_000, count), count, undefined).tooFew),
      [true, true, false, false],
    );
  });

  it("of another drill or platform is not a slowdown", () =>
    assert.deepEqual(objectionsTo(next(8_000), 10, { ...next(4_000), measure: "other" }).slower, []));
});

describe("comparing a gate with its baseline", () => {
  it("flags only what is slower", () => {
    const slow = against4s(5_500);
    assert.deepEqual(
      slow.times.map(({ drill, slo, of, slower, nowRuns, beforeRuns }) => [
        drill,
        slo,
        of,
        slower,
        nowRuns,
        beforeRuns,
      ]),
      [["zone", "writes are back", "recovery", true, 10, 10]],
    );
    assert.equal(against4s(4_020).times[0]!.slower, false);
    assert.equal(against4s(3_000).times[0]!.slower, false);
  });

  it("applies the suite's tolerance", () => {
    const patient = gateDrill("zone", { repeat: 10, slower: 0.5 });
    assert.equal(compareWith(baselineOf(4_000), "b.json", [patient], ended(5_500, patient)).times[0]!.slower, false);
  });

  it("ignores rounding differences", () => {
    const before = baselineOf(4_003);
    assert.equal(compareWith(before, "b.json", [zone], ended(4_003)).times[0]!.byPart, 0);
  });

  const missing: [what: string, before: Baseline, runs: ReturnType<typeof ended>, why: RegExp][] = [
    [
      "a drill that the baseline does not have",
      { schemaVersion: 1, drills: {} },
      ended(4_000),
      /the baseline does not have it/,
    ],
    ["a drill that has changed", ofZone(runsAt(4_000), "other"), ended(4_000), /measures differently/],
    [
      "one of another environment",
      ofZone([judgedRun(4_000, { environment: "lab" })]),
      ended(4_000),
      /the baseline is from environment lab, and this is staging/,
    ],
    [
      "one of another platform of that name",
      ofZone([judgedRun(4_000, { platform: { "etcd cluster": "cafe" } })]),
      [endedRun(zone, 0, { judged: judgedRun(4_000, { platform: { "etcd cluster": "beef" } }) })],
      /the baseline is from etcd cluster cafe, and this is beef/,
    ],
    [
      "a drill whose run was ended early",
      baselineOf(4_000),
      [endedRun(zone, 130, { judged: { ...judgedRun(Infinity), run: { ...heldRun.run, outcome: "interrupted" } } })],
      /no run that measured anything/,
    ],
    ["a drill that was refused", baselineOf(4_000), [endedRun(zone, 3)], /no run that measured anything/],
  ];
  for (const [what, before, runs, why] of missing) {
    it(`says that ${what} isn't compared, and fails a gate that compares nothing`, () => {
      const comparison = compareWith(before, "b.json", [zone], runs);
      assert.deepEqual(comparison.times, []);
      assert.match(notComparedInWords(comparison.missing[0]!.because), why);
      assert.equal(conclude(driven(runs), comparison).exitCode, 4);
    });
  }

  it("refuses up front if there are too few runs, and says how many are needed", () => {
    assert.throws(
      () => requireEnoughRuns(baselineOf(4_000), [gateDrill("zone")]),
      /zone would be run once and compared with a baseline of 10 runs, one of 1 time: too few to tell a slowdown from chance; give --repeat 3 or more, ideally 10, or leave --baseline out/,
    );
    assert.throws(
      () =>
        requireEnoughRuns(
          {
            schemaVersion: 1,
            drills: { zone: drillBaseline(runsAt(1, 1), "m"), other: drillBaseline(runsAt(1, 1), "m") },
          },
          [zone, gateDrill("other")],
        ),
      /use a larger baseline \(at least 10 runs, ideally 20\)/,
    );
    // It would take 124 runs, which --repeat doesn't allow.
    const ofOneRun = { schemaVersion: 1 as const, drills: { zone: drillBaseline(runsAt(1, 1), "m") } };
    assert.throws(() => requireEnoughRuns(ofOneRun, [zone]), /use a larger baseline/);
    requireEnoughRuns(baselineOf(4_000), [zone]);
    requireEnoughRuns({ schemaVersion: 1, drills: {} }, [gateDrill("zone")]);
  });
});

describe("the result of a gate", () => {
  const slow = against4s(5_500);
  const endedWith = (exitCode: GateOutcome["exitCode"]) => driven([endedRun(zone, exitCode)], { exitCode });
  const cases: [
    what: string,
    driven: GateOutcome,
    comparison: typeof slow | null,
    exitCode: number,
    headline: RegExp,
  ][] = [
    ["all held", driven(ended(4_000)), null, 0, /^All 10 runs held$/],
    ["one run held", driven([endedRun(zone, 0)]), null, 0, /^The only run held$/],
    ["nothing to run", driven([]), null, 0, /^Nothing to run$/],
    ["slower", driven(ended(5_500)), slow, 1, /^Broken: slower than the baseline: “writes are back” in zone$/],
    ["broken", endedWith(1), null, 1, /^Broken: zone$/],
    ["inconclusive", endedWith(4), null, 4, /^Inconclusive: zone$/],
    ["killed", driven([endedRun(zone, 137)], { exitCode: 4 }), null, 4, /^Inconclusive: zone$/],
    [
      "out of time",
      driven(ended(1), { exitCode: 4, stopped: { code: "out-of-time", withinMs: 3_600_000, exitCode: 4 } }),
      null,
      4,
      /^Inconclusive: the gate's time limit of 1 h ran out$/,
    ],
    [
      "not whole",
      driven([endedRun(zone, 0)], {
        exitCode: 6,
        stopped: { code: "unhealthy", after: "zone", found: [{ code: "left", text: "x" }], exitCode: 6 },
      }),
      slow,
      6,
      /^A human is needed: zone left the environment unhealthy: x$/,
    ],
    ["aborted", endedWith(5), null, 5, /^Aborted: zone; all faults were undone$/],
    ["refused", endedWith(3), null, 3, /^Refused: zone$/],
    ["bad input", endedWith(2), null, 2, /^Bad input: zone$/],
    [
      "interrupted",
      driven([], {
        exitCode: 130,
        stopped: { code: "interrupted", exitCode: 130 },
        notRun: [{ drill: zone, round: 1 }],
      }),
      null,
      130,
      /^Interrupted; all faults were undone$/,
    ],
  ];
  for (const [what, input, comparison, exitCode, headline] of cases) {
    it(`is ${exitCode} and says so: ${what}`, () => {
      const found = gateInWords(input, conclude(input, comparison), comparison);
      assert.equal(found.exitCode, exitCode);
      assert.match(found.headline, headline);
    });
  }
});
