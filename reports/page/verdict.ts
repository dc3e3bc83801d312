import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedRun, JudgedSlo, VerdictValue } from "../../runner/judging/index.ts";
import { fieldList } from "../fields/render.ts";
import { nothing, utcOf } from "../words/times.ts";
import { behindScore, exitMeaning, reasonOf, scoreText, tally, usedInWords } from "../words/verdicts.ts";
import { section } from "./document.ts";
import { percent } from "./lanes.ts";
import { cell, figures, html, name, rowHead, tableHead, type Content, type Markup } from "./markup.ts";
import { lookOf, type Look } from "../words/looks.ts";

export function hero(run: JudgedRun): Markup {
  const { exitCode, summary, fields } = run.verdict;
  const look = lookOf(run.verdict);
  return html`<div class="verdict-card"><section class="hero ${look.tone}" aria-labelledby="verdict">
${verdictWord(look)}
<div class="sentence"><p class="headline">${figures(summary)}</p>
<p class="exit">exit code <b>${exitCode}</b> <span>${exitMeaning(exitCode)}</span></p></div>
</section>
${fieldList(fields, Infinity)}</div>
<dl class="figures">${keyFigures(run).map(
    (figure) => html`<div><dt>${figure.name}</dt><dd><b>${figure.value}</b><small>${figure.detail}</small></dd></div>`,
  )}</dl>`;
}

interface Figure {
  readonly name: string;
  readonly value: Content;
  readonly detail: Content;
}

/** Only what the fields above don't say. */
function keyFigures(run: JudgedRun): Figure[] {
  return [
    held(run),
    withoutLeader(run),
    { name: "score", value: scoreText(run.score.value), detail: name(behindScore(run.score)) },
    { name: "run", value: time(run.run.endMs - run.run.startMs), detail: utcOf(run.run.startedAt) },
  ].filter((figure) => figure !== null);
}

function held(run: JudgedRun): Figure {
  const count = run.slos.filter((slo) => slo.verdict === "held").length;
  const detail = count > 0 && count === run.slos.length ? "every one of them" : tally(run);
  return { name: "SLOs held", value: `${count} of ${run.slos.length}`, detail };
}

function withoutLeader(run: JudgedRun): Figure | null {
  if (run.leader.length === 0) return null;
  const gaps = run.leader.filter((one) => one.leader === null);
  const elections = new Set(run.leader.map((one) => one.term)).size - 1;
  return {
    name: "without a leader",
    value: gaps.length === 0 ? "never" : time(gaps.reduce((sum, gap) => sum + gap.toMs - gap.fromMs, 0)),
    detail: elections === 0 ? "no new term" : count(elections, "new term"),
  };
}

export function surprises(run: JudgedRun): Markup | null {
  const found = run.slos.filter(({ surprise }) => surprise !== undefined);
  if (found.length === 0) return null;
  return section(
    "surprises",
    "Surprises",
    html`<ul class="surprises">${found.map((slo) => html`<li><b>${figures(slo.name)}</b> ${figures(slo.surprise!)}</li>`)}</ul>`,
  );
}

export function objectives(run: JudgedRun): Markup {
  return html`<table class="slos" role="table">
${tableHead([["verdict"], ["SLO"], ["measured"], ["share of the limit", "chart"]])}
<tbody role="rowgroup">${run.slos.map(sloRow)}</tbody></table>`;
}

function sloRow(slo: JudgedSlo): Markup {
  return html`<tr role="row" class="${slo.verdict}">
${cell(badge(slo.verdict), "value")}
${rowHead(html`${figures(slo.name)}<small>${figures(slo.objective)} · probe ${name(slo.probe)}</small>`)}
${cell(html`<b class="measured">${figures(slo.measured)}</b>${reasonOf(slo) !== "" && html`<small>${figures(reasonOf(slo))}</small>`}${slo.expected !== undefined && html`<small>expected: ${figures(slo.expected)}</small>`}`)}
${cell(html`${usedBar(slo)}<small>${slo.margin === "" ? nothing : figures(slo.margin)}</small>`, "chart")}
</tr>`;
}

/** The limit is at four fifths of the bar, so that an overrun is visible. */
const allowed = 80;

export function usedBar(slo: JudgedSlo): Markup {
  if (slo.used === null || Number.isNaN(slo.used)) {
    return html`<svg class="used" width="100%" height="16" role="img" aria-label="not known">
<rect class="track unknown" width="${percent(allowed)}" y="3" height="10"/></svg>`;
  }
  const used = Math.max(0, slo.used) * allowed;
  const share = usedInWords(slo.used);
  return html`<svg class="used" width="100%" height="16" role="img" aria-label="${share}"><title>${share}</title>
<rect class="track" width="${percent(allowed)}" y="3" height="10"/>
<rect class="part ${slo.verdict}" width="${percent(Math.min(used, allowed))}" y="3" height="10"/>${
    used > allowed &&
    html`<rect class="over" x="${percent(allowed)}" width="${percent(Math.min(used, 100) - allowed)}" y="3" height="10"/>`
  }<line class="limit" x1="${percent(allowed)}" x2="${percent(allowed)}" y1="0" y2="16"/></svg>`;
}

export function sign(tone: Look["tone"]): Markup {
  const drawings: Readonly<Record<Look["tone"], Markup>> = {
    held: html`<polyline points="5,12.5 10,17.5 19,7"/>`,
    qualified: html`<circle cx="12" cy="12" r="7"/>`,
    broken: html`<line x1="6" y1="6" x2="18" y2="18"/><line x1="6" y1="18" x2="18" y2="6"/>`,
    inconclusive: html`<text x="12" y="20" text-anchor="middle">?</text>`,
  };
  return html`<svg class="sign" viewBox="0 0 24 24" aria-hidden="true">${drawings[tone]}</svg>`;
}

/** The large word at the top of a page. */
export function verdictWord({ tone, value, caveat }: Look, of = "Verdict"): Markup {
  return html`<div class="word">${sign(tone)}<h2 id="verdict"><span class="unseen-text">${of}: </span>${value}${caveat !== "" && html` <small>${caveat}</small>`}</h2></div>`;
}

/** @param verdict of an SLO, or the look of a run's */
export function badge(verdict: VerdictValue | Look): Markup {
  const { tone, label } = typeof verdict === "string" ? lookOf({ value: verdict }) : verdict;
  return html`<span class="badge ${tone}">${sign(tone)}${label}</span>`;
}
