export interface WorkQueueOptions {
  /** Works on one key; what it throws is logged, and the key is requeued. */
  readonly work: (key: string) => Promise<void>;
  readonly retryMs: number;
  readonly log: (line: string) => void;
}

/**
 * Keys to be looked at, one at a time. A key says only *that* something may be wrong with an object, never what. So one
 * that is added ten times before its turn is worked on once, and one that is added while it is worked on is worked on
 * again.
 *
 * @returns how to add one
 */
export function createWorkQueue({ work, retryMs, log }: WorkQueueOptions): (key: string) => void {
  const waiting = new Set<string>();
  let turn: Promise<unknown> = Promise.resolve();
  return function add(key) {
    if (waiting.has(key)) return;
    waiting.add(key);
    turn = turn
      .then(() => {
        waiting.delete(key);
        return work(key);
      })
      .catch((error: unknown) => {
        log(`${key}: ${String(error)}`);
        setTimeout(add, retryMs, key);
      });
  };
}
