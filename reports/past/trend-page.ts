import { scaleLinear, scalePoint } from "d3-scale";
import { line } from "d3-shape";
import type { Trend, TrendPoint, TrendSeries } from "../../runner/history/index.ts";
import { count } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import { document, section } from "../page/document.ts";
import { rounded } from "../page/lanes.ts";
import { cell, figures, html, labelledCell, name, plainTable, rowHead, type Markup } from "../page/markup.ts";
import { badge } from "../page/verdict.ts";
import { nothing, utcOf } from "../words/times.ts";
import { trendWords, trendChange, summedTime } from "../words/differences.ts";
import { plainWords } from "../words/verdicts.ts";
import { lookOfRow } from "../words/looks.ts";

const box = { width: 900, height: 200, left: 70, right: 20, top: 12, bottom: 26 } as const;

/** Recovery times across runs, with a chart and a table for each. Needs no network and no script. */
export function trendPage({ drill, series, leftOut, incomplete }: Trend): string {
  return `${
    document(
      `firedrill: ${drill} over time`,
      html`<header class="top"><p class="kind">firedrill <span>trend</span></p>
<h1>${name(drill)}</h1>
${leftOut > 0 && html`<p class="when">${trendWords.leftOut(leftOut)}</p>`}</header>
<main>
${incomplete !== undefined && html`<p role="alert">${name(incomplete)}</p>`}
${series.length === 0 && html`<p>${plainWords.noTimes}</p>`}
${series.map((one, index) => section(`series-${index}`, `${one.name} (${one.of})`, [one.subject !== undefined && html`<p>${name(one.subject)}</p>`, chart(one), html`<details><summary>${count(one.points.length, "run")} as a table</summary>${tableOf(one)}</details>`]))}
</main>`,
    ).text
  }\n`;
}

function chart({ name: called, of, points, change }: TrendSeries): Markup {
  // Scale to the times, not the limit: against a limit of minutes, nine times slower would be a small bump.
  const ends = points.map(({ ms, plusMs }) => ms + plusMs).filter(Number.isFinite);
  const x = scalePoint<number>(
    points.map((_, index) => index),
    [box.left, box.width - box.right],
  ).padding(0.5);
  const y = scaleLinear([0, Math.max(...ends, 1)], [box.height - box.bottom, box.top]).nice();
  const at = (index: number): number => rounded(x(index)!);
  const path = line<TrendPoint>(
    (_, index) => at(index),
    ({ ms }) => rounded(y(ms)),
  ).defined(({ ms }) => Number.isFinite(ms))([...points]);
  const limit = line<TrendPoint>(
    (_, index) => at(index),
    ({ limitMs }) => rounded(y(limitMs ?? 0)),
  ).defined(({ limitMs }) => limitMs !== null && y(limitMs) >= box.top)([...points]);
  const [first, last] = [points[0]!, points.at(-1)!];
  return html`<div class="lane trend"><svg viewBox="0 0 ${box.width} ${box.height}" width="100%" role="img" aria-label="${inWords(called, of, points)}">
${y.ticks(4).map((tick) => html`<line class="tick" x1="${box.left}" x2="${box.width - box.right}" y1="${rounded(y(tick))}" y2="${rounded(y(tick))}"/><text class="faint" x="${box.left - 8}" y="${rounded(y(tick))}" dy="0.35em" text-anchor="end">${time(tick)}</text>`)}
<g class="curves"><path class="p99" d="${path ?? ""}"/><path class="max" d="${limit ?? ""}"/></g>
${points.map((point, index) => mark(point, at(index), y))}
<text class="faint date" x="${points.length === 1 ? at(0) : box.left}" y="${box.height - 6}" text-anchor="${points.length === 1 ? "middle" : "start"}">${utcOf(first.startedAt).slice(0, 16)}</text>
${points.length > 1 && html`<text class="faint date" x="${box.width - box.right}" y="${box.height - 6}" text-anchor="end">${utcOf(last.startedAt).slice(0, 16)}</text>`}
${last.limitMs !== null && y(last.limitMs) < box.top && html`<text class="faint" x="${box.width - box.right}" y="${box.top}" text-anchor="end">↑ limit: ${time(last.limitMs)}</text>`}
</svg></div><p class="faint">${last.limitMs !== null && y(last.limitMs) >= box.top && figures(trendWords.dottedLimit(last.limitMs))}</p>${change && html`<p class="faint">${trendChange(change)}</p>`}`;
}

/** A dot with an error bar; hollow if the run was broken, and a cross at the top if the time hadn't ended. */
function mark(point: TrendPoint, x: number, y: (ms: number) => number): Markup {
  const { ms, plusMs, minusMs, run, verdict, startedAt } = point;
  const told = html`<title>${`${run}: ${summedTime(point)}, ${verdict}, ${utcOf(startedAt)}`}</title>`;
  if (!Number.isFinite(ms))
    return html`<g class="outage">${told}<line class="sure" x1="${x - 4}" x2="${x + 4}" y1="${box.top - 4}" y2="${box.top + 4}"/><line class="sure" x1="${x - 4}" x2="${x + 4}" y1="${box.top + 4}" y2="${box.top - 4}"/></g>`;
  const middle = rounded(y(ms));
  return html`<g class="${verdict === "broken" ? "fault" : "seen"}">${told}<line class="error" x1="${x}" x2="${x}" y1="${rounded(y(ms + plusMs))}" y2="${rounded(y(Math.max(0, ms - minusMs)))}"/><circle cx="${x}" cy="${middle}" r="4"/>${verdict === "broken" && html`<circle class="core" cx="${x}" cy="${middle}" r="2"/>`}</g>`;
}

function tableOf({ points }: TrendSeries): Markup {
  return plainTable(
    [["verdict"], ["run"], ["began"], ["took", "num"], ["allowed", "num"]],
    points.map(
      (point) =>
        html`<tr role="row">${cell(badge(lookOfRow(point)))}${rowHead(html`<code>${point.run}</code>`)}${labelledCell("began", utcOf(point.startedAt).slice(0, 16))}${labelledCell("took", figures(summedTime(point)), "num")}${labelledCell("allowed", point.limitMs === null ? nothing : figures(time(point.limitMs)), "num")}</tr>`,
    ),
    "stacked",
  );
}

function inWords(called: string, of: string, points: readonly TrendPoint[]): string {
  return `${called}, ${of}, over ${count(points.length, "run")}: ${summedTime(points[0]!)} at first, ${summedTime(points.at(-1)!)} in the newest`;
}
