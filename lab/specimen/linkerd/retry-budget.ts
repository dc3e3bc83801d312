export interface RetryBudgetOptions {
  /** This many retries per second are always allowed. */
  readonly minRetriesPerSec: number;
  /** And this share of the requests: 0.2 is one in five. */
  readonly percentCanRetry: number;
  readonly ttlMs: number;
}

/** The defaults of linkerd 1.x. */
export const usualRetryBudget: RetryBudgetOptions = { minRetriesPerSec: 10, percentCanRetry: 0.2, ttlMs: 10_000 };

/** Keeps retries from becoming most of the load on a service that is in trouble. */
export interface RetryBudget {
  deposit(nowMs: number): void;
  withdraw(nowMs: number): boolean;
}

const slots = 10;

/** Counts in a window that moves by a tenth of its length. */
export function createRetryBudget({ minRetriesPerSec, percentCanRetry, ttlMs }: RetryBudgetOptions): RetryBudget {
  const slotMs = ttlMs / slots;
  const requests = new Float64Array(slots);
  const retries = new Float64Array(slots);
  let current = 0;

  const slotAt = (nowMs: number): number => {
    const wanted = Math.floor(nowMs / slotMs);
    for (let slot = Math.max(current + 1, wanted - slots + 1); slot <= wanted; slot++) {
      requests[slot % slots] = 0;
      retries[slot % slots] = 0;
    }
    current = Math.max(current, wanted);
    return current % slots;
  };
  const sum = (counts: Float64Array): number => counts.reduce((total, count) => total + count, 0);
  return {
    deposit: (nowMs) => void requests[slotAt(nowMs)]!++,
    withdraw(nowMs) {
      const slot = slotAt(nowMs);
      const allowed = (minRetriesPerSec * ttlMs) / 1_000 + percentCanRetry * sum(requests);
      if (sum(retries) + 1 > allowed) return false;
      retries[slot]!++;
      return true;
    },
  };
}
