import assert from "node:assert/strict";
import html from "../../reports/html.ts";
import markdown from "../../reports/markdown.ts";
import { comparisonMarkdown, comparisonText } from "../../reports/past/comparison.ts";
import { historyText } from "../../reports/past/history-text.ts";
import { indexPage } from "../../reports/past/index-page.ts";
import { trendPage } from "../../reports/past/trend-page.ts";
import { trendText } from "../../reports/past/trend-text.ts";
import text from "../../reports/text.ts";
import { targetsByZone } from "../../reports/words/sentences.ts";
import { flattened } from "../../reports/data/flattened.ts";
import { cut } from "../../reports/data/cut.ts";
import { recoveryName } from "../../reports/words/recoveries.ts";
import { clock, moment, momentWithError, utc } from "../../reports/words/times.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import { compareRuns, listingOf, summaryOf, trendOf } from "../../runner/history/index.ts";
import { listed, measuredTime, time, type Target } from "../../runner/core/index.ts";
import { heldRun, noBaselineRun } from "./sample-runs.ts";

describe("words for times", () => {
  const lengths: readonly [ms: number, said: string][] = [
    [0, "0 ms"],
    [0.04, "0 ms"],
    [4.25, "4.3 ms"],
    [9.95, "10 ms"],
    [350, "350 ms"],
    [999.4, "999 ms"],
    [999.6, "1 s"],
    [1_240, "1.24 s"],
    [12_960, "12.96 s"],
    [119_940, "119.9 s"],
    [119_960, "2 min"],
    [245_000, "4 min 5 s"],
    [7_380_000, "2 h 3 min"],
    [-1_500, "−1.5 s"],
    [Infinity, "no end"],
    [Number.NaN, "–"],
  ];
  for (const [ms, said] of lengths) it(`says ${ms} ms as "${said}"`, () => assert.equal(time(ms), said));

  it("counts moments from the first fault, never as minus zero", () => {
    assert.deepEqual([12_345, 0, -500, -0.2, -Infinity].map(moment), [
      "t+12.345 s",
      "t+0.000 s",
      "t−0.500 s",
      "t+0.000 s",
      "–",
    ]);
  });

  it("gives error bars, and says so when one has no end", () => {
    assert.equal(momentWithError({ min: 1_220, max: 1_260 }), "t+1.240 s ± 0.020 s");
    assert.equal(momentWithError({ min: 10, max: Infinity }), "after t+0.010 s");
  });

  it("gives an outage's length with its uncertainty", () => {
    assert.equal(measuredTime({ min: 0, max: 1_184 }, 1_162), "at most 1.19 s");
    assert.equal(measuredTime({ min: 300, max: 1_184 }, 1_162), "1.16 s (300 ms to 1.19 s)");
    assert.equal(measuredTime({ min: 1_220, max: 1_260 }, 1_241), "1.24 s ± 0.02 s");
    assert.equal(measuredTime({ min: 5_000, max: Infinity }, 5_000), "at least 5 s");
  });

  it("gives a target's downtime the same way in every report", () => {
    const [[first], [slo], whole] = [heldRun.waterfall, heldRun.slos, { min: 0, max: 3_000 }];
    const run = {
      ...heldRun,
      waterfall: [{ ...first!, whole }],
      slos: [{ ...slo!, times: [{ of: "recovery", length: whole, bestMs: 1_500 }] }],
    };
    const summary = summaryOf(run);
    const [trend, [comparison]] = [
      trendOf(run.run.drill, [summary]),
      compareRuns([
        { name: "a", runs: [summary] },
        { name: "b", runs: [summary] },
      ]),
    ];
    const listing = listingOf([{ summary, folder: "a", hasPage: true, problems: [] }], {}, {});
    const texts = [text, markdown, html].map(({ render }) => render(run));
    for (const told of [
      ...texts,
      trendText(trend),
      trendPage(trend),
      comparisonText(comparison!),
      comparisonMarkdown(comparison!),
      historyText(listing),
      indexPage(listing),
    ]) {
      assert.match(told, /at most 3(?: |&nbsp;|\u00a0)s/);
      assert.doesNotMatch(told, /1\.50*(?: |&nbsp;|\u00a0)s ± 1\.5/);
    }
  });

  it("derives UTC from the first fault, or from the start if there was none", () => {
    assert.equal(utc(heldRun, 1_488), "2026-11-23 10:21:40.000 UTC");
    assert.equal(clock(heldRun, heldRun.run.startMs), "10:21:33.298");
    assert.equal(clock(noBaselineRun, 0), "10:21:33.298");
    assert.equal(clock({ ...heldRun, run: { ...heldRun.run, firstFaultAt: "never" } }, 0), "–");
  });
});

describe("words for targets", () => {
  const target = { id: "", roles: [], group: undefined, etcdMember: undefined, zone: "eu-west-1a" };

  it("tell same-named machines apart by their nodes, and group by zone", () => {
    const workers = ["ip-10-0-1-9", "ip-10-0-1-10"].map((host): Target => ({
      ...target,
      kind: "instance",
      name: "worker",
      node: `${host}.eu-west-1.compute.internal`,
    }));
    const pod: Target = {
      ...target,
      kind: "pod",
      name: "web-1",
      node: "ip-10-0-2-9.eu-west-1.compute.internal",
      zone: "eu-west-1b",
    };
    assert.equal(
      targetsByZone([...workers, pod]),
      "worker ip-10-0-1-9, worker ip-10-0-1-10 (eu-west-1a); web-1 (eu-west-1b)",
    );
    const node: Target = { ...target, kind: "node", name: "ip-10-0-1-9.eu-west-1.compute.internal" };
    assert.equal(targetsByZone([node]), "ip-10-0-1-9 (eu-west-1a)");
    const recovery = {
      target: "worker",
      zone: "eu-west-1a",
      node: node.name,
      fault: "node",
      steps: [],
      slowest: null,
      whole: null,
    };
    assert.equal(recoveryName(recovery), "worker ip-10-0-1-9");
  });

  it("show no empty zone for a target in no zone or in several", () => {
    assert.equal(targetsByZone([{ ...target, kind: "workload", name: "web", zone: "" }]), "web");
  });
});

describe("texts from the platform", () => {
  it("are made visible and put on one line", () => {
    assert.equal(visible("a\r\n  b\tc\u202ed\u0000"), "a b c\\u202ed\\u0000");
    assert.equal(visible("\ud800"), "\\ud800");
    assert.equal(visible("שלום 👋 ±"), "שלום 👋 ±");
  });
});

describe("lists", () => {
  it("are truncated with a count", () => {
    assert.deepEqual(cut([1, 2, 3], 2), { shown: [1, 2], more: 1 });
    assert.equal(listed(["a", "b", "c", "d"], 2), "a, b and 2 more");
    assert.equal(listed([]), "none");
  });

  it("of settings are flattened, and say none when empty", () => {
    assert.deepEqual(flattened({ a: { b: 1, gone: undefined, c: [] }, d: ["x", "y"], e: {}, f: [{ g: null }] }), [
      { path: "a.b", values: ["1"] },
      { path: "a.c", values: ["none"] },
      { path: "d", values: ["x", "y"] },
      { path: "e", values: ["none"] },
      { path: "f.0.g", values: ["null"] },
    ]);
  });
});
