import { createRetryBudget } from "../linkerd/retry-budget.ts";

/**
 * Each pod prints 20 statements a second. That limit comes from waiting, not from work, so it is the same on any
 * machine.
 */
const printers = 4;
const printMs = 200;
/** A timer that is late by up to this much doesn't cost capacity. */
const catchUpMs = 50;
const client = { attempts: 3, timeoutMs: 500 };

interface StatementsInput {
  now(): number;
  sleep(ms: number): Promise<void>;
  /** Whether the account could be read. A printer waits for that, and doesn't throw. */
  readAccount(account: string): Promise<boolean>;
}

/** @returns whether the statement came in time */
export type Statements = (account: string, hasBudget: boolean) => Promise<boolean>;

/**
 * A service that can stay down after its trouble is over. Its queue has no bound, and keeps the orders of clients that
 * have given up. Once the wait exceeds their timeout, every request is ordered three times, so above a third of the
 * capacity the queue never drains. A retry budget keeps that to a tenth more.
 */
export function createStatements({ now, sleep, readAccount }: StatementsInput): Statements {
  const queue: { readonly account: string; done(isPrinted: boolean): void }[] = [];
  const budget = createRetryBudget({ minRetriesPerSec: 1, percentCanRetry: 0.1, ttlMs: 10_000 });
  let idle = printers;

  async function print(): Promise<void> {
    idle -= 1;
    for (let order = queue.shift(), dueMs = now(); order; order = queue.shift()) {
      dueMs = Math.max(dueMs, now() - catchUpMs) + printMs;
      const [isRead] = await Promise.all([readAccount(order.account), sleep(dueMs - now())]);
      order.done(isRead);
    }
    idle += 1;
  }

  const attempt = (account: string): Promise<boolean> =>
    new Promise((resolve, reject) => {
      queue.push({ account, done: resolve });
      sleep(client.timeoutMs).then(() => resolve(false), reject);
      if (idle > 0) print().catch(reject);
    });

  return async (account, hasBudget) => {
    budget.deposit(now());
    for (let attempts = 1; !(await attempt(account)); attempts += 1)
      if (attempts === client.attempts || (hasBudget && !budget.withdraw(now()))) return false;
    return true;
  };
}
