// The page's script has these functions too, so nothing here may need more than the language itself.
import { nothing } from "../../runner/core/durations.ts";

/** Seconds with milliseconds, such as `12.345 s`; minus signs are real ones. */
export function seconds(durationMs: number): string {
  return Number.isFinite(durationMs) ? `${signed(durationMs / 1_000, 3)} s` : nothing;
}

/** A moment as it is counted in all reports: `t+12.345 s`, `t−0.500 s`; `t` is the first fault, or the run's start. */
export function moment(atMs: number): string {
  if (!Number.isFinite(atMs)) return nothing;
  return atMs < 0 && Math.round(atMs) !== 0 ? `t${seconds(atMs)}` : `t+${seconds(Math.abs(atMs))}`;
}

/** With this many decimal places; minus signs are real ones. */
export function signed(value: number, digits: number): string {
  const text = Math.abs(value).toFixed(digits);
  return value < 0 && Number(text) !== 0 ? `−${text}` : text;
}
