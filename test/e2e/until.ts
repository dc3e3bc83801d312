import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { labStatus, type LabStatus } from "../../lab/index.ts";

/** Generous, as machines that run all tests at once are slow. */
const patienceMs = 120_000;

type Ask<T> = () => Promise<T | undefined | false> | T | undefined | false;

/**
 * Returns a function that polls until there is an answer.
 * @param shown added to a failure's message
 */
export const waiter =
  (shown: () => Promise<string>) =>
  async <T>(what: string, ask: Ask<T>): Promise<T> => {
    const deadline = performance.now() + patienceMs;
    for (;;) {
      const answer = await ask();
      if (answer !== undefined && answer !== false) return answer;
      if (performance.now() > deadline) assert.fail(`waited ${patienceMs / 1000} s for: ${what}\n${await shown()}`);
      await wait(100);
    }
  };

/** @returns the first lab status that matches */
export const untilStatus = (
  lab: string,
  what: string,
  holds: (status: LabStatus) => boolean | Promise<boolean>,
): Promise<LabStatus> =>
  waiter(async () => JSON.stringify((await labStatus(lab)).members))(what, async () => {
    const status = await labStatus(lab);
    return (await holds(status)) && status;
  });
