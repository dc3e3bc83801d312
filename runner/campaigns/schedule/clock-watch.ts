import { formatDuration } from "../../../scenarios/duration.ts";
import type { Clock } from "../../core/index.ts";

/** Smaller steps are routine clock corrections. */
const toleranceMs = 2_000;

/** A step of the wall clock, or a sleep of the machine. */
export interface ClockStep {
  /** By how much the clock was set, or for how long the machine slept. */
  readonly byMs: number;
  readonly says: string;
}

/**
 * Detects when the wall clock was set, and when this machine slept, which its monotonic time counts. A virtual machine
 * that was paused can't detect that: its clock is put forward afterwards, and that is what is reported.
 *
 * @returns a function to poll: it gives the step since its last call, or undefined
 */
export function watchClock(clock: Pick<Clock, "now" | "wall" | "slept">): () => ClockStep | undefined {
  let aheadMs = clock.wall() - clock.now();
  let sleptMs = clock.slept();
  return () => {
    const nowAheadMs = clock.wall() - clock.now();
    const byMs = Math.round(nowAheadMs - aheadMs);
    const asleepMs = Math.round(clock.slept() - sleptMs);
    // What is slewed bit by bit is no step, and must not add up to one.
    aheadMs = nowAheadMs;
    sleptMs += asleepMs;
    if (asleepMs >= toleranceMs) return { byMs: asleepMs, says: `this machine slept for ${formatDuration(asleepMs)}` };
    if (Math.abs(byMs) < toleranceMs) return undefined;
    return { byMs, says: `the clock was set ${byMs < 0 ? "back" : "forward"} by ${formatDuration(Math.abs(byMs))}` };
  };
}
