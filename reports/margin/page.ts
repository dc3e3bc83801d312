import { scaleLinear } from "d3-scale";
import { line } from "d3-shape";
import type { Trial } from "../../runner/campaigns/index.ts";
import { percent } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { document, section } from "../page/document.ts";
import { rounded, timeAxis } from "../page/lanes.ts";
import { cell, figures, html, name, plainTable, rowHead, type Content, type Markup } from "../page/markup.ts";
import { badge } from "../page/verdict.ts";
import { lookOf, type Look } from "../words/looks.ts";
import {
  backAtText,
  brokenRuns,
  chartNote,
  marginWords,
  missOf,
  outcomeOf,
  qualificationsOf,
  refusedText,
  valueText,
  type Margin,
} from "../words/margin.ts";
import { wordingOf } from "../words/probes.ts";
import { nothing, utcOf } from "../words/times.ts";
import { alarmWords, plainWords } from "../words/verdicts.ts";
import { verdictInRow } from "../fields/render.ts";

const style = `
.hero.margin { display: block; } .hero.margin h2 { font-size: clamp(26px, 4vw, 44px); line-height: 1.15; text-transform: none; letter-spacing: -0.02em; text-wrap: balance; }
.hero.margin .headline { margin-top: 12px; font-size: 17px; }
.panels { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 290px), 1fr)); gap: 20px 28px; margin: 16px 0; }
.panels svg { width: 100%; max-width: 480px; overflow: visible; } .panels text { font: 12px var(--sans); fill: var(--faint); }
.panels .ground { stroke: var(--control); } .panels .ideal { stroke: var(--max); stroke-dasharray: 2 4; }
.panels .holds { fill: var(--good); opacity: 0.3; } .panels .edge { fill: var(--pending); opacity: 0.6; } .panels .breaks { fill: var(--bad); opacity: 0.1; }
.panels .peak { stroke: var(--accent); stroke-dasharray: 5 3; } .panels text.peak { fill: var(--accent); stroke: none; } .panels text.named { fill: var(--ink); font-weight: 600; }
.point { stroke: var(--card); stroke-width: 1.2; } a:hover .point, a:focus .point { stroke: var(--ink); stroke-width: 2; }
.point.held { fill: var(--good-deep); } .point.broken, .point.stays-down { fill: var(--bad); } .point.stays-down { stroke: var(--ink); }
.point.inconclusive { fill: none; stroke: var(--faint); stroke-width: 1.6; }
.legend .edge-key { background: var(--pending); } .legend .ideal-key { height: 0; border-top: 2px dotted var(--max); }
blockquote { margin: 0; padding: 2px 0 2px 18px; border-left: 4px solid var(--accent); font-size: 18px; max-width: 80ch; user-select: all; }
.trials th[scope='row'] { text-align: right; width: 5rem; }
.panels .mean { fill: none; stroke: var(--faint); stroke-width: 1.5; stroke-linejoin: round; }
@media (max-width: 720px) {
  .plain.trials { min-width: 0; } .trials thead, .trials td.num { display: none; } .trials, .trials tbody { display: block; }
  .trials tr { display: grid; grid-template-columns: 4rem auto 1fr; justify-items: start; } .trials td:nth-child(4) { grid-column: 1 / -1; padding-top: 0; }
}
`;

/** A margin as one page: no network, no script. Pure, and ends in one newline. */
export function marginPage(margin: Margin): string {
  const { title, drill, environment, range, allowed, startedAt, headline, ending, beyond, capacity, trials } = margin;
  const text = (value: number): string => valueText(value, range.unit);
  const needsHuman = margin.exitCode === 6;
  const alarm = ["stuck", "unhealthy"].includes(margin.stopped.code) ? plainWords.unhealthy : alarmWords.title;
  const body = html`<header class="top"><p class="kind">firedrill <span>margin</span></p>
<h1>${name(title)}</h1>
<p class="when">${name(drill)} in ${name(environment)} · <code>${range.name}</code> from ${text(range.from)} to ${text(allowed.upTo)} · ${utcOf(startedAt).slice(0, 16).replaceAll("-", "\u2011")} UTC</p></header>
<main>
${needsHuman && html`<section class="alarm" role="alert"><h2>${alarm}</h2><p>${name(ending!)}</p></section>`}
<section class="hero margin ${toneOf(margin)}"><h2>${figures(headline)}</h2>
${beyond !== null && html`<p class="headline">${figures(beyond)}</p>`}
<p class="exit">${figures(margin.certainty)} ${!needsHuman && ending !== null && name(ending)}</p></section>
<dl class="figures">${keyFigures(margin).map(([called, value, detail]) => html`<div><dt>${called}</dt><dd><b>${value}</b><small>${detail}</small></dd></div>`)}</dl>
${trials.length > 0 && charts(margin)}
${capacity !== null && section("capacity", "For the capacity plan", html`<blockquote>${figures(capacity)}</blockquote>`)}
${firstFailure(margin)}
${section("forecast", "Forecast and range", [
  html`<p>${figures(margin.forecast)}</p>`,
  refusedText(margin).map((text) => html`<p class="faint">${name(text)}</p>`),
  html`<pre class="command">${margin.command}</pre>`,
])}
${trials.length > 0 && section("runs", "The runs, in order", table(margin))}
</main>
<footer>${margin.margin} · exit code ${margin.exitCode} · the same as data: margin.json</footer>`;
  return `${document(`firedrill margin: ${drill}`, body, undefined, style).text}\n`;
}

function toneOf(margin: Margin): Look["tone"] {
  const value = margin.exitCode === 0 ? "held" : margin.exitCode === 1 ? "broken" : "inconclusive";
  return lookOf({ value, qualifications: qualificationsOf(margin) }).tone;
}

function keyFigures(margin: Margin): (readonly [called: string, value: string, detail: string])[] {
  const { holdsUpTo, breaksFrom, range, trials, proposal } = margin;
  const text = (value: number | null): string => (value === null ? nothing : valueText(value, range.unit));
  const detail = (value: number | null): string => (value === null ? "not found" : range.name);
  const down = brokenRuns(margin).find(({ after }) => after === "stays-down");
  const backAt = down && backAtText(down, margin);
  const held = trials.filter(({ result }) => result === "held").length;
  return [
    ["holds up to", text(holdsUpTo), detail(holdsUpTo)],
    ["breaks from", text(breaksFrom), detail(breaksFrom)],
    ["stays down at", text(down?.value ?? null), down ? "after the fault" : "not found"],
    ...(backAt ? [["recovers at", backAt, "with less load"] as const] : []),
    ...(proposal ? [["forecast", text(proposal.breaksFrom), missOf(margin) ?? "not settled"] as const] : []),
    ["runs", String(trials.length), `${held} held · ${roughTime(margin.tookMs)}`],
  ];
}

const phases = [
  ["before", "Before the fault"],
  ["during", "During the fault"],
  ["after", "After the fault"],
] as const;
type Phase = (typeof phases)[number][0];

/** The probe or load that the charts are about: the one that is varied, or else the one that tells runs apart best. */
function subjectOf({ loads, trials }: Margin): string {
  const all = trials.flatMap(({ answered, result }) => answered.map((one) => ({ ...one, result })));
  const mean = (of: string, result: Trial["result"]): number => {
    const shares = all.flatMap((one) => (one.of === of && one.result === result ? (one.during ?? []) : []));
    return shares.length === 0 ? 1 : shares.reduce((sum, share) => sum + share, 0) / shares.length;
  };
  const weightOf = ({ of, areRequests }: (typeof all)[number]): number =>
    Number(areRequests) + mean(of, "held") - mean(of, "broken") / 0.99;
  return loads[0] ?? all.toSorted((a, b) => weightOf(b) - weightOf(a))[0]?.of ?? "";
}

const shareOf = (trial: Trial, subject: string, phase: Phase): number | null =>
  trial.answered.find(({ of }) => of === subject)?.[phase] ?? null;

const shapes = {
  held: ["M-5.5 0a5.5 5.5 0 1 0 11 0a5.5 5.5 0 1 0-11 0", "holds"],
  broken: ["M0-7 7 0 0 7-7 0z", "breaks"],
  "stays-down": ["M-7-6H7L0 7z", "stays down"],
  inconclusive: ["M-4-4H4V4H-4z", "inconclusive"],
} as const;
const shapeOf = ({ result, after }: Trial): keyof typeof shapes => (after === "stays-down" ? after : result);
const linkTo = ({ run }: Trial): string => `../${encodeURIComponent(run)}/report.html`;

function charts(margin: Margin): Markup {
  const isLoad = margin.loads.length > 0;
  const subject = subjectOf(margin);
  const used = Object.entries(shapes).filter(([look]) => margin.trials.some((trial) => shapeOf(trial) === look));
  return section("charts", isLoad ? "Load offered and load answered well" : "Good answers at each value", [
    html`<p class="faint">${name(chartNote(subject, isLoad))}</p>`,
    html`<div class="panels">${phases.map(([phase, title]) => html`<div><h3>${title}</h3>${panel(margin, subject, phase, title)}</div>`)}</div>`,
    html`<ul class="legend">${used.map(
      ([look, [path, called]]) =>
        html`<li><svg width="16" height="16" viewBox="-8 -8 16 16" aria-hidden="true"><path class="point ${look}" d="${path}"/></svg>${called}</li>`,
    )}${margin.finding === "edge" && html`<li><i class="edge-key"></i>the edge lies here</li>`}<li><i class="ideal-key"></i>everything answered well</li></ul>`,
  ]);
}

const box = { width: 360, height: 290, left: 46, right: 350, top: 36, bottom: 248 } as const;

function panel(margin: Margin, subject: string, phase: Phase, title: string): Markup {
  const { trials, holdsUpTo, breaksFrom, peak, range, loads } = margin;
  const { left, right, top, bottom } = box;
  const isLoad = loads.length > 0;
  const most = 1.08 * Math.max(...trials.map(({ value }) => value), peak ?? 0, breaksFrom ?? 0) || 1;
  const across = scaleLinear([0, most], [left, right]);
  const up = scaleLinear([0, isLoad ? most : 1.08], [bottom, top]);
  const [x, y] = [(value: number) => rounded(across(value)), (value: number) => rounded(up(value))];
  const ticks =
    range.unit === "duration"
      ? timeAxis(0, most, 4).ticks
      : across.ticks(5).filter((tick) => range.unit !== "count" || Number.isInteger(tick));
  const tickText = (tick: number): string => (tick === 0 ? "0" : valueText(tick, isLoad ? "number" : range.unit));
  const band = (look: string, from: number | null, to: number | null): Content =>
    from !== null &&
    to !== null &&
    html`<rect class="${look}" x="${x(from)}" y="${top}" width="${rounded(x(to) - x(from))}" height="${bottom - top}"/>`;
  const points = trials.flatMap((trial) => {
    const share = shareOf(trial, subject, phase);
    return share === null ? [] : [{ trial, share, height: isLoad ? share * trial.value : share }];
  });
  const byValue = [...Map.groupBy(points, ({ trial }) => trial.value)].toSorted(([a], [b]) => a - b);
  const mean = line()(
    byValue.map(([value, own]) => [x(value), y(own.reduce((sum, { height }) => sum + height, 0) / own.length)]),
  );
  // Runs at one value are set side by side, so that none hides another.
  const point = ({ trial, share, height }: (typeof points)[number], index: number, all: typeof points): Content => {
    const look = shapeOf(trial);
    const asidePx = (index - (all.length - 1) / 2) * Math.min(5, 20 / all.length);
    return html`<a href="${linkTo(trial)}"><title>${valueText(trial.value, range.unit)}: ${percent(share)} answered well; ${outcomeOf(trial, margin)}</title><path class="point ${look}" transform="translate(${rounded(x(trial.value) + asidePx)} ${y(height)})" d="${shapes[look][0]}"/></a>`;
  };
  return html`<svg viewBox="0 0 ${box.width} ${box.height}" role="group" aria-label="${title}; the table of runs has the same figures">
${band("holds", 0, holdsUpTo)}${band("edge", holdsUpTo, breaksFrom)}${band("breaks", breaksFrom, most)}
${(isLoad ? ticks : [0, 0.25, 0.5, 0.75, 1]).map((tick) => html`<line class="${tick === 0 ? "ground" : "tick"}" x1="${left}" x2="${right}" y1="${y(tick)}" y2="${y(tick)}"/><text x="${left - 8}" y="${y(tick)}" dy="0.35em" text-anchor="end">${isLoad ? tickText(tick) : percent(tick)}</text>`)}
${ticks.map((tick) => html`<text x="${x(tick)}" y="${bottom + 20}" text-anchor="middle">${tickText(tick)}</text>`)}
<text x="0" y="${top - 22}">${isLoad ? "answered well, per second" : "good answers"}</text>
<text x="${(left + right) / 2}" y="${box.height - 4}" text-anchor="middle">${isLoad ? "offered, per second" : range.name}</text>
${holdsUpTo !== null && breaksFrom !== null && html`<text class="named" x="${x((holdsUpTo + breaksFrom) / 2)}" y="${top - 5}" text-anchor="middle">edge</text>`}
${peak !== null && html`<line class="peak" x1="${x(peak)}" x2="${x(peak)}" y1="${top}" y2="${bottom}"/><text class="peak" x="${x(peak) - 5}" y="${top + 14}" text-anchor="end">peak</text>`}
<line class="ideal" x1="${left}" y1="${y(isLoad ? 0 : 1)}" x2="${right}" y2="${y(isLoad ? most : 1)}"/>
<path class="mean" d="${mean ?? ""}"/>${byValue.map(([, own]) => own.map(point))}</svg>`;
}

function firstFailure(margin: Margin): Markup {
  const [trial] = brokenRuns(margin);
  return section("first-failure", "What failed first", [
    html`<p>${figures(margin.gaveOut ?? marginWords.noneBroke)}</p>`,
    trial &&
      html`<ol class="notes">${trial.gaveOut.map(
        (one) =>
          html`<li><span class="num">+${roughTime(one.atMs)}</span><span><b>${name(one.probe)}</b>: ${wordingOf(one).failed}<small>${name(one.why)}</small></span></li>`,
      )}</ol>${verdictInRow(trial.says, trial.fields, false)}<p class="more">${marginWords.onlyProbes} <a href="${linkTo(trial)}">Its report</a></p>`,
  ]);
}

function happened(trial: Trial, margin: Margin): Content {
  const { result, says, fields, figure } = trial;
  if (result === "inconclusive") return verdictInRow(says, fields, false);
  // A margin is meant to break some of its runs.
  return [
    verdictInRow(outcomeOf(trial, margin), fields, true),
    figure && html`<small>${name(figure.of)}: ${figures(figure.measured)}</small>`,
  ];
}

function table(margin: Margin): Markup {
  const subject = subjectOf(margin);
  return plainTable(
    [["run"], ["value", "num"], ["result"], ["what happened"], ...phases.map(([phase]) => [phase, "num"] as const)],
    margin.trials.map((trial, index) => {
      const shares = phases.map(([phase]) => shareOf(trial, subject, phase));
      return html`<tr role="row">${cell(html`<a href="${linkTo(trial)}">run&nbsp;${index + 1}</a>`)}${rowHead(figures(valueText(trial.value, margin.range.unit)))}${cell(badge(lookOf({ ...trial, value: trial.result })))}${cell(happened(trial, margin))}${shares.map((share) => cell(share === null ? nothing : `${Math.floor(share * 100)}%`, "num"))}</tr>`;
    }),
    "trials",
  );
}
