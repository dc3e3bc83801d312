import assert from "node:assert/strict";
import format from "../../../reports/html.ts";
import type { JudgedFault, JudgedRun } from "../../../runner/judging/index.ts";
import { judge } from "../../judged.ts";
import { answers, instance, JournalBuilder } from "../../runner/journal-builder.ts";
import { brokenRun, heldRun, requestsRun, sampleRuns } from "../sample-runs.ts";

const all = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, found]) => found!);
const judged = (journal: JournalBuilder): JudgedRun => judge(journal.end(1_000, 10_000).entries);
const terminated = (): JournalBuilder => new JournalBuilder().fault(0, "zone", [instance(3)]);

/** The chart of the whole run. Positions are read back as times, to a tenth of a second. */
function chartOf(run: JudgedRun): { labels: string[]; secondsOf(mark: RegExp): number[][]; text: string } {
  const [, from, to, text = ""] =
    /class="lanes" data-from="(.+?)" data-to="(.+?)"([^]*?)(?:class="lanes"|id="readout")/.exec(format.render(run))!;
  const second = (percent: number): number =>
    Math.round((Number(from) + ((Number(to) - Number(from)) * percent) / 100) / 100) / 10 + 0;
  const ends = (tag: string): number[] => {
    const [x, other] = all(tag, / (?:x|x1|x2|width)="([\d.]+)%"/g).map(Number) as [number, number];
    return [x, tag.includes(" x2=") ? other : x + other].map(second);
  };
  return {
    text,
    labels: all(text, /class="lane-chart" role="img" aria-label="([^"]*)"/g),
    secondsOf: (mark) => all(text, mark).map(ends),
  };
}

/** The element that places a block of this class: the block, or the frame around it and its text. */
const block = (look: string): RegExp =>
  new RegExp(`(<svg [^>]*>(?=<rect class="block ${look}" width)|<rect class="block ${look}" x=[^>]*>)`, "g");
const line = (look: string): RegExp => new RegExp(`(<line class="${look}" [^>]*>)`, "g");

describe("the timeline of the page", () => {
  const writes = (value: "b" | "u"): JudgedRun =>
    judged(
      terminated().observe("writes", [
        ...answers(-5_000, 2_000),
        ...answers(2_000, 4_000, value),
        ...answers(4_000, 10_000),
      ]),
    );
  const cutOff = (): JournalBuilder => new JournalBuilder().fault(0, "zone", [instance(3)], {}, "zone-partition");
  const undone = (): JudgedRun =>
    judged(cutOff().add(3_000, "fault.undone", { fault: "zone", verified: true, said: "is back" }));
  const withFault = (run: JudgedRun, keys: Partial<JudgedFault>): JudgedRun => ({
    ...run,
    faults: run.faults.map((one) => ({ ...one, ...keys })),
  });

  const drawn: [what: string, run: () => JudgedRun, mark: RegExp, seconds: number[][]][] = [
    ["bad answers", () => writes("b"), block("bad"), [[2, 4]]],
    [
      "good answers",
      () => writes("b"),
      block("good"),
      [
        [-5, 2],
        [4, 10],
      ],
    ],
    ["unknown answers", () => writes("u"), block("unknown"), [[2, 4]]],
    ["an outage", () => writes("b"), line("sure"), [[2, 4]]],
    [
      "the error bars of an outage",
      () => writes("b"),
      /<line class="sure" [^>]*>\n(<line class="error" [^>]*>)/g,
      [[2, 2]],
    ],
    ["a phase", () => writes("b"), block("phase-recover"), [[1, 10]]],
    ["the injection", () => writes("b"), line("injection"), [[0, 0]]],
    ["a fault until its undo", undone, block("fault-span done"), [[0, 3]]],
    [
      "a fault that the platform ended before its undo",
      () => withFault(undone(), { injectedMs: 500, healedWithinMs: 2_000 }),
      block("fault-span done"),
      [[0.5, 2]],
    ],
    [
      "a chore whose injection does the work",
      () => withFault(judged(terminated()), { injectedMs: 4_000, tookMs: 4_000 }),
      block("fault-span done"),
      [[0, 4]],
    ],
    [
      "a chore whose undo only cleans up",
      () => ({
        ...withFault(undone(), { injectedMs: 1_000, tookMs: 1_000 }),
        plan: { ...heldRun.plan!, faults: [{ ...heldRun.plan!.faults[0]!, id: "zone", undoOnlyCleansUp: true }] },
      }),
      block("fault-span done"),
      [[0, 1]],
    ],
    ["a kill, which has no bar", () => judged(terminated()), block("fault-span done"), []],
    ["the undo", undone, line("undo"), [[3, 3]]],
    ["a fault that is still in place", () => judged(cutOff()), block("fault-span open"), [[0, 10]]],
    [
      "a latency limit that only applies during recovery",
      () => requestsRun,
      /class="limit-line">(<line [^>]*>)\n[^>]*>p99/g,
      [[4.2, 21]],
    ],
  ];
  for (const [what, run, mark, seconds] of drawn)
    it(`draws at its time: ${what}`, () => assert.deepEqual(chartOf(run()).secondsOf(mark), seconds));

  it("draws the time without a leader, and each state of a machine", () => {
    const chart = chartOf(heldRun);
    const seconds = (spans: readonly { fromMs: number; toMs: number }[]): number[][] =>
      spans.map(({ fromMs, toMs }) => [fromMs, toMs].map((ms) => Math.round(ms / 100) / 10 + 0));
    const pending = heldRun.lives.flatMap(({ segments }) => segments).filter(({ state }) => state === "pending");
    assert.deepEqual(
      chart.secondsOf(block("no-leader")),
      seconds(heldRun.leader.filter(({ leader }) => leader === null)),
    );
    assert.equal(pending.length, 4);
    assert.deepEqual(new Set(chart.secondsOf(block("pending"))), new Set(seconds(pending)));
  });

  const described: [sample: string, label: RegExp][] = [
    ["requests", /^time axis from t−6\.000 s to t\+21\.200 s; .* 2026-11-23 10:21:39\.000 UTC$/],
    ["requests", /^faults: cut, .* injected at t\+0\.008 s; undone at t\+4\.200 s: the policy is gone$/],
    ["requests", /^pay: 1134 good, 187 bad, 19 unknown; 1 outage, .* 4\.6 s \(4\.49 s to 4\.62 s\)$/],
    ["requests", /^pay requests: 1340 due, 50 a second at most; 1191 answered, 187 failed; the fewest 0 of 10 /],
    ["requests", /^pay failures: 65 × refused, 12 × reset, 53 × timeout, 40 × 5xx, 17 × wrong answer, 19 × skipped/],
    [
      "requests",
      /^pay latency: p50 usually 4\.5 ms, .* 456 ms; limit p50 ≤ 10 ms; limit p99 ≤ 250 ms; limit max ≤ 1 s$/,
    ],
    ["requests", /^pay: the median answer took up to 44 × as long .* 196 ms instead of 4\.4 ms$/],
    ["requests", /^shop\/read failures: 18 × timeout; up to 35% /],
    ["requests", /^shop\/read, its shadow requests: 540 due/],
    ["held", /^writes latency: p50 usually /],
    [
      "node-loss",
      /^faults: node, node-loss on worker ip-10-200-1-10, agent-4wdls, web-69bc4ccb7c-9vjfx \(eu-west-1a\)/,
    ],
    ["node-loss", /^api\/write: 56 good, 0 bad, 0 unknown; 1 possible outage, .* at most 3\.51 s$/],
    ["node-loss", /^ip-10-200-1-10\S* in eu-west-1a: .* not ready from /],
    ["node-loss", /^web-69bc4ccb7c-m57b4 in .* ready from /],
  ];
  it("describes each kind of lane in words", () => {
    const labels = Object.fromEntries(
      [...new Set(described.map(([sample]) => sample))].map((sample) => [sample, chartOf(sampleRuns[sample]!).labels]),
    );
    assert.deepEqual(
      described.filter(([sample, label]) => !labels[sample]!.some((one) => label.test(one))),
      [],
    );
  });

  it("draws slower answers higher up, within their lane", () => {
    for (const run of [heldRun, requestsRun]) {
      const { text } = chartOf(run);
      const [p50, p99] = ["p50", "p99"].map((curve) =>
        all(all(text, new RegExp(`<path class="${curve}" d="([^"]*)"`, "g"))[0]!, /,([\d.-]+)/g).map(Number),
      ) as [number[], number[]];
      assert.ok(p50.length > 10 && new Set(p99).size > 1);
      assert.ok(p50.every((y, index) => p99[index]! >= 0 && p99[index]! <= y && y <= 132));
      assert.ok(p50.some((y, index) => p99[index]! < y));
    }
  });
});

describe("the rest of the page", () => {
  it("has only the sections for which the run has something to show", () => {
    const sections = (run: JudgedRun): string => all(format.render(run), /<h2 id="(\w+)"/g).join(" ");
    assert.equal(
      sections(requestsRun),
      "verdict objectives timeline events faults probes requests shadows run environment again",
    );
    assert.equal(
      sections(sampleRuns["node-loss"]!),
      "verdict objectives timeline recovery events faults probes notes run environment again",
    );
  });

  it("colours the run and each SLO by its verdict, and draws how much of the limit was used", () => {
    for (const run of [heldRun, brokenRun, requestsRun]) {
      const page = format.render(run);
      assert.deepEqual(all(page, /<section class="hero (\w+)"/g), [run.verdict.value]);
      assert.deepEqual(
        all(page, /<span class="badge (\w+)"/g),
        run.slos.map(({ verdict }) => verdict),
      );
      assert.deepEqual(
        all(page, /<rect class="part \w+" width="([\d.]+)%"/g).map((width) => Math.round(Number(width))),
        run.slos.flatMap(({ used }) => (used === null ? [] : [Math.round(80 * Math.min(1, used))])),
      );
    }
  });

  it("marks the slowest step of each recovery, and draws it longest", () => {
    const run = sampleRuns["node-loss"]!;
    const page = format.render(run);
    assert.deepEqual(
      all(page, /class="slowest">\n<th[^>]*>([^<]*)/g),
      run.waterfall.map(({ slowest }) => slowest),
    );
    const pod = all(page, /(<table class="recovery"[^]*?<\/table>)/g).at(-1)!;
    const widths = (look: string): number[] =>
      all(pod, new RegExp(`<rect class="${look}" [^>]*width="([\\d.]+)%"`, "g")).map(Number);
    assert.ok(widths("step").length > 3 && widths("step slowest")[0]! > Math.max(...widths("step")));
  });
});
