import { Refused, repeatEvery, type Clock } from "../core/index.ts";

const stallCheckMs = 250;
/** Timers on a busy machine are late by less than this. */
const shortestStallMs = 3_000;

export class StalePlan extends Refused {
  constructor(fault: string) {
    super([
      // Not about a run: a refusal.
      `fault ${fault}: firedrill itself stalled after it had looked at the platform, and what it was about to hit may have changed; run it again`,
    ]);
  }
}

export interface Stalls {
  /** If so, what this process saw before may be out of date. */
  since(ms: number): boolean;
  end(): void;
}

/** Stalls happen when the machine sleeps or is overloaded. */
export function watchForStalls(clock: Clock): Stalls {
  let awakeMs = clock.now();
  let overMs = -Infinity;
  const look = (): void => {
    const nowMs = clock.now();
    if (nowMs - awakeMs > shortestStallMs) overMs = nowMs;
    awakeMs = nowMs;
  };
  return {
    since(ms) {
      look();
      return overMs > ms;
    },
    end: repeatEvery(clock, stallCheckMs, look),
  };
}
