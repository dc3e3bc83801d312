import type { Clock } from "../../core/index.ts";

const pause = { firstMs: 1_000, longestMs: 60_000 };

/** Retries until it is done, however long that takes; the pauses grow to a minute. */
export async function untilDone(clock: Clock, attempt: () => Promise<boolean>): Promise<void> {
  let pauseMs = pause.firstMs;
  while (!(await attempt())) {
    await clock.sleep(pauseMs);
    pauseMs = Math.min(2 * pauseMs, pause.longestMs);
  }
}
