import { ExpectedError, type Clock } from "../../core/index.ts";
import type { LockStore } from "../lock/record.ts";
import { freeDeadLock } from "../lock/shared-lock.ts";
import { untilDone } from "./process.ts";

/** A store that is gone for good must not keep a process alive for ever. */
const maxOutageMs = 6 * 3_600_000;

/**
 * Releases the lock of a run that has left nothing, once its process is gone and the store answers again.
 *
 * @throws ExpectedError, the store's last one, if it stays down
 */
export async function releaseUntilDone(store: LockStore, run: string, clock: Clock): Promise<void> {
  const untilMs = clock.now() + maxOutageMs;
  await untilDone(clock, async () => {
    try {
      await freeDeadLock(store, run, clock);
      return (await store.read())?.run !== run || clock.now() > untilMs;
    } catch (error) {
      if (!(error instanceof ExpectedError) || clock.now() > untilMs) throw error;
      return false;
    }
  });
}
