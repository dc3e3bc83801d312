import { DeadlineExceeded, withDeadline, type Clock } from "../core/index.ts";

const injectDeadlineMs = 30_000;
/**
 * Undoing waits for the injection: once the run is stopping, an injection that gets no answer may delay it only this
 * long.
 */
const stoppedDeadlineMs = 5_000;

/**
 * Puts a deadline on an injection, and shortens it once the run is stopping.
 *
 * @param waitsMs extra time that it spends waiting for others
 * @throws DeadlineExceeded when its time is over; whatever `inject` throws before
 */
export async function withInjectionDeadline<T>(
  {
    clock,
    what,
    waitsMs = 0,
    stopping,
  }: {
    readonly clock: Clock;
    readonly what: string;
    readonly waitsMs?: number | undefined;
    readonly stopping: AbortSignal;
  },
  inject: (deadline: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController();
  let takeBack = (): void => {};
  const onStop = (): void => {
    takeBack = clock.schedule(clock.now() + stoppedDeadlineMs, () =>
      late.abort(new DeadlineExceeded(`${what}, which the end of the run has cut short`, stoppedDeadlineMs)),
    );
  };
  if (stopping.aborted) onStop();
  else stopping.addEventListener("abort", onStop, { once: true });
  try {
    return await withDeadline(clock, injectDeadlineMs + waitsMs, what, inject, late.signal);
  } finally {
    takeBack();
    stopping.removeEventListener("abort", onStop);
  }
}
