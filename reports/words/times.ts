import { measuredTime } from "../../runner/core/counts.ts";
import type { Bar } from "../../runner/core/index.ts";
import type { JudgedRun, Outage } from "../../runner/judging/index.ts";
import { nothing, roughTime, time } from "../../runner/core/durations.ts";
import { moment, seconds } from "./lengths.ts";
import { middle, zeroTimeOf } from "../data/times.ts";

export { nothing } from "../../runner/core/durations.ts";
export { moment } from "./lengths.ts";

type Timed = Pick<JudgedRun, "run">;

export function outageLength({ length: bar, lengthMs }: Outage): string {
  return measuredTime(bar, lengthMs);
}

/** `t+1.240 s ± 0.020 s`. */
export function momentWithError(bar: Bar): string {
  if (!Number.isFinite(bar.min)) return Number.isFinite(bar.max) ? `before ${moment(bar.max)}` : nothing;
  if (!Number.isFinite(bar.max)) return `after ${moment(bar.min)}`;
  return `${moment(middle(bar))} ± ${seconds((bar.max - bar.min) / 2)}`;
}

/** `2026-11-23 10:21:33.123 UTC`. */
export function utc(run: JudgedRun, atMs: number): string {
  return utcOf(isoOf(run, atMs));
}

/** `10:21:33.123`. */
export function clock(run: Timed, atMs: number): string {
  return isoOf(run, atMs)?.slice(11, 23) ?? nothing;
}

/** Formats an ISO 8601 time as `2026-11-23 10:21:33.123 UTC`; any other text is unchanged. */
export function utcOf(iso: string | null): string {
  if (iso === null) return nothing;
  const timeMs = Date.parse(iso);
  if (Number.isNaN(timeMs)) return iso;
  return `${new Date(timeMs).toISOString().replace("T", " ").replace("Z", "")} UTC`;
}

/** What "before" and "after" refer to in a verdict. A run that only measures has no fault. */
export function originOf({ measured }: Pick<JudgedRun, "measured">): string {
  if (!measured) return "the fault";
  return measured.of === "command" ? "the command began" : "the measurement began";
}

/** What `t` counts from, as a phrase. */
export function zeroOf(run: JudgedRun): string {
  if (run.run.firstFaultAt === null) return `the start of the run, ${utcOf(run.run.startedAt)}`;
  const what =
    run.measured === undefined
      ? "the first fault"
      : run.measured.of === "command"
        ? "the start of the command"
        : "the start of the measurement";
  return `${what}, ${utcOf(run.run.firstFaultAt)}`;
}

function isoOf(run: Timed, atMs: number): string | null {
  const time = new Date((zeroTimeOf(run) ?? Number.NaN) + atMs);
  return Number.isNaN(time.getTime()) ? null : time.toISOString();
}

/**
 * A measured length for a verdict: `21 s`, `about 4.9 s`, or `2 s to 4 s`, as its error bar gets wider.
 *
 * @param limitMs near it, more digits show which side the length is on
 */
export function lengthInWords({ min, max }: Bar, bestMs = (min + max) / 2, limitMs = -1): string {
  const show = (ms: number, rounding: "near" | "up" | "down"): string =>
    Math.abs(ms - limitMs) < limitMs / 10 ? time(ms, rounding) : roughTime(ms, rounding);
  if (max === Infinity) return `at least ${show(Math.max(0, min), "down")}`;
  if (min < max / 10 && !(min > limitMs && limitMs >= 0)) return `at most ${show(max, "up")}`;
  const isUndecided = min <= limitMs && limitMs < max;
  if (isUndecided || max - min > Math.max(max / 3, 1_000)) return `${show(min, "down")} to ${show(max, "up")}`;
  return `${max - min > max / 10 ? "about " : ""}${show(Math.min(max, Math.max(min, bestMs)), "near")}`;
}

export function offset(ms: number): string {
  return ms < 0 ? `${time(-ms)} before` : `${time(ms)} after`;
}
