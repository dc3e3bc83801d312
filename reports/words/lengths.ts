// The page's script includes these functions, so they may use nothing but plain JavaScript.
import { nothing } from "../../runner/core/durations.ts";

/** `12.345 s`, with a typographic minus sign. */
export function seconds(durationMs: number): string {
  return Number.isFinite(durationMs) ? `${signed(durationMs / 1_000, 3)} s` : nothing;
}

/** `t+12.345 s` or `t−0.500 s`, where `t` is the first fault, or the run's start. */
export function moment(atMs: number): string {
  if (!Number.isFinite(atMs)) return nothing;
  return atMs < 0 && Math.round(atMs) !== 0 ? `t${seconds(atMs)}` : `t+${seconds(Math.abs(atMs))}`;
}

/** A label on a time axis, which keeps to one unit: `150 s`, `−0.5 s`, `0`. */
export function tickName(atMs: number): string {
  return atMs === 0 ? "0" : `${atMs < 0 ? "−" : ""}${Math.round(Math.abs(atMs)) / 1_000} s`;
}

/** With a typographic minus sign. */
export function signed(value: number, digits: number): string {
  const text = Math.abs(value).toFixed(digits);
  return value < 0 && Number(text) !== 0 ? `−${text}` : text;
}
