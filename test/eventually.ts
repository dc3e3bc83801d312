import { setTimeout as wait } from "node:timers/promises";

/** Polls until there is an answer. The deadline is generous, as nothing is measured here. */
export async function eventually<T>(
  what: string,
  ask: () => Promise<T | undefined | false> | T | undefined | false,
  withinMs = 20_000,
): Promise<T> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const answer = await ask();
    if (answer !== undefined && answer !== false) return answer;
    if (performance.now() > deadline) throw new Error(`waited ${withinMs / 1000} s for: ${what}`);
    await wait(5);
  }
}
