import { scaleLinear, scaleUtc } from "d3-scale";
import { line as pathThrough } from "d3-shape";
import { time } from "../../runner/core/durations.ts";
import type { JudgedRun, JudgedStream, Outage } from "../../runner/judging/index.ts";
import { affectedBy } from "../words/affected.ts";
import { cut } from "../data/cut.ts";
import { moment, momentWithError, outageLength } from "../words/times.ts";
import { segmentInWords } from "../words/verdicts.ts";
import { html, type Content, type Markup } from "./markup.ts";

/** In the drawing's own units. It is stretched to the available width; its strokes are not. */
const drawingWidth = 1_000;

/** A drawing with a height in pixels that fills the available width. */
export function stretched(look: string, heightPx: number, drawing: Content): Markup {
  return html`<svg class="${look}" width="100%" height="${heightPx}" viewBox="0 0 ${drawingWidth} ${heightPx}" preserveAspectRatio="none">${drawing}</svg>`;
}

/** Not clamped like the axis: a step may begin before the chart does. */
export function across(axis: Axis): (atMs: number) => number {
  return scaleLinear([axis.fromMs, axis.toMs], [0, drawingWidth]);
}

/** Nobody sees more than a tenth of a pixel. */
export function rounded(value: number): number {
  return Math.round(value * 10) / 10;
}

/** The hairlines of a vertical scale, and their labels, which go on top of the curves. */
export function verticalScale(
  ticks: readonly number[],
  y: (value: number) => number,
  text = (value: number) => time(value),
) {
  return {
    lines: ticks.map(
      (tick) => html`<line class="tick" x1="0" x2="100%" y1="${rounded(y(tick))}" y2="${rounded(y(tick))}"/>`,
    ),
    labels: ticks.map(
      (tick) => html`<text class="scale" x="4" y="${rounded(y(tick))}" dy="-0.3em">${text(tick)}</text>`,
    ),
  };
}

export interface Step {
  readonly fromMs: number;
  readonly toMs: number;
  /** In pixels from the top. */
  readonly y: number;
}

/** A step line, broken at gaps. */
export function stairs(steps: readonly Step[], axis: Axis): string {
  const x = across(axis);
  const corners = steps.flatMap((step, index): (readonly [number, number] | null)[] => {
    const stair = [
      [x(step.fromMs), step.y],
      [x(step.toMs), step.y],
    ] as const;
    return follows(steps[index - 1], step) ? [...stair] : [null, ...stair];
  });
  return (
    pathThrough<readonly [number, number] | null>()
      .defined((corner) => corner !== null)
      .x((corner) => corner![0])
      .y((corner) => corner![1])
      .digits(1)(corners) ?? ""
  );
}

/** Whether there is no significant gap between two spans. */
export function follows(before: Omit<Step, "y"> | undefined, after: Omit<Step, "y">): boolean {
  return before !== undefined && after.fromMs - before.toMs < (after.toMs - after.fromMs) / 2;
}

/** Positions are percentages, so that charts fill the width without a script. */
export interface Axis {
  readonly fromMs: number;
  readonly toMs: number;
  /** From 0 to 100; clamped, even for infinity. */
  at(atMs: number): number;
  /** In milliseconds. */
  readonly ticks: readonly number[];
}

/** @param count the maximum number of ticks */
export function timeAxis(fromMs: number, toMs: number, count = 10): Axis {
  const from = Number.isFinite(fromMs) ? fromMs : 0;
  const to = Number.isFinite(toMs) && toMs - from >= 1 ? toMs : from + 1;
  const scale = scaleLinear([from, to], [0, 100]).clamp(true);
  return {
    fromMs: from,
    toMs: to,
    at: (atMs) => (Number.isNaN(atMs) ? 0 : scale(Math.min(Math.max(atMs, from), to))),
    ticks: ticksOf(from, to, count),
  };
}

/** Round seconds for a minute or two, round minutes beyond that. At most `most`, so that labels don't overlap. */
function ticksOf(fromMs: number, toMs: number, most: number): number[] {
  const round =
    toMs - fromMs < 120_000
      ? (count: number) => scaleLinear([fromMs, toMs], [0, 1]).ticks(count)
      : (count: number) =>
          scaleUtc([new Date(fromMs), new Date(toMs)], [0, 1])
            .ticks(count)
            .map((tick) => tick.getTime());
  for (let count = most; count > 1; count -= 1) {
    const ticks = round(count);
    if (ticks.length <= most) return ticks;
  }
  return [];
}

export function axisOf(run: JudgedRun): Axis {
  const ends = [
    run.run.startMs,
    run.run.endMs,
    ...run.phases.flatMap((phase) => [phase.fromMs, phase.toMs]),
    ...run.lives.flatMap((life) => life.segments.flatMap((segment) => [segment.fromMs, segment.toMs])),
  ].filter(Number.isFinite);
  return timeAxis(Math.min(...ends), Math.max(...ends));
}

export function percent(value: number): string {
  return `${Number(value.toFixed(3))}%`;
}

/** Anchors a label so that it stays inside the chart. */
export function anchorAt(position: number, edge = 3): "start" | "middle" | "end" {
  if (position < edge) return "start";
  return position > 100 - edge ? "end" : "middle";
}

export interface View {
  readonly axis: Axis;
  readonly gridId: string;
}

interface Lane {
  readonly name: Content;
  readonly detail?: Content;
  /** The detail goes next to the name, for lanes that are one line high. */
  readonly compact?: boolean;
  /** For screen readers. */
  readonly label: string;
  readonly heightPx: number;
  readonly drawing: Content;
}

export function laneRow(view: View, lane: Lane): Markup {
  return html`<div class="lane${lane.compact && " compact"}">
<div class="lane-name"><span>${lane.name}</span>${lane.detail && html`<small>${lane.detail}</small>`}</div>
<svg class="lane-chart" role="img" aria-label="${lane.label}" width="100%" height="${lane.heightPx}">
<use href="#${view.gridId}"/>${lane.drawing}</svg>
</div>`;
}

export interface Block {
  readonly fromMs: number;
  readonly toMs: number;
  readonly look: string;
  /** The tooltip. */
  readonly hint: string;
  /** Clipped to the block. */
  readonly text?: Content;
}

/** Has a minimum width, so that no short outage is lost. */
export function block(
  axis: Axis,
  { fromMs, toMs, look, hint, text }: Block,
  y: number,
  heightPx: number,
): Markup | null {
  if (toMs < axis.fromMs || fromMs > axis.toMs) return null;
  const x = axis.at(fromMs);
  const width = Math.max(0, axis.at(toMs) - x);
  const place = html`x="${percent(x)}" y="${y}" width="${percent(width)}" height="${heightPx}"`;
  if (text === undefined) return html`<rect class="block ${look}" ${place}><title>${hint}</title></rect>`;
  return html`<svg ${place}><rect class="block ${look}" width="100%" height="100%"><title>${hint}</title></rect>${
    text !== "" && html`<text class="in ${look}" x="5" y="${heightPx / 2}" dy="0.35em">${text}</text>`
  }</svg>`;
}

type Segment = JudgedStream["segments"][number];

const lookOf = ({ value, late, partial, firing }: Segment): Segment["value"] | "late" | "partial" | "firing" =>
  firing ? "firing" : late ? "late" : partial ? "partial" : value;

/**
 * Merges segments too short to see, so that a flapping stream doesn't bloat the page: the worst value within each
 * thousandth of the width wins.
 */
export function drawable(segments: JudgedStream["segments"], axis: Axis): JudgedStream["segments"] {
  const rank = { good: 0, late: 1, partial: 1, unknown: 2, bad: 3, firing: 3 } as const;
  const joined: Segment[] = [];
  for (const segment of segments) {
    const last = joined.at(-1);
    const tiny = (one: { fromMs: number; toMs: number }): boolean => axis.at(one.toMs) - axis.at(one.fromMs) < 0.1;
    // A gap in the data stays a gap.
    const touches = last && tiny({ fromMs: last.toMs, toMs: segment.fromMs });
    if (touches && (lookOf(last) === lookOf(segment) || (tiny(last) && tiny(segment)))) {
      const worse = rank[lookOf(segment)] > rank[lookOf(last)] ? segment : last;
      joined[joined.length - 1] = { ...worse, fromMs: last.fromMs, toMs: segment.toMs };
    } else {
      joined.push(segment);
    }
  }
  return joined;
}

/** A stream's answers as a row of blocks. */
export function strip(axis: Axis, segments: readonly Segment[], y: number, heightPx: number): Content {
  return drawable(segments, axis).map((segment) =>
    block(axis, { ...segment, look: lookOf(segment), hint: segmentHint(segment) }, y, heightPx),
  );
}

const stripPx = 14;
const bracketPx = 18;

export function streamLane(view: View, stream: JudgedStream, name: Content, label: string, detail?: Content): Markup {
  const { axis } = view;
  // Late answers that prove no outage show in the strip alone.
  const outages = stream.outages
    .filter(({ late, length }) => !late || length.min > 0)
    .filter((outage) => (outage.end?.max ?? Infinity) >= axis.fromMs && outage.start.min <= axis.toMs);
  return laneRow(view, {
    name,
    detail,
    label,
    heightPx: outages.length > 0 ? stripPx + bracketPx + 8 : stripPx + 8,
    drawing: [brackets(axis, outages, stripPx + 13), strip(axis, stream.segments, 4, stripPx)],
  });
}

function segmentHint(segment: Segment): string {
  return `${segmentInWords(segment)}\n${moment(segment.fromMs)} to ${moment(segment.toMs)}, ${time(segment.toMs - segment.fromMs)}`;
}

/** The longest outages are drawn, without labels where those would overlap. */
const most = { brackets: 60, texts: 3 };

function brackets(axis: Axis, outages: readonly Outage[], y: number): Content {
  const byLength = [...outages].sort((left, right) => right.lengthMs - left.lengthMs);
  const { shown } = cut(byLength, most.brackets);
  const texts: BracketText[] = [];
  for (const text of shown.map((outage) => bracketText(axis, outage))) {
    if (texts.length < most.texts && texts.every((other) => text.from > other.to || text.to < other.from))
      texts.push(text);
  }
  // Texts last, so that no mark is drawn across one.
  return [shown.map((outage) => bracket(axis, outage, y)), texts.map((text) => drawnText(text, y))];
}

/** Thick where the outage is certain; thin, with whiskers, for the error bars. */
function bracket(axis: Axis, outage: Outage, y: number): Markup {
  const end = outage.end ?? { min: axis.toMs, max: axis.toMs };
  return html`<g class="${outage.late ? "stall" : "outage"}"><title>${!outage.late && "outage of "}${outageInWords(outage)}: ${outage.why}
from ${momentWithError(outage.start)} to ${outage.end === null ? "after the run" : momentWithError(outage.end)}</title>
${line(axis, outage.start.max, Math.max(outage.start.max, end.min), y, "sure")}
${errorBar(axis, outage.start, y)}${outage.end && errorBar(axis, outage.end, y)}</g>`;
}

function outageInWords(outage: Outage): string {
  return `${outage.late ? "stalled for " : ""}${outageLength(outage)}${outage.end === null ? ", no end seen" : ""}${outage.partial ? `, affecting ${affectedBy(outage)}` : ""}`;
}

interface BracketText {
  readonly outage: Outage;
  readonly text: string;
  readonly x: number;
  readonly anchor: "start" | "middle" | "end";
  /** The room that it takes with its bracket, which no other text may cover. */
  readonly from: number;
  readonly to: number;
}

/** In percent, on a page of medium width. */
const letterWidth = 1.2;

/** On the side where there is room; on the bracket itself when it takes nearly all of the width. */
function bracketText(axis: Axis, outage: Outage): BracketText {
  const [left, right] = [axis.at(outage.start.min), axis.at(outage.end?.max ?? axis.toMs)];
  const text = outageInWords(outage);
  const width = text.length * letterWidth;
  if (right < 68) return { outage, text, x: right, anchor: "start", from: left, to: right + width };
  if (left > 32) return { outage, text, x: left, anchor: "end", from: left - width, to: right };
  const x = (left + right) / 2;
  return { outage, text, x, anchor: "middle", from: Math.min(left, x - width / 2), to: Math.max(right, x + width / 2) };
}

/** Carries its time range, so that the script can keep it in view. */
function drawnText({ outage, text, x, anchor }: BracketText, y: number): Markup {
  const look = anchor === "middle" ? "note over" : "note";
  const dx = { start: 5, middle: 0, end: -5 }[anchor];
  const until = outage.end && html` data-to="${outage.end.max}"`;
  return html`<text class="${look}" data-from="${outage.start.min}"${until} x="${percent(x)}" y="${y}" dx="${dx}" dy="0.35em" text-anchor="${anchor}">${text}</text>`;
}

export function errorBar(
  axis: Axis,
  bar: { readonly min: number; readonly max: number },
  y: number,
  halfPx = 4,
): Markup {
  const whiskers = [bar.min, bar.max].map((edge) => upright(axis, edge, y - halfPx, y + halfPx, "error"));
  return html`${line(axis, bar.min, bar.max, y, "error")}${whiskers}`;
}

export function line(axis: Axis, fromMs: number, toMs: number, y: number, look: string): Markup {
  return html`<line class="${look}" x1="${percent(axis.at(fromMs))}" x2="${percent(axis.at(toMs))}" y1="${y}" y2="${y}"/>`;
}

export function upright(
  axis: Axis,
  atMs: number,
  y1: number | string,
  y2: number | string,
  look: string,
): Markup | null {
  if (!(atMs >= axis.fromMs && atMs <= axis.toMs)) return null;
  const x = percent(axis.at(atMs));
  return html`<line class="${look}" x1="${x}" x2="${x}" y1="${y1}" y2="${y2}"/>`;
}

/** The background that all lanes share: a hairline at each tick, a dashed line at each injection. */
export function grid(view: View, run: JudgedRun): Markup {
  const injections = cut([...new Set(run.faults.map((fault) => fault.injectedMs))], 40).shown.filter(
    (atMs) => atMs !== null,
  );
  return html`<svg class="defs" aria-hidden="true" width="0" height="0">
<symbol id="${view.gridId}" width="100%" height="100%">${view.axis.ticks.map((tick) =>
    upright(view.axis, tick, "0", "100%", "tick"),
  )}${injections.map((atMs) => upright(view.axis, atMs, "0", "100%", "injection"))}</symbol></svg>`;
}
