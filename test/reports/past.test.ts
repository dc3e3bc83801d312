import assert from "node:assert/strict";
import { comparisonMarkdown, comparisonText } from "../../reports/past/comparison.ts";
import { historyText } from "../../reports/past/history-text.ts";
import { indexPage } from "../../reports/past/index-page.ts";
import { trendPage } from "../../reports/past/trend-page.ts";
import { trendText } from "../../reports/past/trend-text.ts";
import { compareRuns, listingOf, trendOf, type Listing, type RunSummary } from "../../runner/history/index.ts";
import { repeats, summed } from "../runner/history/many-runs.ts";
import { columnCounts, hostileTexts, invisible, shapeOf } from "./any-run.ts";

function listing(runs: readonly RunSummary[], odd: Listing["odd"] = []): Listing {
  return listingOf(
    runs.map((summary) => ({ summary, folder: summary.run, hasPage: true, problems: [] })),
    { odd },
    {},
  );
}

/** A run whose every text is this one. */
function full(text: string): RunSummary {
  const one = summed(1);
  return {
    ...one,
    run: text,
    drill: text,
    title: text,
    tags: [text],
    environment: text,
    headline: text,
    slos: one.slos.map((slo) => ({ ...slo, name: text })),
    steps: one.steps.map((step) => ({ ...step, fault: text, step: text })),
  };
}

const pages = (runs: readonly RunSummary[], odd: Listing["odd"] = []): string[] => [
  indexPage(listing(runs, odd)),
  trendPage(trendOf(runs[0]?.drill ?? "x", runs)),
];
const texts = (runs: readonly RunSummary[]): string[] => [
  historyText(listing(runs)),
  trendText(trendOf("x", runs)),
  ...(runs.length > 0 ? [comparisonText(compareRuns([{ name: runs[0]!.run, runs }])[0]!)] : []),
];

describe("reports on many runs", () => {
  it("list a run per line, its score, the areas, and what could not be read", () => {
    const text = historyText(
      listing(
        [summed(1), summed(2, { verdict: "broken", exitCode: 1, score: { value: -0.25, slo: "x", says: "" } })],
        [{ folder: "photos", why: "it has no journal" }],
      ),
    );
    assert.match(
      text,
      /^began \(UTC\) +drill +in +verdict +exit +took +recovered after +score +label +run\n2026-11-03 10:00 +etcd-zone-plus-one +lab +✗ broken +1 .*−25%.*\n2026-11-02 10:00 .*✓ held +0 /,
    );
    assert.match(text, /^score: how much room the tightest SLO had left/m);
    assert.match(text, /Score by area.*\n +etcd +−25%/);
    assert.match(text, /Not listed\n {2}photos: it has no journal\n$/);
    assert.equal(historyText(listing([])), "no runs found\n");
  });

  it("show runs side by side, for the terminal and for pull requests", () => {
    const comparison = compareRuns([
      { name: "before", runs: repeats(6, 1) },
      { name: "after", runs: repeats(6, 1.5, 10) },
    ])[0]!;
    const row = /writes are back \(longest outage\).*1\.02 s.*1\.52 s.*slower by 50\d ms \(4\d\d ms to 5\d\d ms\)/;
    assert.match(comparisonText(comparison), row);
    assert.match(comparisonMarkdown(comparison).replaceAll("\\", ""), row);
    assert.match(
      comparisonText(
        compareRuns([
          { name: "a", runs: [summed(1)] },
          { name: "b", runs: [summed(2)] },
        ])[0]!,
      ),
      /too few runs: 4 more on each side would show a difference of 10%/,
    );
  });

  it("draw a bar for each run, with the limit, and a point for each on the page", () => {
    const trend = trendOf("x", [summed(1), summed(2, { factor: 3 })]);
    const [first, second] = trendText(trend)
      .split("\n")
      .filter((line) => line.startsWith("2026")) as [string, string];
    assert.match(first, /^2026-11-02 10:00 +✓ +█{12,14}[▏▎▍▌▋▊▉]? +1 s ± 0\.02 s$/);
    assert.match(second, /^2026-11-03 10:00 +✓ +█{39}[▏▎▍▌▋▊▉]? +3 s ± 0.02 s$/);
    assert.match(
      trendText(trend),
      /the limit, 5 s now, is off the chart\)\n.*\n.*\nthe newest 1 run, beside the 1 before: too few runs/,
    );
    assert.match(trendText(trendOf("x", [summed(1), summed(2, { factor: 6 })])), /│ is the limit, 5 s now/);
    const page = trendPage(trend);
    assert.equal(page.match(/<circle /g)!.length, 4);
    assert.match(
      page,
      /aria-label="writes are back, longest outage, over 2 runs: 1 s ± 0.02 s at first, 3 s ± 0.02 s in the newest"/,
    );
    assert.match(trendText(trendOf("x", [])), /no run of x has measured/);
  });

  it("list runs in progress without verdict or score, and gates and game days with their reports", () => {
    const runs = [
      summed(1),
      summed(2, { running: true, verdict: "inconclusive", score: { value: null, slo: null, says: "" } }),
      summed(3, { verdict: "broken" }),
    ];
    const listed = listingOf(
      runs.map((summary) => ({ summary, folder: summary.run, hasPage: true, problems: [] })),
      { campaigns: [{ kind: "game day", folder: "day", says: "its report", page: "report.html" }] },
      {},
    );
    assert.match(historyText(listed), /^2026-11-03 10:00 .* … running +– +\S+ s +– +– /m);
    assert.match(historyText(listed), /^ {2}game day +day +its report$/m);
    assert.ok(listed.areas.every(({ value }) => value !== null));
    assert.deepEqual(listingOf(listed.runs, {}, { verdict: "inconclusive" }).runs, []);
    const page = indexPage(listed, new Map([["etcd-zone-plus-one", "trend-etcd-zone-plus-one.html"]]));
    assert.match(page, /href="trend-etcd-zone-plus-one\.html"/);
    assert.match(page, /href="day\/report\.html"/);
    assert.deepEqual(
      [...page.matchAll(/id="show-(\w+)"/g)].map(([, value]) => value),
      ["all", "held", "broken", "running"],
    );
  });

  it("show times that did not end", () => {
    const endless = summed(1, { factor: Infinity });
    for (const text of [...texts([endless]), ...pages([endless])])
      assert.doesNotMatch(text.replace(/<script.*?<\/script>/s, ""), /NaN|Infinity|undefined/);
    assert.match(trendText(trendOf("x", [endless])), /not recovered/);
  });

  it("need no network, and link only to files next to them", () => {
    for (const page of pages([summed(1), summed(2)], [{ folder: "a/../b", why: "<script>" }])) {
      assert.match(
        page,
        /http-equiv="Content-Security-Policy" content="default-src &#39;none&#39;; style-src &#39;sha256-/,
      );
      assert.doesNotMatch(
        page,
        /<script[^>]*src|<link(?! rel="expect")|<img|\sstyle=|\son[a-z]+=|@import|(?:href|src)="(?!#)(?:[a-z]+:|\/)/i,
      );
      assert.match(page, /[^\n]\n$/);
    }
    const link = /href="(?!#)([^"]*)"/.exec(indexPage(listing([summed(1, { run: 'a b/"c?#' })])))![1]!;
    assert.equal(link, "a%20b%2F%22c%3F%23/report.html");
    assert.doesNotMatch(
      indexPage(listingOf([{ summary: summed(1), folder: "x", hasPage: false, problems: [] }], {}, {})),
      /href="(?!#)/,
    );
  });

  it("let no text become an element, move the cursor or leave its cell", () => {
    const plain = pages([full("plain")]).map(shapeOf);
    for (const hostile of hostileTexts.filter((text) => text !== "" && text.isWellFormed())) {
      assert.deepEqual(pages([full(hostile)]).map(shapeOf), plain);
      for (const text of texts([full(hostile)])) assert.doesNotMatch(text, invisible);
      const markdown = comparisonMarkdown(compareRuns([{ name: hostile, runs: [full(hostile)] }])[0]!);
      assert.equal(columnCounts(markdown).length, 1);
    }
  });
});
