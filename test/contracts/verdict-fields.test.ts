// Wherever a run's verdict is shown, so are its fields: under the same labels, in the same order, and escaped.
import assert from "node:assert/strict";
import { createWall } from "../../cli/watch/wall.ts";
import { evidencePage } from "../../reports/evidence/page.ts";
import { findingsCsv, testsCsv } from "../../reports/evidence/tables.ts";
import { loadFormats } from "../../reports/format.ts";
import { dayHtml } from "../../reports/gameday/html.ts";
import { dayMarkdown } from "../../reports/gameday/markdown.ts";
import { annotations, stepSummary } from "../../reports/gate/github.ts";
import { gateJunit } from "../../reports/gate/junit.ts";
import { gatePage } from "../../reports/gate/page.ts";
import { gateText } from "../../reports/gate/text.ts";
import { coveragePage } from "../../reports/past/coverage.ts";
import { indexPage } from "../../reports/past/index-page.ts";
import { surveyJunit } from "../../reports/survey/junit.ts";
import { surveyMarkdown } from "../../reports/survey/markdown.ts";
import { surveyPage } from "../../reports/survey/page.ts";
import { surveyText } from "../../reports/survey/text.ts";
import { closingSummary } from "../../reports/terminal/closing.ts";
import { closingLines, dayWords } from "../../reports/words/day-lines.ts";
import { noticeWords } from "../../reports/words/live.ts";
import { fieldLabels } from "../../reports/words/verdict/fields.ts";
import { evidenceOf, testedRun } from "../../runner/campaigns/evidence.ts";
import { coverageOf, dayRunOf } from "../../runner/campaigns/index.ts";
import { cellOfRun } from "../../runner/campaigns/survey/outcome.ts";
import { listingOf, summaryOf } from "../../runner/history/index.ts";
import type { JudgedRun, VerdictFields } from "../../runner/judging/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { verdictNotice } from "../../runner/notifying/notice.ts";
import { slackMessage } from "../../runner/notifying/slack.ts";
import { traceOf } from "../../runner/notifying/telemetry/telemetry-data.ts";
import { webhookMessage } from "../../runner/notifying/webhook.ts";
import { judge, judgeDay } from "../judged.ts";
import { sampleDay } from "../reports/gameday/sample-day.ts";
import { row, surveyOf } from "../reports/survey/sample.ts";
import { verdictJournals } from "../reports/verdict-journals.ts";
import { tested } from "../runner/campaigns/evidence/tested-runs.ts";
import { endedRun, gateDrill, gateResult } from "../runner/campaigns/gate/sample-gate.ts";
import { simulatedClock } from "../runner/simulated-clock.ts";
import { whyOf } from "../../reports/words/gate.ts";

const [formats, kinds] = await Promise.all([loadFormats(), loadKinds()]);
const journal = verdictJournals["broken: an outage that was too long"];

function withFields(lineOf: (key: string) => string[], run = judge(journal)): JudgedRun {
  const fields: VerdictFields = Object.fromEntries(Object.keys(fieldLabels).map((key) => [key, lineOf(key)]));
  return { ...run, verdict: { ...run.verdict, fields } };
}

const gateOf = (judged: JudgedRun, drills = 1) =>
  gateResult({
    exitCode: judged.verdict.exitCode,
    runs: Array.from({ length: drills }, (_, at) => endedRun(gateDrill(`d${at}`), judged.verdict.exitCode, { judged })),
  });

const dayOf = (run: JudgedRun) =>
  judgeDay(
    sampleDay().map((entry) =>
      entry.type === "drill.ended" && entry.step === 1
        ? { ...entry, code: run.verdict.exitCode, run: dayRunOf(run) }
        : entry,
    ),
  );

function surveyWith(judged: JudgedRun) {
  const { service, cells } = row("web");
  return surveyOf([{ service, cells: [cellOfRun(cells[0]!, gateOf(judged).runs[0]!)] }]);
}

const evidenceWith = (run: JudgedRun) =>
  evidenceOf([testedRun(run, tested(1, "broken").record)], [], { fromMs: 0, untilMs: Date.UTC(2100, 0) });

const historyWith = (run: JudgedRun): string =>
  indexPage(listingOf([{ summary: summaryOf(run), folder: run.run.id, hasPage: true, problems: [] }], {}, {}));

function coverageWith(run: JudgedRun): string {
  const coverage = coverageOf([summaryOf(run)], undefined, { environment: "lab", kinds, nowMs: Date.UTC(2100, 0) });
  return coveragePage({ ...coverage, warnings: [] }, new Map());
}

const slackOf = (run: JudgedRun) =>
  JSON.parse(slackMessage(verdictNotice(run, noticeWords)).body) as {
    text: string;
    blocks: { text?: { text: string } }[];
  };

type Renderers = Readonly<Record<string, (run: JudgedRun) => string>>;

/** These would act on markup. */
const withMarkup: Renderers = {
  "report.html": formats["html"]!.render,
  "report.md": formats["markdown"]!.render,
  "report.xml": formats["junit"]!.render,
  "Slack's blocks": (run) => JSON.stringify(slackOf(run).blocks),
  "Slack's fallback": (run) => slackOf(run).text,
  "a gate's page": (run) => gatePage(gateOf(run)),
  "a gate's summary": (run) => stepSummary(gateOf(run)),
  "a gate's JUnit": (run) => gateJunit(gateOf(run)),
  "a game day's page": (run) => dayHtml(dayOf(run)),
  "a game day's Markdown": (run) => dayMarkdown(dayOf(run)),
  "a survey's page": (run) => surveyPage(surveyWith(run)),
  "a survey's Markdown": (run) => surveyMarkdown(surveyWith(run)),
  "a survey's JUnit": (run) => surveyJunit(surveyWith(run)),
  "the history page": historyWith,
  "the coverage page": coverageWith,
  "the evidence page": (run) => evidencePage(evidenceWith(run), () => "runs/x"),
};

const asText: Renderers = {
  "firedrill report": (run) => formats["text"]!.render(run),
  "the closing screen": (run) => closingSummary(run, "runs/x"),
  "a gate in the terminal": (run) => gateText(gateOf(run)),
  "a gate's annotations": (run) => annotations(gateOf(run)).join("\n"),
  "a game day in the terminal": (run) => closingLines(dayOf(run), "").join("\n"),
  "the end of a game day's drill": (run) =>
    dayWords(String, String)
      .fieldLines({ code: 1, signal: null, run: dayRunOf(run), said: [] })
      .join("\n"),
  "a survey in the terminal": (run) => surveyText(surveyWith(run)),
  "a webhook's text": (run) => verdictNotice(run, noticeWords).says,
};

const asData: Renderers = {
  "report.json": formats["json"]!.render,
  "a webhook's verdict": (run) =>
    JSON.stringify(
      (JSON.parse(webhookMessage(verdictNotice(run, noticeWords), "key", 0).body) as { verdict: object }).verdict,
    ),
  "a trace": (run) => JSON.stringify(traceOf(run).attributes),
  "tests.csv": (run) => testsCsv(evidenceWith(run)),
  "findings.csv": (run) => findingsCsv(evidenceWith(run)),
};

describe("a verdict's fields", () => {
  const linesOf = (key: string): string[] => [`first of ${key}`, `second of ${key}`];
  const run = withFields(linesOf);

  for (const [place, render] of Object.entries({ ...withMarkup, ...asText, ...asData }))
    it(`are all in ${place}, in their order`, () => {
      const parts = Object.entries(fieldLabels).flatMap(([key, label]) => [
        ...(place in asData ? [] : [label]),
        ...linesOf(key),
      ]);
      const text = render(run);
      let at = 0;
      for (const part of parts) assert.notEqual((at = text.indexOf(part, at)), -1, part);
    });

  it("are in every format that is not only figures", () => {
    const without = Object.entries(formats).filter(([, format]) => !format.render(run).includes("first of cause"));
    assert.deepEqual(without.map(([name]) => name).sort(), ["csv", "openmetrics"]);
  });

  it("are on the live page once the run has ended", () => {
    const wall = createWall(simulatedClock());
    wall.take({ entries: journal, again: false });
    wall.picture();
    const { fields } = JSON.parse(wall.now()) as { fields: string };
    assert.match(fields, /<dt>Fault<\/dt><dd><bdi>etcd member peer-3 [^]*<dt>Impact<\/dt>/);
  });

  it("give the reason where a campaign reports a refusal", () => {
    const refused = {
      ...gateOf(run).runs[0]!,
      exitCode: 3,
      judged: { ...run, faults: [], verdict: { ...run.verdict, value: "inconclusive", exitCode: 3 } },
    } as const;
    const detail = "first of cause; second of cause";
    assert.deepEqual(cellOfRun(row("web").cells[0]!, refused).skipped, { code: "refused", detail });
    assert.equal(whyOf(refused), `${run.verdict.summary} Cause: ${detail}.`);
  });

  it("are escaped", () => {
    const hostile = withFields(() => ["<img src=x> \u202e"]);
    for (const [place, render] of Object.entries(withMarkup)) assert.ok(!render(hostile).includes("<img"), place);
    for (const [place, render] of Object.entries({ ...withMarkup, ...asText }))
      if (!/Slack|webhook/.test(place)) assert.ok(!render(hostile).includes("\u202e"), place);
  });

  it("are folded on a page of many runs if the run held, and left out of a terminal's table", () => {
    const held = withFields(linesOf, judge(verdictJournals["held: a short outage"]));
    for (const page of [historyWith(held), dayHtml(dayOf(held))])
      assert.match(page, /<details class="in-row"><summary><bdi>Held: [^<]*<\/bdi><\/summary><dl class="fields">/);
    assert.doesNotMatch(historyWith(run), /<details class="in-row">/);
    assert.ok(gateText(gateOf(held)).includes(held.verdict.summary));
    for (const text of [gateText(gateOf(held)), closingLines(dayOf(held), "").join("\n")])
      assert.doesNotMatch(text, /first of/);
  });

  it("stay within the limits of a pull request comment and of Slack, however long they are", () => {
    const long = withFields((key) => Array.from({ length: 200 }, (_, at) => `${key} ${at} ${"<@".repeat(2_000)}`));
    for (const text of [formats["markdown"]!.render(long), stepSummary(gateOf(long, 150))])
      assert.ok(text.length < 65_536, String(text.length));
    const { text, blocks } = slackOf(long);
    assert.ok([text, ...blocks.map((block) => block.text?.text ?? "")].every(({ length }) => length <= 3_000));
  });
});
