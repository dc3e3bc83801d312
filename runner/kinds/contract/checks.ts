/** What a run relies on when it calls a fault. */
import assert from "node:assert/strict";
import type { FaultDescription } from "../plugins/protocol.ts";
import type { Check, Trial } from "./trial.ts";

const ofEveryFault: Record<string, Check> = {
  async "has the same targets each time"(trial) {
    const ids = (await trial.list()).map(({ id }) => id);
    assert.deepEqual(
      ids,
      trial.targets.map(({ id }) => id),
      "targets returned other ids when it was called again",
    );
  },

  async "prepares without changing anything, and returns JSON"(trial) {
    await trial.prepare();
    await trial.assertUnchanged("prepare");
  },

  async "is inactive before inject"(trial) {
    await prepareInactive(trial);
    await trial.assertUnchanged("prepare or isActive");
  },

  // One test, as a fault without an undo can only be injected once.
  async "is active after inject, and only on its target"(trial) {
    const others = trial.targets.filter((one) => one !== trial.target);
    assert.ok(others.length > 0, "there is only one target; add a second, to show that it is left alone");
    const inactive = [];
    for (const other of others)
      if ((await trial.prepare(other)) && (await trial.status(other)) === "inactive") inactive.push(other);
    await injectActive(trial);
    await trial.assertUnchanged(`inject on ${trial.target.name}`, others);
    for (const other of inactive)
      assert.ok((await trial.status(other)) === "inactive", `isActive is true for ${other.name}, which was not hit`);
  },
};

const ofUndo: Record<string, Check> = {
  async "is undone in a new process, from its JSON state alone"(trial) {
    await injectActive(trial);
    await trial.undo();
  },

  async "can be undone twice"(trial) {
    await injectActive(trial);
    await trial.undo();
    await trial.undo();
  },

  async "can be undone without inject"(trial) {
    await prepareInactive(trial);
    await trial.undo();
  },

  async "can be undone if what inject saved is lost"(trial) {
    await prepareInactive(trial);
    const prepared = { state: trial.state };
    await trial.inject({ killAtSave: true });
    await trial.undo(prepared);
  },
};

export function checksFor({ methods }: FaultDescription): [name: string, check: Check][] {
  return Object.entries({ ...ofEveryFault, ...(methods.includes("undo") && ofUndo) });
}

async function prepareInactive(trial: Trial): Promise<void> {
  await trial.prepare();
  assert.ok((await trial.status()) === "inactive", `isActive is true for ${trial.target.name} before inject`);
}

async function injectActive(trial: Trial): Promise<void> {
  const { target } = trial;
  await prepareInactive(trial);
  await trial.inject();
  await trial.eventually("effectMs", async () =>
    assert.ok((await trial.status()) === "active", `isActive is not true for ${target.name} after inject`),
  );
  await trial.eventually("effectMs", async () =>
    assert.ok(
      (await trial.changes([target])).length > 0,
      `isActive is true, but the snapshot of ${target.name} is as before`,
    ),
  );
}
