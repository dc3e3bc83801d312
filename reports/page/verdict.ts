import { count, listed, measuredParts } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedRun, JudgedSlo, VerdictFields, VerdictValue } from "../../runner/judging/index.ts";
import { outcomeOfWork } from "../words/events.ts";
import { wholeZones } from "../words/spared.ts";
import { notBack, recoveryName, restoredAfter } from "../words/recoveries.ts";
import { unitOf } from "../words/scaling.ts";
import { fieldsOf } from "../words/verdict/fields.ts";
import { middle, nothing, utcOf } from "../words/times.ts";
import {
  alarmWords,
  behindScore,
  exitMeaning,
  openFaults,
  plainWords,
  reasonOf,
  recoverCommand,
  scoreText,
  tally,
  usedInWords,
} from "../words/verdicts.ts";
import { section } from "./document.ts";
import { percent } from "./lanes.ts";
import { cell, figures, html, name, rowHead, tableHead, type Content, type Markup } from "./markup.ts";
import { lookOf, type Look } from "../words/looks.ts";

/** The warning that a fault may still be in force, which goes above everything else. */
export function alarm(run: JudgedRun): Markup | null {
  const open = openFaults(run);
  if (open.length === 0) return null;
  return html`<section class="alarm" role="alert" aria-labelledby="alarm">
<h2 id="alarm">${alarmWords.title}</h2>
<p>${alarmWords.faults(open.length)}:</p>
<ul>${open.map(
    (fault) =>
      html`<li><b>${name(fault.id)}</b>: ${name(fault.says)}${fault.error !== null && html`; it failed: ${name(fault.error)}`}${
        fault.undone && html`; ${alarmWords.undoSaid(fault.undone.atMs)}: ${name(fault.undone.said)}`
      }</li>`,
  )}</ul>
<p>${alarmWords.byHand(html`<code>${recoverCommand(run)}</code>`)}</p>
</section>`;
}

export function hero(run: JudgedRun): Markup {
  const { exitCode } = run.verdict;
  const look = lookOf(run.verdict);
  return html`<section class="hero ${look.tone}" aria-labelledby="verdict">
${verdictWord(look)}
<div class="sentence"><p class="headline">${figures(run.verdict.summary)}</p>${fieldList(run.verdict.fields)}
<p class="exit">exit code <b>${exitCode}</b> <span>${exitMeaning(exitCode)}</span></p></div>
</section>
<dl class="figures">${keyFigures(run).map(
    (figure) => html`<div><dt>${figure.name}</dt><dd><b>${figure.value}</b><small>${figure.detail}</small></dd></div>`,
  )}</dl>`;
}

/** @param maxLines of each field */
export function fieldList(fields: VerdictFields | undefined, maxLines?: number): Markup | null {
  const all = fieldsOf(fields, maxLines);
  if (all.length === 0) return null;
  return html`<dl class="fields">${all.map(
    ({ label, items }) =>
      html`<dt>${label}</dt>${items.map(
        ({ text, commands }) =>
          html`<dd>${figures(text)}${commands.map((command) => html`<pre class="command">${command}</pre>`)}</dd>`,
      )}`,
  )}</dl>`;
}

interface Figure {
  readonly name: string;
  readonly value: Content;
  readonly detail: Content;
}

function keyFigures(run: JudgedRun): Figure[] {
  return [
    held(run),
    hit(run),
    lastBack(run),
    scaled(run),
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

function hit(run: JudgedRun): Figure {
  if (run.measured)
    return {
      name: run.measured.of === "command" ? "the command" : "measured for",
      value: run.measured.toMs === null ? nothing : time(run.measured.toMs - run.measured.fromMs),
      detail: outcomeOfWork(run.measured),
    };
  const injected = run.faults.filter((fault) => fault.injectedMs !== null);
  const targets = new Set(injected.flatMap((fault) => fault.targets.map((target) => target.id)));
  const zones = run.plan ? wholeZones(run.plan) : [];
  if (injected.length === 0) return { name: "hit", value: "nothing", detail: plainWords.noFault };
  const { surge } = injected[0]!;
  if (surge && targets.size === 0)
    return { name: "peak load", value: `${Number(surge.peakRate.toFixed(2))}/s`, detail: name(surge.probe) };
  const isAll = injected.every((fault) => fault.targets.every(({ zone }) => zones.includes(zone)));
  const detail =
    zones.length > 0
      ? html`${isAll ? "" : "including "}all of ${name(listed(zones))}`
      : count(injected.length, "fault");
  return { name: "hit", value: count(targets.size, "target"), detail };
}

function scaled({ scaling: [first] = [] }: JudgedRun): Figure | null {
  if (!first) return null;
  return { name: `${unitOf(first)}s`, value: `${first.before} → ${first.peakReady}`, detail: name(first.target) };
}

function lastBack(run: JudgedRun): Figure | null {
  const expected = run.waterfall.filter(({ forGood, until }) => forGood === undefined && !until);
  if (expected.length === 0) return null;
  const missing = expected.filter((recovery) => recovery.whole === null);
  if (missing.length > 0) {
    return {
      name: notBack,
      value: `${missing.length} of ${expected.length}`,
      detail: name(listed(missing.map(recoveryName), 4)),
    };
  }
  const last = expected.reduce((left, right) => (middle(right.whole!) > middle(left.whole!) ? right : left));
  if (last.whole!.max === 0)
    return expected.some(restoredAfter)
      ? null
      : { name: "lost for a time", value: "none", detail: plainWords.noTargetDown };
  const { figure: value, error } = measuredParts(last.whole!);
  return {
    name: "slowest to recover",
    value,
    detail: html`${error !== undefined && html`${figures(error)} · `}${name(recoveryName(last))}`,
  };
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
  if (run.slos.length === 0) return html`<p>${plainWords.noSlo}</p>`;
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
