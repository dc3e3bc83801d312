import type { Clock } from "./clock.ts";
import { exitCodes, ExpectedError } from "./errors.ts";

/** The parent process that has started this one and waits for its result. */
export interface OwnerProcess {
  readonly pid: number;
  /** For messages: `its gate 20260131T093000Z-gate-7f3a`. */
  readonly name: string;
}

const pollEveryMs = 250;

/**
 * Runs `work` with a signal that aborts when the owner dies, or has died already. The kernel gives an orphan another
 * parent however its own ended, so this needs nothing from the owner, and a reused process id can't mislead it.
 */
export async function whileOwned<T>(
  owner: OwnerProcess,
  clock: Clock,
  work: (orphaned: AbortSignal) => Promise<T>,
): Promise<T> {
  const orphaned = new AbortController();
  let cancel = (): void => {};
  const poll = (): void => {
    if (process.ppid === owner.pid) cancel = clock.schedule(clock.now() + pollEveryMs, poll);
    else orphaned.abort(new ExpectedError(`${owner.name} died`, exitCodes.interrupted));
  };
  poll();
  try {
    return await work(orphaned.signal);
  } finally {
    cancel();
  }
}
