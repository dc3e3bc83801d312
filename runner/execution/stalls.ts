import type { Clock } from "../core/index.ts";

const lookEveryMs = 250;
/** A busy machine is late by less. */
const shortestMs = 3_000;

export interface Stalls {
  /** Whether this process has stalled since then: what it saw before may be out of date. */
  since(ms: number): boolean;
  end(): void;
}

/** Notices when this process stalls, as when the machine sleeps or is overloaded. */
export function watchForStalls(clock: Clock): Stalls {
  let awakeMs = clock.now();
  let overMs = -Infinity;
  let takeBack = (): void => {};
  const look = (): void => {
    const nowMs = clock.now();
    if (nowMs - awakeMs > shortestMs) overMs = nowMs;
    awakeMs = nowMs;
  };
  const again = (): void => {
    look();
    takeBack = clock.schedule(clock.now() + lookEveryMs, again);
  };
  again();
  return {
    since(ms) {
      look();
      return overMs > ms;
    },
    end: () => takeBack(),
  };
}
