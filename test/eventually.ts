import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";

export type Ask<T> = () => Promise<T | undefined | false> | T | undefined | false;

interface Polling {
  /** Generous, as nothing is measured here. Keep it below the test's timeout, which says nothing of what was awaited. */
  readonly withinMs?: number;
  readonly everyMs?: number;
  /** Asks again after an error, as while a server starts. */
  readonly retryErrors?: boolean;
  /** The state to add to a timeout's message. */
  readonly show?: () => Promise<string> | string;
}

/** For real servers and whole runs, on a busy machine. */
export const patiently = { withinMs: 120_000, everyMs: 50 } satisfies Polling;

/**
 * Polls until there is an answer.
 * @param polling a number stands for `withinMs`
 */
export async function eventually<T>(what: string, ask: Ask<T>, polling: Polling | number = {}): Promise<T> {
  const options: Polling = typeof polling === "number" ? { withinMs: polling } : polling;
  const { withinMs = 20_000, everyMs = 5, retryErrors = false, show } = options;
  for (const deadline = performance.now() + withinMs; ; await wait(everyMs)) {
    let lastError = "";
    try {
      const answer = await ask();
      if (answer !== undefined && answer !== false) return answer;
    } catch (error) {
      if (!retryErrors) throw error;
      lastError = String(error);
    }
    if (performance.now() > deadline)
      throw new Error(
        [`waited ${withinMs / 1000} s for: ${what}`, lastError, await show?.()].filter(Boolean).join("\n"),
      );
  }
}

/** `eventually`, for a suite whose timeouts all show the same state. */
export const waiter =
  (show: () => Promise<string>) =>
  <T>(what: string, ask: Ask<T>): Promise<T> =>
    eventually(what, ask, { ...patiently, everyMs: 100, show });

/** Polls a state until it is the expected one, and fails with the difference if it isn't in time. */
export async function settlesAt(expected: unknown, read: () => Promise<unknown>, withinMs = 20_000): Promise<void> {
  let actual: unknown;
  await eventually("the expected state", async () => isDeepStrictEqual((actual = await read()), expected), {
    withinMs,
    everyMs: 200,
    show: () => new assert.AssertionError({ actual, expected, operator: "deepStrictEqual" }).message,
  });
}
