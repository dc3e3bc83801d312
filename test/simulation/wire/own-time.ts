import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import type { Clock } from "../../../runner/core/clock.ts";
import type { Rng } from "../../../runner/core/rng.ts";

interface Timer {
  readonly takeBack: () => void;
  unref(): Timer;
}

/**
 * The SDKs take timers and randomness from globals, and ids from Node, with no way to inject others. This swaps in the
 * simulation's while the work runs.
 */
export async function withOwnTime<T>(clock: Clock, rng: Rng, work: () => Promise<T>): Promise<T> {
  const { setTimeout: realSet, clearTimeout: realClear, setImmediate: realTurn } = globalThis;
  const realRandom = Math.random;
  const set = (task: (...args: unknown[]) => void, delayMs = 0, ...args: unknown[]): Timer => {
    const timer: Timer = { takeBack: clock.schedule(clock.now() + delayMs, () => task(...args)), unref: () => timer };
    return timer;
  };
  const clear = (timer: Timer | Parameters<typeof realClear>[0]): void =>
    typeof timer === "object" && "takeBack" in timer ? timer.takeBack() : realClear(timer);
  // Simulated time would run ahead of a real turn of the event loop.
  const atOnce = (task: (...args: unknown[]) => void, ...args: unknown[]): void => queueMicrotask(() => task(...args));
  Object.assign(globalThis, { setTimeout: set, clearTimeout: clear, setImmediate: atOnce });
  Math.random = () => rng.next();
  const realId = crypto.randomUUID;
  let ids = 0;
  crypto.randomUUID = () => `00000000-0000-4000-8000-${String((ids += 1)).padStart(12, "0")}`;
  syncBuiltinESMExports();
  try {
    return await work();
  } finally {
    Object.assign(globalThis, { setTimeout: realSet, clearTimeout: realClear, setImmediate: realTurn });
    Math.random = realRandom;
    crypto.randomUUID = realId;
    syncBuiltinESMExports();
  }
}
