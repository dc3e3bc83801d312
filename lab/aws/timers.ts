export interface Timers {
  after(delayMs: number, action: () => void): void;

  every(periodMs: number, action: () => void): void;
  /** Resolves after the delay; never, if the timers are closed first. */
  delay(delayMs: number): Promise<void>;
  close(): void;
}

/** @param failed is called when an action throws: one that fails must not end the lab. */
export function createTimers(failed: (error: unknown) => void): Timers {
  const timeouts = new Set<NodeJS.Timeout>();
  const intervals = new Set<NodeJS.Timeout>();
  let closed = false;

  const guarded = (action: () => void): void => {
    try {
      action();
    } catch (error) {
      failed(error);
    }
  };

  const after = (delayMs: number, action: () => void): void => {
    if (closed) return;
    const timeout = setTimeout(() => {
      timeouts.delete(timeout);
      guarded(action);
    }, delayMs);
    timeouts.add(timeout);
  };

  return {
    after,
    every(periodMs, action) {
      if (closed) return;
      intervals.add(setInterval(() => guarded(action), periodMs));
    },
    delay: (delayMs) => new Promise((resolve) => after(delayMs, resolve)),
    close() {
      closed = true;
      for (const timeout of timeouts) clearTimeout(timeout);
      for (const interval of intervals) clearInterval(interval);
      timeouts.clear();
      intervals.clear();
    },
  };
}
