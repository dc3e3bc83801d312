import { scaleLog } from "d3-scale";
import { time } from "../../runner/core/durations.ts";
import type { LatencySummary } from "../../runner/core/index.ts";
import type { JudgedProbe, JudgedStream, LatencySlice } from "../../runner/judging/index.ts";
import { slowdowns, usualGapMs, type Slowdown } from "../../runner/core/slowdowns.ts";
import { chartWords } from "../words/requests.ts";
import { anchorAt, block, laneRow, percent, stairs, stretched, verticalScale, type View } from "./lanes.ts";
import { html, type Markup } from "./markup.ts";

const box = { heightPx: 112, padPx: 10 } as const;
const curves = ["max", "p99", "p50"] as const;

/** With a longer interval, a slice has too few answers for a 99th percentile. */
const oftenEnoughMs = 50;

/** Anything faster is drawn at this value: the scale has no zero. */
const fastestMs = 0.1;

/** An infrequent probe has none, unless an SLO is about its latency. */
export function hasLatencyLane(probe: JudgedProbe, { latency }: JudgedStream, judged: boolean): boolean {
  return latency.length > 0 && (judged || probe.everyMs <= oftenEnoughMs);
}

/**
 * The latency of good answers, on a log scale as it spans four decades; null if there is nothing to show.
 *
 * @param judged whether an SLO is about its latency
 */
export function latencyLane(view: View, probe: JudgedProbe, stream: JudgedStream, judged: boolean): Markup | null {
  if (!hasLatencyLane(probe, stream, judged)) return null;
  const known = stream.latency.filter((slice) => curves.every((curve) => Number.isFinite(slice[curve])));
  const sliceMs = usualGapMs(known);
  const slices = known.filter(
    (slice) => slice.atMs + sliceMs / 2 >= view.axis.fromMs && slice.atMs - sliceMs / 2 <= view.axis.toMs,
  );
  if (slices.length === 0) return null;
  const y = heightScale(slices);
  const decades = y.ticks().filter((tick) => Number.isInteger(Math.log10(tick)));
  const scale = verticalScale(decades, y);
  return laneRow(view, {
    name: stream.name === probe.name ? html`${probe.name} latency` : html`${stream.name} latency`,
    detail: html`<span class="key p50">p50</span> <span class="key p99">p99</span> <span class="key max">max</span>, log scale`,
    label: `${stream.name} latency: ${inWords(slices)}`,
    heightPx: box.heightPx,
    drawing: [
      scale.lines,
      stretched(
        "curves",
        box.heightPx,
        curves.map((curve) => html`<path class="${curve}" d="${percentileStairs(slices, curve, view, y)}"/>`),
      ),
      scale.labels,
    ],
  });
}

function heightScale(slices: readonly LatencySlice[]) {
  const values = slices.flatMap((slice) => curves.map((curve) => Math.max(slice[curve], fastestMs)));
  const least = 10 ** Math.floor(Math.log10(Math.min(...values)));
  return scaleLog([least, Math.max(10 * least, ...values)], [box.heightPx - box.padPx, box.padPx]).nice();
}

/** The line breaks where slices are missing: there were no good answers. */
export function percentileStairs(
  slices: readonly LatencySlice[],
  curve: keyof LatencySummary,
  { axis }: View,
  y: (ms: number) => number,
): string {
  const halfMs = usualGapMs(slices) / 2;
  return stairs(
    slices.map(({ atMs, ...summary }, index) => ({
      // Slices can be closer than usual, and overlapping steps would draw a line backwards.
      fromMs: Math.max(atMs - halfMs, (atMs + (slices[index - 1]?.atMs ?? -Infinity)) / 2),
      toMs: Math.min(atMs + halfMs, (atMs + (slices[index + 1]?.atMs ?? Infinity)) / 2),
      y: y(Math.max(summary[curve] ?? 0, fastestMs)),
    })),
    axis,
  );
}

function inWords(slices: readonly LatencySlice[]): string {
  const worst = slices.reduce((left, right) => (right.max > left.max ? right : left));
  const p50s = slices.map((slice) => slice.p50).sort((left, right) => left - right);
  return `p50 usually ${time(p50s[Math.floor(p50s.length / 2)]!)}, the slowest good answer ${time(worst.max)}`;
}

/** A smaller factor is noise: a slice has only a few answers. */
const slower = 1.5;
/** If no second was this much slower, there is nothing to show. */
const worthShowing = 3;
const shades = [slower, 3, 10, 30] as const;
/** In percent of the lane: room for a figure, also on a phone. */
const figureGap = 16;
const slowdownPx = 18;

export const inTimes = (factor: number): string =>
  `${factor < 10 ? Math.round(factor * 10) / 10 : Math.round(factor)} ×`;

/** How much slower each second was than the baseline, for when nothing is down but everything is slow. */
export function slowdownLane(view: View, called: string, latencies: readonly LatencySlice[]): Markup | null {
  const found = slowdowns(latencies);
  const shown = found?.slices.filter(({ fromMs, factor }) => fromMs >= 0 && factor >= slower) ?? [];
  const worst = shown.reduce<Slowdown | undefined>(
    (most, one) => (one.factor > (most?.factor ?? 0) ? one : most),
    undefined,
  );
  if (!found || !worst || worst.factor < worthShowing) return null;
  return laneRow(view, {
    name: "slower",
    detail: `than ${time(found.usualMs)} before`,
    compact: true,
    label: `${called}: ${chartWords.slowdown(inTimes(worst.factor), worst.p50, found.usualMs)}`,
    heightPx: slowdownPx,
    drawing: [
      shown.map(({ fromMs, toMs, factor, p50 }) =>
        block(
          view.axis,
          {
            fromMs,
            toMs,
            look: `slower-${shades.findLastIndex((from) => factor >= from)}`,
            hint: `${inTimes(factor)} as long as before: p50 ${time(p50)}`,
          },
          0,
          slowdownPx,
        ),
      ),
      slowdownFigures(view, shown),
    ],
  });
}

/** Drawn over the blocks, which may be narrower than a figure: the worst first, then those that have room. */
function slowdownFigures({ axis }: View, slices: readonly Slowdown[]): Markup[] {
  const placed: { x: number; factor: number }[] = [];
  for (const { fromMs, toMs, factor } of slices.toSorted((a, b) => b.factor - a.factor)) {
    const x = axis.at((fromMs + toMs) / 2);
    const isInView = toMs > axis.fromMs && fromMs < axis.toMs;
    if (isInView && placed.every((other) => Math.abs(other.x - x) >= figureGap)) placed.push({ x, factor });
  }
  return placed.map(
    ({ x, factor }) =>
      html`<text class="factor" x="${percent(x)}" y="${slowdownPx / 2}" dy="0.35em" text-anchor="${anchorAt(x, 6)}">${inTimes(factor)}</text>`,
  );
}
