import type { Clock } from "./clock.ts";

/** A timer later than this was delayed by its own process, so incoming data is still unread. */
const lateMs = 5;

/**
 * Calls `task` at `atMs`, like {@link Clock.schedule}, but after a stall only once the sockets have been read: Node
 * runs timers first, and would mistake a waiting answer for silence.
 *
 * @returns a function that cancels it
 */
export function scheduleOnceRead(clock: Clock, atMs: number, task: () => void): () => void {
  let takeBack = clock.schedule(atMs, () => {
    if (clock.now() - atMs <= lateMs) task();
    else takeBack = clock.schedule(clock.now() + lateMs, task);
  });
  return () => takeBack();
}

/**
 * How much longer than a check its underlying calls may take. Their own deadlines don't allow for stalls, so they must
 * not expire first.
 */
export const slackMs = 1000;
