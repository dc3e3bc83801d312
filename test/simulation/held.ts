import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import type { Clock } from "../../runner/core/clock.ts";

const lookEveryMs = 60_000;
let collect: (() => void) | undefined;

/**
 * What of this thread's memory somebody still holds. How quick the machine is does not matter, as all else is thrown
 * away first.
 */
function heldBytes(): number {
  if (!collect) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as () => void;
  }
  collect();
  return getHeapStatistics().used_heap_size;
}

/**
 * Looks now and then at how much more is held than at first.
 *
 * @returns a function that ends it, and tells the most
 */
export function watchHeld(clock: Clock): () => number {
  const atFirst = heldBytes();
  let most = 0;
  let takeBack = (): void => {};
  const look = (): void => void (most = Math.max(most, heldBytes() - atFirst));
  const again = (): void => {
    takeBack = clock.schedule(clock.now() + lookEveryMs, () => {
      look();
      again();
    });
  };
  again();
  return () => {
    takeBack();
    look();
    return most;
  };
}
