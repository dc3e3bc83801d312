import type { Clock } from "../../core/index.ts";

const retryMs = 100;

/** Repeats `attempt` until it succeeds. @throws its last error once `signal` has aborted, as that says what is amiss */
export async function retryUntil<T>(signal: AbortSignal, clock: Clock, attempt: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (signal.aborted) throw error;
      await clock.sleep(retryMs);
    }
  }
}
