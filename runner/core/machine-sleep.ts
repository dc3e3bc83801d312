/** A machine's time sources, in milliseconds. */
export interface TimeSources {
  /** Can't be set. On Linux it pauses while the machine sleeps. */
  monotonicMs(): number;
  /** UTC. It jumps after a sleep, and also when someone sets it. */
  wallMs(): number;
  /** The time since boot, including sleep. Can't be set, and is slower to read. */
  upMs(): number;
}

/** If wall-clock and monotonic time diverge by this much, check why. */
const noticedMs = 250;
/** Smaller differences are noise, as some sources count whole seconds. Short sleeps add up until they exceed this. */
const shortestSleepMs = 1_500;

/**
 * Monotonic time that keeps running while the machine sleeps, so that deadlines survive a closed laptop. Setting the
 * wall clock changes nothing: a jump is only the cue to read the uptime, which can't be set.
 */
export function countSleep({ monotonicMs, wallMs, upMs }: TimeSources): { now(): number; slept(): number } {
  const upAheadMs = upMs() - monotonicMs();
  let wallAheadMs = wallMs() - monotonicMs();
  let sleptMs = 0;
  const now = (): number => {
    const awakeMs = monotonicMs();
    const aheadMs = wallMs() - awakeMs;
    if (Math.abs(aheadMs - wallAheadMs) > noticedMs) {
      wallAheadMs = aheadMs;
      const soFarMs = upMs() - awakeMs - upAheadMs;
      if (soFarMs - sleptMs > shortestSleepMs) sleptMs = soFarMs;
    }
    return awakeMs + sleptMs;
  };
  return {
    now,
    slept() {
      now();
      return sleptMs;
    },
  };
}
