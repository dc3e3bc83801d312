import { nothing, rounded, time } from "./durations.ts";

/**
 * An error bar: the true value lies between the two. In milliseconds; instants count from the first fault (negative
 * before it), or from the start of the run if no fault was injected.
 */
export interface Bar {
  readonly min: number;
  readonly max: number;
}

/**
 * A measured duration: `1.24 s ± 0.02 s`; `1.12 s (300 ms to 1.42 s)` if its best figure is far from the middle; `at
 * most 1.42 s` if it may have been zero; `at least 3.1 s` if it hadn't ended.
 */
export function measuredTime(bar: Bar, bestMs = (bar.min + bar.max) / 2): string {
  const { figure, error } = measuredParts(bar, bestMs);
  return error === undefined ? figure : `${figure} ${error}`;
}

/** The same in two parts, for where the error is set in small type. */
export function measuredParts(
  bar: Bar,
  bestFigureMs = (bar.min + bar.max) / 2,
): { readonly figure: string; readonly error?: string } {
  const [min, max] = [Math.max(0, bar.min), Math.max(0, bar.max)];
  if (!Number.isFinite(min) || Number.isNaN(max)) return { figure: nothing };
  if (max === Infinity) return { figure: `at least ${time(min, "down")}` };
  if (min < 0.05 && max >= 0.1) return { figure: `at most ${time(max, "up")}` };
  const [middleMs, halfMs, bestMs] = [(min + max) / 2, (max - min) / 2, Math.min(max, Math.max(min, bestFigureMs))];
  if (halfMs >= 20 && Math.abs(middleMs - bestMs) > halfMs / 4)
    return { figure: time(bestMs), error: `(${time(min, "down")} to ${time(max, "up")})` };
  if (halfMs < 0.05) return { figure: time(middleMs) };
  const [unitMs, unit, digits] =
    middleMs < 999.5 ? ([1, "ms", 0] as const) : ([1_000, "s", halfMs < 1_000 ? 2 : 1] as const);
  const shown = rounded(middleMs / unitMs, digits);
  // The printed range must still contain the true value.
  return {
    figure: `${shown} ${unit}`,
    error: `± ${rounded(Math.max(max / unitMs - shown, shown - min / unitMs), digits, "up")} ${unit}`,
  };
}
