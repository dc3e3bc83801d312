import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import { labNormalForm } from "../../lab/index.ts";

const settlesWithinMs = 20_000;

/** The state of a lab's AWS, apart from which instance does which job: what a drill must leave unchanged. */
export const accountOf = (lab: string): Promise<unknown> => labNormalForm(lab);

/** Polls, since a group may still list an instance that it has replaced. */
export async function expectAccount(lab: string, before: unknown): Promise<void> {
  const deadline = Date.now() + settlesWithinMs;
  for (;;) {
    const now = await accountOf(lab);
    try {
      assert.deepEqual(now, before);
      return;
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
    await wait(200);
  }
}
