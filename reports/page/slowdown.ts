import { time } from "../../runner/core/durations.ts";
import type { LatencySlice } from "../../runner/judging/index.ts";
import { block, laneRow, type View } from "./lanes.ts";
import { usualGapMs } from "./latency.ts";
import type { Markup } from "./markup.ts";

/** Below this a slice is as quick as before: it is only a few answers. */
const slower = 1.5;
/** If no second was this much slower, there is nothing to show. */
const worthShowing = 3;
/** The factor at which each shade begins. */
const shades = [slower, 3, 10, 30] as const;
/** Times below this say more about this machine than about the platform. */
const leastMs = 1;
/** With more there is no room for figures. */
const mostFigures = 60;
const heightPx = 18;

export interface Slowdown {
  readonly fromMs: number;
  readonly toMs: number;
  readonly p50: number;
  /** How many times as long as before the first fault. */
  readonly factor: number;
}

/** Each slice beside the median before the first fault, at which times begin; none where too little was seen before. */
export function slowdowns(
  latencies: readonly LatencySlice[],
): { readonly usualMs: number; readonly slices: readonly Slowdown[] } | undefined {
  const known = latencies.filter(({ atMs, p50 }) => Number.isFinite(atMs) && p50 > 0);
  const halfMs = usualGapMs(known) / 2;
  const before = known
    .filter(({ atMs }) => atMs + halfMs <= 0)
    .map(({ p50 }) => p50)
    .sort((a, b) => a - b);
  if (before.length < 2) return undefined;
  const usualMs = Math.max(leastMs, before[Math.floor(before.length / 2)]!);
  return {
    usualMs,
    slices: known.map(({ atMs, p50 }) => ({ fromMs: atMs - halfMs, toMs: atMs + halfMs, p50, factor: p50 / usualMs })),
  };
}

export const inTimes = (factor: number): string =>
  `${factor < 10 ? Math.round(factor * 10) / 10 : Math.round(factor)} ×`;

/** How much worse each second was than before, as where nothing is down and everything slow. Null where nothing was. */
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
    label: `${called}: the median answer took up to ${inTimes(worst.factor)} as long as before the fault, ${time(worst.p50)} instead of ${time(found.usualMs)}`,
    heightPx,
    drawing: shown.map(({ fromMs, toMs, factor, p50 }) =>
      block(
        view.axis,
        {
          fromMs,
          toMs,
          look: `slower-${shades.findLastIndex((from) => factor >= from)}`,
          hint: `${inTimes(factor)} as long as before: p50 ${time(p50)}`,
          ...(shown.length <= mostFigures ? { text: inTimes(factor) } : {}),
        },
        0,
        heightPx,
      ),
    ),
  });
}
