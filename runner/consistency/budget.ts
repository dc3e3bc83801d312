import type { Clock } from "../core/index.ts";
import type { Budget } from "./facts.ts";

export const noLimit: Budget = { over: () => false, memoryBytes: Infinity };

/** A time limit from now, on this clock, and a memory limit for a search's cache. */
export function budgetOf(clock: Pick<Clock, "now">, withinMs: number, memoryBytes: number): Budget {
  const endMs = clock.now() + withinMs;
  return { over: () => clock.now() >= endMs, memoryBytes };
}
