import { uptime } from "node:os";
import { countSleep } from "./machine-sleep.ts";

/** Injected time: the engine never reads the system clock directly. All times are in milliseconds. */
export interface Clock {
  /**
   * Monotonic and fractional, from an arbitrary origin. It keeps running while the machine sleeps, and can't be set.
   */
  now(): number;
  /** UTC, milliseconds since 1970. */
  wall(): number;
  /** How long the machine has slept since this clock started. */
  slept(): number;
  /**
   * Resolves after `durationMs` (at once when it isn't positive).
   *
   * @throws the signal's reason when `signal` aborts first
   */
  sleep(durationMs: number, signal?: AbortSignal): Promise<void>;
  /** Calls `task` once at `atMs` on {@link now}, or as soon as possible after. Returns a function that cancels it. */
  schedule(atMs: number, task: () => void): () => void;
}

const machine = countSleep({
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  upMs: () => uptime() * 1_000,
});
/**
 * Node's timers pause while the machine sleeps, so a longer timer checks the time this often, and is at most this late.
 */
const lookEveryMs = 1_000;

function schedule(atMs: number, task: () => void): () => void {
  let timer: NodeJS.Timeout;
  const wait = (): void => {
    const leftMs = atMs - machine.now();
    timer = leftMs > lookEveryMs ? setTimeout(wait, lookEveryMs) : setTimeout(task, Math.max(0, leftMs));
  };
  wait();
  return () => clearTimeout(timer);
}

export const realClock: Clock = {
  now: machine.now,
  wall: () => Date.now(),
  slept: machine.slept,
  async sleep(durationMs, signal) {
    signal?.throwIfAborted();
    if (durationMs <= 0) return;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onAbort = (): void => reject(signal?.reason);
    const takeBack = schedule(machine.now() + durationMs, resolve);
    signal?.addEventListener("abort", onAbort, { once: true });
    try {
      await promise;
    } finally {
      takeBack();
      signal?.removeEventListener("abort", onAbort);
    }
  },
  schedule,
};

/**
 * Runs `work` with a signal that aborts after `deadlineMs` or when `stop` does, and abandons it then even if it ignores
 * the signal.
 *
 * @throws DeadlineExceeded on timeout; the reason of `stop`; whatever `work` throws before that
 */
export async function withDeadline<T>(
  clock: Clock,
  deadlineMs: number,
  what: string,
  work: (signal: AbortSignal) => Promise<T>,
  stop?: AbortSignal,
): Promise<T> {
  stop?.throwIfAborted();
  const controller = new AbortController();
  const { promise: givenUp, reject } = Promise.withResolvers<never>();
  const giveUp = (reason: unknown): void => {
    reject(reason);
    controller.abort(reason);
  };
  const onStop = (): void => giveUp(stop?.reason);
  const takeBack = clock.schedule(clock.now() + deadlineMs, () => giveUp(new DeadlineExceeded(what, deadlineMs)));
  stop?.addEventListener("abort", onStop, { once: true });
  try {
    return await Promise.race([work(controller.signal), givenUp]);
  } finally {
    takeBack();
    stop?.removeEventListener("abort", onStop);
  }
}

/** A request that was not answered in time. */
export class DeadlineExceeded extends Error {
  override readonly name = "DeadlineExceeded";
  constructor(what: string, deadlineMs: number) {
    super(`${what}: no answer within ${Math.round(deadlineMs)} ms`);
  }
}
