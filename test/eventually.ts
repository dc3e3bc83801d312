import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";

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

/** Polls a state until it is the expected one, and fails with the difference if it isn't in time. */
export async function settlesAt(expected: unknown, read: () => Promise<unknown>, withinMs = 20_000): Promise<void> {
  const deadline = performance.now() + withinMs;
  for (; ; await wait(200)) {
    const now = await read();
    if (isDeepStrictEqual(now, expected) || performance.now() > deadline) return assert.deepEqual(now, expected);
  }
}
