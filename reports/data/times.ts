// Calculations with the times of a run.
import type { Bar } from "../../runner/core/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";

/** The best single figure for a bar; its finite end when one is infinite. */
export function middle(bar: Bar): number {
  if (!Number.isFinite(bar.max)) return bar.min;
  if (!Number.isFinite(bar.min)) return bar.max;
  return (bar.min + bar.max) / 2;
}

/** UTC of `t+0` in milliseconds since 1970; null when the run's times can't be read. */
export function zeroTimeOf({ run }: Pick<JudgedRun, "run">): number | null {
  const zeroMs = run.firstFaultAt === null ? Date.parse(run.startedAt) - run.startMs : Date.parse(run.firstFaultAt);
  return Number.isNaN(zeroMs) ? null : zeroMs;
}
