import type { Clock } from "../../runner/core/index.ts";

/** Announcements besides each full minute, in milliseconds before the end. */
const saidMs = [30_000, 10_000, 5_000, 4_000, 3_000, 2_000, 1_000];

/**
 * Counts down, announcing the time left each minute, and each second towards the end.
 *
 * @throws the reason of `stop` when that aborts
 */
export async function countDown(
  forMs: number,
  clock: Clock,
  say: (leftMs: number) => void,
  stop: AbortSignal,
): Promise<void> {
  const untilMs = clock.now() + forMs;
  const minutes = Array.from({ length: Math.floor(forMs / 60_000) }, (_, index) => (index + 1) * 60_000).reverse();
  const moments = [...new Set([forMs, ...minutes, ...saidMs])]
    .filter((leftMs) => leftMs <= forMs && leftMs > 0)
    .sort((a, b) => b - a);
  for (const leftMs of moments) {
    await clock.sleep(untilMs - leftMs - clock.now(), stop);
    say(leftMs);
  }
  await clock.sleep(untilMs - clock.now(), stop);
}
