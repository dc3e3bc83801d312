import { messageOf, type Clock } from "../../core/index.ts";
import type { LockStore } from "../lock/record.ts";

/**
 * How often a watched harness renews its lock, and how long without a renewal until it counts as gone. Milliseconds.
 */
export const heartbeatMs = 1_000;
const silentMs = 5_000;
const lookEveryMs = 500;

/**
 * Waits until a remote harness is gone: its lock still exists, but is no longer renewed. Measured on this machine's
 * clock, from the last change seen. Concludes nothing while the lock is unreadable, since the harness can't renew it
 * then either.
 *
 * @param say a line for people
 * @returns `gone`, or `ended` when it has released the lock, or another holds it
 */
export async function untilGone(
  store: LockStore,
  run: string,
  clock: Clock,
  say: (line: string) => void,
): Promise<"gone" | "ended"> {
  let renewed = "";
  let heardMs = clock.now();
  let failure = "";
  for (;;) {
    await clock.sleep(lookEveryMs);
    try {
      const held = await store.read();
      if (held?.run !== run) return "ended";
      if (failure !== "") heardMs = clock.now();
      failure = "";
      if (held.renewed !== renewed) heardMs = clock.now();
      renewed = held.renewed;
      if (clock.now() - heardMs > silentMs) return "gone";
    } catch (error) {
      if (failure !== messageOf(error)) say(`${store.where} can't be read: ${messageOf(error)}`);
      failure = messageOf(error);
    }
  }
}
