import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import type { Clock } from "../../../runner/core/clock.ts";
import type { Rng } from "../../../runner/core/rng.ts";

/** What `setTimeout` gives, for whoever clears it. */
interface Timer {
  readonly takeBack: () => void;
  unref(): Timer;
}

/**
 * The SDKs take their pauses and their chance from the globals, and ids come from Node: nobody can hand them others.
 * While the work goes on, those are the simulation's.
 */
export async function withOwnTime<T>(clock: Clock, rng: Rng, work: () => Promise<T>): Promise<T> {
  const { setTimeout: realSet, clearTimeout: realClear } = globalThis;
  const realRandom = Math.random;
  const set = (task: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]): Timer => {
    const timer: Timer = { takeBack: clock.schedule(clock.now() + delayMs, () => task(...args)), unref: () => timer };
    return timer;
  };
  const clear = (timer: Timer | Parameters<typeof realClear>[0]): void =>
    typeof timer === "object" && "takeBack" in timer ? timer.takeBack() : realClear(timer);
  Object.assign(globalThis, { setTimeout: set, clearTimeout: clear });
  Math.random = () => rng.next();
  const realId = crypto.randomUUID;
  let ids = 0;
  crypto.randomUUID = () => `00000000-0000-4000-8000-${String((ids += 1)).padStart(12, "0")}`;
  syncBuiltinESMExports();
  try {
    return await work();
  } finally {
    Object.assign(globalThis, { setTimeout: realSet, clearTimeout: realClear });
    Math.random = realRandom;
    crypto.randomUUID = realId;
    syncBuiltinESMExports();
  }
}
